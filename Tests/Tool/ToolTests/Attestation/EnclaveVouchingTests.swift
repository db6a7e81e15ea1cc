// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import DevelopmentAttestation
import EmulatedAttestation
import Quorum
import Testing
import TextFormats

@testable import GatewayAccess
@testable import Members
@testable import Session

@Suite("a member's check of an attestation document")
struct EnclaveVouchingTests {
    let quorum: TrialQuorum
    let vouching: EnclaveVouching

    init() throws {
        quorum = try TrialQuorum()
        vouching = EnclaveVouching(
            policy: try AttestationPolicy(parsing: Array(TrialModule.policy.utf8)), clock: { TrialModule.moment })
    }

    private var manifest: CheckedManifest { quorum.genesis.manifest }

    private func refusal(_ document: [UInt8], nonce: [UInt8]? = nil) async -> String? {
        do throws(CommandFailure) {
            _ = try await vouching.setupKey(in: document, under: manifest, nonce: nonce)
            return nil
        } catch {
            return error.sentence
        }
    }

    // MARK: Setup

    @Test("the ephemeral key comes from a document that binds it to the manifest")
    func setup() async throws {
        let document = try TrialModule().setup(of: quorum, nonce: [9])
        let vouched = try await vouching.setupKey(in: document, under: manifest, nonce: [9])
        #expect(vouched.key == quorum.ephemeral.publicKey)
        #expect(vouched.attestation.root == RootFingerprint(ofCertificate: DevelopmentRoot.certificate))
        #expect(await refusal(document) == nil)
    }

