// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import VectorKit

@testable import Protocol

/// A message as it is sent, and the number of secret bytes that it announces.
struct SampleMessage: CustomStringConvertible {
    let message: Message
    let secretCount: Int

    var description: String { "\(message)" }

    func encoded() throws(FrameError) -> [UInt8] {
        try message.encoded(secretCount: secretCount)
    }
}

/// Creates messages of every kind, within the limits of the protocol.
struct MessageSamples {
    private var generator: SeededGenerator
    /// The position of the next secret field; the decoder counts the same way.
    private var secretCount = 0

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
    }

    /// One message of each kind in each round.
    mutating func messages(rounds: Int) -> [SampleMessage] {
        (0..<rounds).flatMap { _ in kinds.map { sample($0) } }
    }

    private var kinds: [(inout MessageSamples) -> Message] {
        [
            { $0.hello() }, { $0.welcome() }, { .cancel(identifier: $0.integer()) },
            { .request($0.head(), Payload(.info, request: NoFields())) },
            { .request($0.head(), Payload(.generateSeed, request: $0.generateSeed())) },
            { .request($0.head(), Payload(.deriveSeed, request: $0.deriveSeed())) },
            { .request($0.head(), Payload(.validateSeed, request: $0.validateSeed())) },
            { .request($0.head(), Payload(.genesisBoot, request: $0.genesisBoot())) },
            { .request($0.head(), Payload(.genesisAnswer, request: NoFields())) },
            { .request($0.head(), Payload(.injectShares, request: $0.injectShares())) },
            { .request($0.head(), Payload(.bootStandard, request: $0.bootStandard())) },
            { .request($0.head(), Payload(.batch, request: BatchRequest(body: $0.secret(0...400)))) },
            { .request($0.head(), Payload(.learnMembers, request: $0.bootStandard())) },
            { .request($0.head(), Payload(.run, request: RunRequest(.freeze, json: [0x7B, 0x7D]))) },
            { .request($0.head(), Payload(.machine, request: MachineRequest(.resume, json: [0x7B, 0x7D]))) },
            { .request($0.head(), Payload(.members, request: NoFields())) },
            { .request($0.head(), Payload(.manifest, request: NoFields())) },
            { .request($0.head(), Payload(.shareManifest, request: $0.shareManifest())) },
            { .request($0.head(), Payload(.generateAttestation, request: $0.attestationRequest())) },
            { .request($0.head(), Payload(.exportChallenge, request: NoFields())) },
            { .request($0.head(), Payload(.exportKey, request: $0.exportKey())) },
            { .request($0.head(), Payload(.injectKey, request: $0.injectKey())) },
            { .request($0.head(), Payload(.sealSeed, request: SealSeedRequest(body: $0.secret(0...400)))) },
            { .reply(identifier: $0.integer(), Payload(.sealSeed, result: $0.sealedSeed())) },
            { .request($0.head(), Payload(.changeMembers, request: $0.changeMembers())) },
            { .reply(identifier: $0.integer(), Payload(.changeMembers, result: $0.changedMembers())) },
            { .reply(identifier: $0.integer(), Payload(.info, result: $0.info())) },
            { .reply(identifier: $0.integer(), Payload(.genesisBoot, result: $0.genesisAnswer())) },
            { .reply(identifier: $0.integer(), Payload(.injectShares, result: $0.injectResult())) },
            { .reply(identifier: $0.integer(), Payload(.bootStandard, result: $0.bootResult())) },
            { .reply(identifier: $0.integer(), Payload(.manifest, result: $0.heldManifest())) },
            { .reply(identifier: $0.integer(), Payload(.shareManifest, result: $0.shareManifestResult())) },
            { .reply(identifier: $0.integer(), Payload(.generateAttestation, result: $0.attestationResult())) },
            { .reply(identifier: $0.integer(), Payload(.exportChallenge, result: $0.challenge())) },
            { .reply(identifier: $0.integer(), Payload(.exportKey, result: $0.exportedKey())) },
            { .reply(identifier: $0.integer(), Payload(.injectKey, result: $0.injectKeyResult())) },
            { .reply(identifier: $0.integer(), Payload(.generateSeed, result: $0.seed())) },
            { .reply(identifier: $0.integer(), Payload(.validateSeed, result: $0.verdict())) },
            { .reply(identifier: $0.integer(), Payload(refusal: $0.refusal())) },
        ]
    }

    private mutating func sample(_ make: (inout MessageSamples) -> Message) -> SampleMessage {
        secretCount = 0
        let message = make(&self)
        return SampleMessage(message: message, secretCount: secretCount)
    }
}

// MARK: Messages

extension MessageSamples {
    private mutating func hello() -> Message {
        .hello(Hello(spoken: range()))
    }

    private mutating func welcome() -> Message {
        .welcome(
            Welcome(
                version: maybe { $0.integer() },
                spoken: range(),
                product: text(0...12),
                frameLimit: integer()
            )
        )
    }

