// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import Quorum
import Testing
import TextFormats

@testable import EnclaveCore

extension Peer {
    /// Shared by all connections of a test, because its threads run as long as the process.
    static let workers = Result { try WorkerPool(workers: 2) }

    /// A connection to an enclave, with workers.
    static func greeted(_ enclave: TestEnclave) throws -> Peer {
        try greeted(enclave: enclave.enclave, workers: try workers.get())
    }
}

@Suite("every operation in every state")
struct StateTableTests {
    /// The result of an operation in each state, in the order of ``Phase``: `+` it works, `-` wrong state, `a` it is
    /// answered and changes nothing, `g` there is no genesis answer, `m` there is no manifest, `b` this request is
    /// refused.
    private static let outcomes: [String: String] = [
        "info": "+++++++",
        "generateSeed": "++++++-",
        "deriveSeed": "-----+-",
        "validateSeed": "+++++++",
        "genesisBoot": "+-a----",
        "genesisAnswer": "gg+g+gg",
        "injectShares": "--+--a-",
        "bootStandard": "+-+----",
        "manifest": "mm++++m",
        "shareManifest": "+--+---",
        "generateAttestation": "++++++-",
        "exportChallenge": "-----+-",
        "exportKey": "-----+-",
        "injectKey": "---+---",
        "sealSeed": "++++++-",
        "changeMembers": "-----b-",
        "wallet": "++++++-",
        "batch": "++++++-",
        "loadRules": "-----+-",
        "rules": "+++++++",
        "entries": "+++++++",
        "head": "-----+-",
        "members": "-----+-",
        "learnMembers": "-----b-",
        "machine": "++++++-",
        "run": "-----+-",
    ]

    private static let allowed: [String: [Phase]] = [
        "generateSeed": [
            .waitingForBootInstruction, .genesisBooted, .waitingForQuorumShards, .waitingForForwardedKey,
            .quorumKeyProvisioned, .applicationReady,
        ],
        "deriveSeed": [.applicationReady],
        "genesisBoot": [.waitingForBootInstruction],
        "injectShares": [.waitingForQuorumShards],
        "bootStandard": [.waitingForBootInstruction, .waitingForQuorumShards],
        "shareManifest": [.waitingForBootInstruction, .waitingForForwardedKey],
        "generateAttestation": [
            .waitingForBootInstruction, .genesisBooted, .waitingForQuorumShards, .waitingForForwardedKey,
            .quorumKeyProvisioned, .applicationReady,
        ],
        "exportChallenge": [.applicationReady],
        "exportKey": [.applicationReady],
        "injectKey": [.waitingForForwardedKey],
        "sealSeed": [
            .waitingForBootInstruction, .genesisBooted, .waitingForQuorumShards, .waitingForForwardedKey,
            .quorumKeyProvisioned, .applicationReady,
        ],
        "changeMembers": [.applicationReady],
        "wallet": Phase.allCases.dropLast(),
        "batch": Phase.allCases.dropLast(),
        "loadRules": [.applicationReady],
        "head": [.applicationReady],
        "members": [.applicationReady],
        "learnMembers": [.applicationReady],
        "machine": Phase.allCases.dropLast(),
        "run": [.applicationReady],
    ]

    /// Operations that change the state.
    private static let changing: Set<String> = [
        "genesisBoot", "injectShares", "bootStandard", "shareManifest", "injectKey",
    ]

    private static let phrase =
        "abandon abandon abandon abandon abandon abandon abandon abandon abandon abandon abandon about"

    /// An enclave in a state, reached through requests if this build allows it.
    private func scene(in phase: Phase) throws -> Scene {
        switch phase {
        case .waitingForBootInstruction, .genesisBooted:
            let quorum = try KnownQuorum()
            let enclave = try TestEnclave()
            if phase != .waitingForBootInstruction { try put(enclave, in: phase) }
            return Scene(
                enclave: enclave, members: quorum.holders, shares: quorum.shares, setupKey: quorum.key.publicKey,
                manifestHash: [])
        case .waitingForForwardedKey:
            let waiting = try WaitingEnclave()
            return Scene(
                enclave: waiting.enclave, members: waiting.quorum.holders, shares: waiting.quorum.shares,
                setupKey: waiting.setupKey, manifestHash: try waiting.quorum.draft.manifest.hash())
        case .waitingForQuorumShards: return try HeldGenesis().scene
        case .quorumKeyProvisioned:
            let scene = try HeldGenesis().scene
            try put(scene.enclave, in: phase)
            return scene
        case .applicationReady:
            let scene = try HeldGenesis().scene
            try scene.provision(2)
            return scene
        case .unrecoverableError:
            let scene = try HeldGenesis().scene
            try scene.enclave.enclave.change(for: .info) { _ in
                Enclave.Change(value: ()) { state, now throws(EnclaveError) in try state.fail(at: now) }
            }
            return scene
        }
    }

