// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Primitives
import Protocol
import Quorum
import SecretMemory
import Testing

@testable import EnclaveCore

/// An enclave with the known key that receives export requests.
struct Exporter: Sendable {
    let quorum: KnownQuorum
    let module: RecordingModule
    let enclave: TestEnclave

    /// - Parameters:
    ///   - quorum: its manifest is approved by two members and held by the enclave, whose measurements match it.
    init(
        _ policy: EnclavePolicy = .development, quorum: KnownQuorum? = nil, entropy: EntropySource = EntropySource()
    ) throws {
        let quorum = try quorum ?? KnownQuorum()
        self.quorum = quorum
        let measured = quorum.draft.enclave
        module = RecordingModule(measured.registers, root: try #require(measured.roots.first), signing: true)
        enclave = try TestEnclave(policy, module: module, entropy: entropy)
        let scene = try quorum.scene(on: enclave, approvals: 2, commitments: try quorum.commitments())
        let threshold = quorum.draft.shareSet.threshold
        try scene.expectReady(try (0..<Int(threshold)).map { try scene.approved($0) }, of: threshold)
    }

    func export(_ draft: ExportDraft) throws -> ExportedKey {
        try enclave.enclave.exportKey(try draft.request)
    }

    /// A challenge of this enclave.
    func challenge() throws -> [UInt8] {
        try enclave.enclave.exportChallenge().nonce
    }

    /// Expects that the key is encrypted to the receiver and signed.
    func expectExport(_ draft: ExportDraft, sourceLocation: SourceLocation = #_sourceLocation) throws {
        let before = enclave.appearance
        let exported = try export(draft)
        #expect(exported.ciphertext.count == 129, sourceLocation: sourceLocation)
        let opened = try draft.receiver.open(exported.ciphertext)
        #expect(opened == (try Samples.hex(KnownQuorum.seedText)), sourceLocation: sourceLocation)
        try quorum.key.publicKey.verify(exported.signature, of: exported.ciphertext)
        #expect(enclave.appearance == before, sourceLocation: sourceLocation)
        #expect(enclave.arena.slotsLent == 0, sourceLocation: sourceLocation)
    }

    /// Expects a refusal that changes nothing and leaves the challenge open.
    func expect(
        _ error: EnclaveError, _ draft: ExportDraft, _ comment: Comment? = nil,
        sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let request = try draft.request
        let wasOpen = draft.document.nonce.map { enclave.enclave.challenges.isOpen($0) }
        enclave.expect(error, comment, sourceLocation: sourceLocation) {
            try enclave.enclave.exportKey(request)
        }
        let isOpen = draft.document.nonce.map { enclave.enclave.challenges.isOpen($0) }
        #expect(isOpen == wasOpen, comment, sourceLocation: sourceLocation)
    }
}

/// The parts of an export request; all valid unless a test changes them.
struct ExportDraft: Sendable {
    /// The member whose key the document names.
    let receiver: Member
    var document: DocumentDraft
    /// Changes to the document in transit.
    var damages: [@Sendable ([UInt8]) -> [UInt8]] = []
    var envelope: [UInt8]

    /// A request from an enclave that holds a quorum's manifest and has matching measurements.
    ///
    /// - Parameter approvals: sent with the manifest; by default those of the first two members.
    init(_ quorum: KnownQuorum, approvals: [Approval]? = nil, nonce: [UInt8]? = nil) throws {
        receiver = try Member("receiver")
        let manifest = try quorum.draft.manifest
        document = DocumentDraft(registers: DocumentDraft.registers(manifest.enclave.registers), nonce: nonce)
        document.bind(manifest.hash(), to: receiver.key.publicKey.bytes)
        envelope = try quorum.envelope(approvals: try approvals ?? quorum.approvals(2))
    }

    var request: ExportKeyRequest {
        get throws {
            let document = damages.reduce(try document.signed()) { document, damage in damage(document) }
            return ExportKeyRequest(manifestEnvelope: envelope, document: document)
        }
    }
}