    private mutating func head() -> RequestHead {
        let alphabet = Array("ABCabc019._-")
        let count = element([1, 2, 9, 128])
        return RequestHead(
            identifier: integer(),
            deadlineMilliseconds: integer(),
            requestIdentifier: String((0..<count).map { _ in element(alphabet) })
        )
    }

    private mutating func generateSeed() -> GenerateSeedRequest {
        GenerateSeedRequest(
            strength: element(SeedStrength.allCases),
            language: element(SeedLanguage.allCases),
            passphrase: maybe { $0.secret(0...1024) }
        )
    }

    private mutating func deriveSeed() -> DeriveSeedRequest {
        DeriveSeedRequest(
            seedType: text(1...20),
            seedData: text(0...40),
            strength: element(SeedStrength.allCases),
            language: element(SeedLanguage.allCases),
            passphrase: maybe { $0.secret(0...1024) }
        )
    }

    private mutating func validateSeed() -> ValidateSeedRequest {
        ValidateSeedRequest(phrase: secret(0...400), language: maybe { $0.element(SeedLanguage.allCases) })
    }

    private mutating func sealedSeed() -> SealSeedResult {
        guard element([true, false]) else {
            return SealSeedResult(SealedPhrase(envelope: bytes(120), proof: maybe { $0.bytes(64) }))
        }
        let export = WantedApprovals.Export(
            quorumKeyFingerprint: bytes(32), seedType: text(1...20), seedData: text(0...40),
            strength: element(SeedStrength.allCases), recipient: bytes(130))
        return SealSeedResult(WantedApprovals(export: export, threshold: integer(), validUntil: integer()))
    }

    private mutating func info() -> EnclaveInfo {
        EnclaveInfo(
            version: text(0...9),
            enclaveIdentifier: bytes(16),
            capabilities: (0..<Int.random(in: 0...3, using: &generator)).map { _ in text(0...16) },
            phase: element(Phase.allCases),
            history: (0..<Int.random(in: 0...3, using: &generator)).map { _ in
                .init(phase: element(Phase.allCases), enteredAt: integer())
            },
            mode: element([.development, .production]),
            attestation: element([.emulated, .nitro]),
            attestationRoot: bytes(32),
            applicationHash: bytes(32),
            quorum: maybe { $0.quorumStatus() },
            sandbox: .init(seccomp: element([true, false]), landlockABI: maybe { $0.integer() })
        )
    }

    private mutating func seed() -> SeedResult {
        SeedResult(
            strength: element(SeedStrength.allCases),
            language: element(SeedLanguage.allCases),
            phrase: secret(0...300),
            entropy: secret(16...32),
            seed: maybe { $0.secret(64...64) }
        )
    }

    private mutating func verdict() -> SeedVerdict {
        SeedVerdict(
            wordCount: integer(),
            language: maybe { $0.element(SeedLanguage.allCases) },
            flaw: maybe { $0.element([.unknownWord, .badChecksum, .badWordCount]) },
            position: maybe { $0.integer() },
            knownInLowerCase: element([true, false])
        )
    }

    private mutating func refusal() -> EnclaveError {
        switch Int.random(in: 0..<4, using: &generator) {
        case 0:
            EnclaveError(wrongState: element(Phase.allCases), allowed: Phase.allCases.shuffled(using: &generator))
        case 1:
            EnclaveError(element(EnclaveError.Code.allCases), state: element(Phase.allCases))
        case 2:
            EnclaveError(element(EnclaveError.Code.allCases), field: "share_members", index: 3, "pub_key")
        default:
            EnclaveError(
                element(EnclaveError.Code.allCases), field: maybe { $0.element(["passphrase", "language"]) })
        }
    }
}

// MARK: Values

extension MessageSamples {
    mutating func integer<T: FixedWidthInteger>() -> T {
        // The smallest and largest values, more often than by chance.
        switch Int.random(in: 0..<8, using: &generator) {
        case 0: T.min
        case 1: T.max
        default: T(truncatingIfNeeded: generator.next())
        }
    }

    mutating func range() -> ClosedRange<UInt16> {
        let (one, other): (UInt16, UInt16) = (integer(), integer())
        return min(one, other)...max(one, other)
    }

    mutating func maybe<T>(_ make: (inout MessageSamples) -> T) -> T? {
        Bool.random(using: &generator) ? make(&self) : nil
    }

    mutating func element<T>(_ choices: [T]) -> T {
        choices[Int.random(in: choices.indices, using: &generator)]
    }

    mutating func bytes(_ count: Int) -> [UInt8] {
        (0..<count).map { _ in integer() }
    }

    /// Text with characters of one to four bytes.
    mutating func text(_ count: ClosedRange<Int>) -> String {
        let alphabet: [Character] = ["a", "Z", "\0", "\"", "é", "ß", "€", "界", "🔑"]
        return String((0..<Int.random(in: count, using: &generator)).map { _ in element(alphabet) })
    }

    mutating func secret(_ range: ClosedRange<Int>) -> SecretField {
        let count = Int.random(in: range, using: &generator)
        defer { secretCount += count }
        return SecretField(offset: secretCount, count: count)
    }
}