    /// Makes a transition that no operation of this build ends with.
    private func put(_ enclave: TestEnclave, in phase: Phase) throws {
        try enclave.enclave.change(for: .info) { _ in
            Enclave.Change(value: ()) { state, now throws(EnclaveError) in try state.machine.enter(phase, at: now) }
        }
    }

    private func request(_ name: String, _ scene: Scene) throws -> (payload: Payload, secrets: [UInt8]) {
        switch name {
        case "info": return (Payload(.info, request: NoFields()), [])
        case "generateSeed":
            let request = GenerateSeedRequest(strength: .bits128, language: .english, passphrase: nil)
            return (Payload(.generateSeed, request: request), [])
        case "deriveSeed":
            let request = DeriveSeedRequest(
                seedType: "t", seedData: "d", strength: .bits128, language: .english,
                passphrase: SecretField(count: 4))
            return (Payload(.deriveSeed, request: request), Array("word".utf8))
        case "sealSeed":
            let key = Hex.encode(try Member("recipient").key.publicKey.bytes)
            let body = Array(#"{"recipient":"\#(key)"}"#.utf8)
            return (Payload(.sealSeed, request: SealSeedRequest(body: SecretField(count: body.count))), body)
        case "changeMembers":
            let envelope = try KnownQuorum().envelope()
            let request = ChangeMembersRequest(
                manifestEnvelope: envelope, approvals: [], validUntil: 1, commitments: nil)
            return (Payload(.changeMembers, request: request), [])
        case "loadRules": return (Payload(.loadRules, request: RulesText(json: Array(#"{"document":"{}"}"#.utf8))), [])
        case "members": return (Payload(.members, request: NoFields()), [])
        case "learnMembers": return (Payload(.learnMembers, request: try KnownQuorum().boot()), [])
        case "machine": return (Payload(.machine, request: MachineRequest(.status, json: [])), [])
        case "run": return (Payload(.run, request: RunRequest(.status, json: [])), [])
        case "rules": return (Payload(.rules, request: NoFields()), [])
        case "entries": return (Payload(.entries, request: EntriesRequest(written: nil)), [])
        case "head": return (Payload(.head, request: HeadRequest(nonce: Receipt.noEntry, context: nil)), [])
        case "batch":
            let request = #"{"chain":"tron","message":"hello","seed_phrase":"\#(Self.phrase)"}"#
            let body = Array(#"{"requests":[\#(request)]}"#.utf8)
            return (Payload(.batch, request: BatchRequest(body: SecretField(count: body.count))), body)
        case "wallet":
            let body = Array(#"{"chain":"tron","seed_phrase":"\#(Self.phrase)"}"#.utf8)
            return (Payload(.wallet, request: WalletRequest(.address, body: SecretField(count: body.count))), body)
        case "validateSeed":
            let phrase = Array(Self.phrase.utf8)
            let request = ValidateSeedRequest(phrase: SecretField(count: phrase.count), language: nil)
            return (Payload(.validateSeed, request: request), phrase)
        default: return try ceremonyRequest(name, scene)
        }
    }

    private func ceremonyRequest(_ name: String, _ scene: Scene) throws -> (payload: Payload, secrets: [UInt8]) {
        switch name {
        case "genesisBoot": return (Payload(.genesisBoot, request: try GenesisDraft().request), [])
        case "genesisAnswer": return (Payload(.genesisAnswer, request: NoFields()), [])
        case "injectShares":
            let share = InjectSharesRequest.OfferedShare(memberAlias: "holder1", plain: SecretField(count: 33))
            let request = InjectSharesRequest(namespaceName: "namespace", namespaceNonce: 7, shares: [share])
            return (Payload(.injectShares, request: request), scene.shares[0])
        case "bootStandard": return (Payload(.bootStandard, request: try KnownQuorum().boot()), [])
        case "manifest": return (Payload(.manifest, request: NoFields()), [])
        case "shareManifest": return (Payload(.shareManifest, request: try KnownQuorum().shareRequest()), [])
        case "generateAttestation":
            let request = AttestationRequest(manifestHash: nil, registers: [], nonce: [1])
            return (Payload(.generateAttestation, request: request), [])
        case "exportChallenge": return (Payload(.exportChallenge, request: NoFields()), [])
        case "exportKey": return (Payload(.exportKey, request: try exportRequest(scene)), [])
        case "injectKey":
            let quorum = try KnownQuorum()
            let ciphertext = try sealed(try Samples.hex(KnownQuorum.seedText), to: scene.setupKey)
            let request = InjectKeyRequest(ciphertext: ciphertext, signature: try quorum.key.sign(ciphertext))
            return (Payload(.injectKey, request: request), [])
        default: throw Untested(operation: name)
        }
    }

    private struct Untested: Error {
        let operation: String
    }

    /// The export request of another enclave with the same manifest, or with any manifest if none is held.
    private func exportRequest(_ scene: Scene) throws -> ExportKeyRequest {
        guard let held = try? scene.enclave.enclave.heldManifest() else {
            return try ExportDraft(KnownQuorum()).request
        }
        var document = DocumentDraft(registers: DocumentDraft.registers())
        document.bind(held.manifestHash, to: try Member("receiver").key.publicKey.bytes)
        return ExportKeyRequest(manifestEnvelope: held.manifestEnvelope, document: try document.signed())
    }

    @Test(
        "each operation works or is refused as in the table, and a refusal changes nothing",
        arguments: Operations.all.map(\.name), Phase.allCases)
    func cell(operation: String, phase: Phase) throws {
        let scene = try scene(in: phase)
        let enclave = scene.enclave
        #expect(enclave.phase == phase)
        let row = Array(try #require(Self.outcomes[operation]))
        let outcome = row[try #require(Phase.allCases.firstIndex(of: phase))]
        let (payload, secrets) = try request(operation, scene)
        let before = enclave.appearance
        let answer = try Peer.greeted(enclave).answer(to: payload, secrets: secrets).payload
        switch outcome {
        case "+", "a":
            #expect(try isAnswer(answer, to: operation))
            // Reading, seeds and exports change nothing either.
            if outcome == "a" || !Self.changing.contains(operation) { #expect(enclave.appearance == before) }
        case "-":
            let allowed = try #require(Self.allowed[operation])
            #expect(try answer.refusal == EnclaveError(wrongState: phase, allowed: allowed))
            #expect(enclave.appearance == before)
        case "b":
            let field: StaticString = "manifest_envelope.manifest.namespace.quorumKey"
            #expect(try answer.refusal == EnclaveError(.otherQuorumKey, field: field))
            #expect(enclave.appearance == before)
        default:
            #expect(try answer.refusal == EnclaveError(outcome == "g" ? .noGenesis : .noManifest))
            #expect(enclave.appearance == before)
        }
    }

    /// Whether an answer is the result of a successful operation.
    private func isAnswer(_ payload: Payload, to name: String) throws -> Bool {
        switch name {
        case "info": try payload.result(of: .info).quorum?.threshold != 0
        case "generateSeed", "deriveSeed": try payload.result(of: .generateSeed).strength == .bits128
        case "validateSeed": try payload.result(of: .validateSeed).language == .english
        case "genesisBoot", "genesisAnswer": try !payload.result(of: .genesisBoot).encryptedShares.isEmpty
        case "injectShares": try payload.result(of: .injectShares).judgements.allSatisfy { $0.flaw == nil }
        case "bootStandard": try payload.result(of: .bootStandard).phase == .waitingForQuorumShards
        case "manifest", "members": try !payload.result(of: .manifest).manifestEnvelope.isEmpty
        case "shareManifest": try payload.result(of: .shareManifest).manifestHash.count == 32
        case "generateAttestation": try !payload.result(of: .generateAttestation).document.isEmpty
        case "exportChallenge": try payload.result(of: .exportChallenge).nonce.count == 32
        case "exportKey": try payload.result(of: .exportKey).signature.count == 64
        case "injectKey": try payload.result(of: .injectKey).phase == .applicationReady
        case "sealSeed": try payload.result(of: .sealSeed).phrase != nil
        case "batch": try payload.result(of: .batch).outcomes.count == 1
        case "wallet": try payload.result(of: .wallet).refusal == nil
        case "loadRules": try payload.result(of: .loadRules).refusal?.reason == "bad_rules"
        case "rules": try payload.result(of: .rules).json == Array("{}".utf8)
        case "machine": try payload.result(of: .machine).refusal?.reason == "other_level"
        case "run": try payload.result(of: .run).refusal == nil
        case "entries": try payload.result(of: .entries).remaining == 0
        case "head": try payload.result(of: .head).refusal?.reason == "audit_unavailable"
        default: false
        }
    }

    @Test("unknown operations are refused in every state", arguments: Phase.allCases)
    func unknown(phase: Phase) throws {
        let enclave = try scene(in: phase).enclave
        let before = enclave.appearance
        let peer = try Peer.greeted(enclave)
        for tag in [0, 100, 101, 200, 255] as [UInt8] {
            try peer.send(Peer.frame(try Peer.request(5, tag: tag, count: 0)))
            #expect(try peer.next() == peer.refusal(5, .unknownOperation))
        }
        #expect(enclave.appearance == before)
    }
}
