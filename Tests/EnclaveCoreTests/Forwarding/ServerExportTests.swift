// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import Testing

@testable import EmulatedAttestation
@testable import EnclaveCore

@Suite("the machines of a manifest")
struct ServerExportTests {
    private static let unlisted = EnclaveError(.unlistedMachine, field: "attestation_doc")
    private static let otherLevel = EnclaveError(.otherLevel, field: "manifest_envelope.manifest.enclave.pcr3")

    /// The roots of two machines. The first is that of the enclave under test.
    private let own = Samples.measurements.rootCertificate
    private let peer: [UInt8]

    init() throws {
        peer = try Self.peerSigner.get().bundle[0]
    }

    private static let peerSigner = Result {
        let key = AttestingKey(plain: [UInt8](repeating: 7, count: AttestingKey.scalarBytes))
        let root = try AttestationRoot(named: "peer", key: key, validity: 0...4_000_000_000)
        return try DocumentSigner(under: root, of: ModuleName(), at: DocumentDraft.moment)
    }

    private func quorum(
        _ machines: [UInt8], isLater: Bool = false, pcr3: [UInt8] = ServerLevel.membersUnlock.pcr3
    ) throws -> KnownQuorum {
        try KnownQuorum().changed {
            $0.enclave.awsRootCertificate = machines
            $0.enclave.pcr3 = pcr3
            if isLater { $0.namespaceNonce += 1 }
        }
    }

    /// The peer's request under this manifest.
    private func request(_ quorum: KnownQuorum, to exporter: Exporter, approvals: Int = 2) throws -> ExportDraft {
        var draft = try ExportDraft(quorum, approvals: quorum.approvals(approvals), nonce: exporter.challenge())
        draft.document.signer = Self.peerSigner
        return draft
    }

    private func admit(_ quorum: KnownQuorum, by policy: EnclavePolicy = .server) throws {
        var measurements = Samples.measurements
        if policy.isServer { measurements.pcr3 = ServerLevel.membersUnlock.pcr3 }
        _ = try ManifestAdmission(identity: Samples.identity(policy, measurements: measurements))
            .admit(quorum.envelope(), commitments: nil)
    }

    @Test("a server boots only a manifest that lists its machine")
    func admission() throws {
        for machines in [own, own + peer, peer + own] { try admit(quorum(machines)) }
        for machines in [peer, [], own + [0]] {
            #expect(throws: EnclaveError(.unlistedMachine, field: NitroConfig.rootField)) {
                try admit(quorum(machines))
            }
        }
    }

    @Test("no enclave boots the manifest of another level")
    func admittedLevel() {
        #expect(throws: Self.otherLevel) { try admit(quorum(own, pcr3: ServerLevel.unlocksItself.pcr3)) }
        #expect(throws: Self.otherLevel) { try admit(KnownQuorum()) }
        #expect(throws: Self.otherLevel) { try admit(quorum(own), by: .development) }
        #expect(throws: Self.otherLevel) { try admit(quorum(own), by: .production) }
    }

    @Test("a new machine gets the key only under a manifest that lists it, and that enough members approved")
    func added() throws {
        let exporter = try Exporter(.server, quorum: quorum(own))
        try exporter.expect(Self.unlisted, request(exporter.quorum, to: exporter))
        let later = try quorum(own + peer, isLater: true)
        let notEnough = EnclaveError(.notEnoughApprovals, field: "manifest_envelope.manifestSetApprovals")
        var unapproved = try request(later, to: exporter, approvals: 1)
        try exporter.expect(notEnough, unapproved)
        unapproved.damages = [{ Array($0.dropLast()) }]
        try exporter.expect(notEnough, unapproved, "approvals come before the document")
        try exporter.expect(
            EnclaveError(.badManifest, field: NitroConfig.rootField),
            request(quorum(own + peer + [0], isLater: true), to: exporter))
        try exporter.expectExport(request(later, to: exporter))
    }

    @Test("a removed machine does not get the key under the manifest that still listed it")
    func removed() throws {
        let exporter = try Exporter(.server, quorum: quorum(own, isLater: true))
        try exporter.expect(
            EnclaveError(.lowerNonce, field: "manifest_envelope.manifest.namespace.nonce"),
            request(quorum(own + peer), to: exporter))
    }

    @Test("a server never exports the key to its own identity")
    func copy() throws {
        let exporter = try Exporter(.server, quorum: quorum(own + peer))
        try exporter.expect(
            EnclaveError(.ownMachine, field: "attestation_doc"),
            ExportDraft(exporter.quorum, nonce: exporter.challenge()))
    }

    @Test("a server never exports the key to another level, even if members approved it")
    func exportedLevel() throws {
        let exporter = try Exporter(.server, quorum: quorum(own + peer))
        for pcr3 in [ServerLevel.unlocksItself.pcr3, Samples.measurements.pcr3, [UInt8](repeating: 0, count: 48)] {
            try exporter.expect(Self.otherLevel, request(quorum(peer, isLater: true, pcr3: pcr3), to: exporter))
            var draft = try request(exporter.quorum, to: exporter)
            draft.document.registers[3] = pcr3
            try exporter.expect(EnclaveError(.otherLevel, field: "attestation_doc.pcrs[3]"), draft)
        }
    }

    @Test("a listed machine must answer the challenge, with the approved build and manifest")
    func listed() throws {
        let exporter = try Exporter(.server, quorum: quorum(own + peer))
        let good = try request(exporter.quorum, to: exporter)
        var draft = good
        draft.document.nonce = nil
        try exporter.expect(EnclaveError(.badNonce, field: "attestation_doc.nonce"), draft)
        draft = good
        draft.document.registers[0][0] ^= 1
        try exporter.expect(EnclaveError(.measurementMismatch, field: "manifest_envelope.manifest.enclave.pcr0"), draft)
        draft = good
        draft.document.bind([UInt8](repeating: 1, count: 32), to: draft.receiver.key.publicKey.bytes)
        try exporter.expect(EnclaveError(.manifestMismatch, field: "manifest_envelope"), draft)
        try exporter.expectExport(good)
    }
}