    @Test("a document that does not bind a key to this manifest is refused with the reason")
    func otherDocuments() async throws {
        let key = quorum.ephemeral.publicKey
        let hash = manifest.hash
        let other = try TrialQuorum(nonce: 8)
        let module = try TrialModule()
        let none =
            "The attestation document doesn't bind a key to a manifest: the enclave is not waiting for a quorum key."
        #expect(await refusal(try module.module.attest(userData: nil, nonce: nil, publicKey: nil)) == none)
        #expect(await refusal(try module.module.attest(userData: hash, nonce: nil, publicKey: nil)) == none)
        #expect(
            await refusal(try TrialModule().setup(of: other))
                == "The attested enclave has a different manifest: \(Hex.encode(other.genesis.manifest.hash)).")
        let uncommitted = try module.module.attest(userData: hash, nonce: nil, publicKey: key.bytes)
        #expect(await refusal(uncommitted)?.hasPrefix("PCR16 of the attested enclave does not bind") == true)
        try module.commit(to: hash, key: TrialQuorum.pair("mallory").publicKey)
        let swapped = try module.module.attest(userData: hash, nonce: nil, publicKey: key.bytes)
        #expect(await refusal(swapped)?.hasPrefix("PCR16 of the attested enclave does not bind") == true)
        let noKey = try module.module.attest(userData: hash, nonce: nil, publicKey: [4, 5])
        #expect(await refusal(noKey) == "The attested key is invalid: a public key is shorter than 130 bytes.")
        #expect(
            await refusal(try TrialModule().setup(of: quorum, nonce: [1]), nonce: [2])
                == "The attestation document was rejected: it does not have the expected nonce.")
    }

    @Test("PCR0 to PCR3 must match the manifest, even if the policy does not name them", arguments: 0..<4)
    func registers(index: Int) async throws {
        var registers = TrialModule.registers
        registers[index][7] ^= 1
        let document = try TrialModule(registers: registers).setup(of: quorum)
        let lax = EnclaveVouching(
            policy: try AttestationPolicy(parsing: Array(TrialModule.roots.utf8)), clock: { TrialModule.moment })
        let expected = CommandFailure.failed(
            """
            PCR\(index) of the attested enclave doesn't match the manifest. The enclave reports: \
            \(Hex.encode(registers[index])).
            """,
            hint: """
                The manifest has \(Hex.encode(TrialModule.registers[index])). Don't continue until the enclave matches \
                what the members approved.
                """)
        await #expect(throws: expected) {
            _ = try await lax.setupKey(in: document, under: manifest, nonce: nil)
        }
    }

    @Test("an enclave in debug mode is refused, even if it matches the manifest", arguments: 0..<3)
    func debug(index: Int) async throws {
        var registers = TrialModule.registers
        registers[index] = [UInt8](repeating: 0, count: 48)
        let debugged = try TrialQuorum(registers: registers)
        let document = try TrialModule(registers: registers).setup(of: debugged)
        let lax = EnclaveVouching(
            policy: try AttestationPolicy(parsing: Array(TrialModule.roots.utf8)), clock: { TrialModule.moment })
        await #expect(
            throws: CommandFailure.failed(
                """
                The attested enclave is running in debug mode, which lets others inspect it (PCR0, PCR1 or PCR2 is \
                zero). Restart it without debug mode.
                """)
        ) {
            _ = try await lax.setupKey(in: document, under: debugged.genesis.manifest, nonce: nil)
        }
    }

    @Test("the root must be the one in the manifest")
    func root() async throws {
        let quorum = try TrialQuorum(root: [0x30, 0x00])
        let document = try TrialModule().setup(of: quorum)
        await #expect(
            throws: CommandFailure.failed(
                """
                The enclave's attestation comes from a root certificate that the manifest doesn't list: \
                \(KnownRoot.development.rawValue).
                """,
                hint: """
                    Don't continue. Check that you have the right gateway and the latest quorum file or \
                    manifest. If this is a new server, the members must first add it with renclave ceremony \
                    machines.
                    """)
        ) {
            _ = try await vouching.setupKey(in: document, under: quorum.genesis.manifest, nonce: nil)
        }
    }

    @Test("without a policy only AWS's root is trusted, and the hint says how to name another")
    func otherRoot() async throws {
        let document = try TrialModule().setup(of: quorum)
        let aws = EnclaveVouching(policy: AttestationPolicy(), clock: { TrialModule.moment })
        await #expect(
            throws: CommandFailure.failed(
                "The attestation document was rejected: its certificates lead to a root that is not trusted.",
                hint: "Specify the roots that you trust with --root or --policy.")
        ) {
            _ = try await aws.setupKey(in: document, under: manifest, nonce: nil)
        }
    }

    // MARK: Genesis

    @Test("the document of a saved genesis is accepted even after its certificates have expired")
    func genesis() async throws {
        let document = try TrialModule().genesis(of: quorum, nonce: [5])
        let record = try GenesisRecord(reading: quorum.answer(attestedBy: document).compact())
        let days = Moment(milliseconds: TrialModule.moment.milliseconds + 30 * 86_400_000)
        let late = EnclaveVouching(policy: vouching.policy, clock: { days })
        let verified = try await late.verify(record, nonce: [5], isKept: true)
        #expect(verified.moment == TrialModule.moment)
        await #expect(throws: CommandFailure.self) { _ = try await late.verify(record, nonce: [5], isKept: false) }
        await #expect(throws: CommandFailure.self) { _ = try await late.verify(record, nonce: [6], isKept: true) }
        let early = Moment(milliseconds: TrialModule.moment.milliseconds - 60_001)
        let before = EnclaveVouching(policy: vouching.policy, clock: { early })
        await #expect(
            throws: CommandFailure.failed(
                "The attestation document was rejected: its timestamp is in the future; check the clocks.")
        ) { _ = try await before.verify(record, nonce: nil, isKept: true) }
    }

    @Test("a genesis without a document, or with one about something else, is refused")
    func otherGenesis() async throws {
        let module = try TrialModule()
        for document in [
            try module.genesis(of: TrialQuorum()), try module.setup(of: quorum),
            try module.module.attest(userData: nil, nonce: nil, publicKey: nil),
        ] {
            let record = try GenesisRecord(reading: quorum.answer(attestedBy: document).compact())
            await #expect(
                throws: CommandFailure.failed(
                    "The attestation document belongs to a different genesis: its user data is not the hash "
                        + "of this one.",
                    hint: """
                        Don't use this genesis. Get an unmodified copy of the gateway's response to the genesis \
                        request.
                        """)
            ) { _ = try await vouching.verify(record, nonce: nil, isKept: true) }
        }
        let bare = try GenesisRecord(reading: quorum.answer.compact())
        await #expect(
            throws: CommandFailure.failed(
                "The genesis has no attestation document to verify.",
                hint: "Use the gateway's complete genesis response, which includes the document in attestation_doc.")
        ) { _ = try await vouching.verify(bare, nonce: nil, isKept: true) }
    }
}
