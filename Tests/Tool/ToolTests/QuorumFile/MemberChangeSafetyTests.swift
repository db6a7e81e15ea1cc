// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Testing
import TextFormats

@testable import Members
@testable import Session

/// Files that a dishonest member prepared, or that are older than the member thinks.
@Suite("changes of members in a quorum file")
struct MemberChangeSafetyTests {
    private let quorum: TrialQuorum
    private let folder: TrialFolder

    init() throws {
        quorum = try TrialQuorum()
        folder = try TrialFolder()
    }

    private var file: QuorumFile {
        get throws {
            let document = try TrialModule().genesis(of: quorum, nonce: [7])
            return try QuorumFile(Array(quorum.answer(attestedBy: document).line.utf8))
        }
    }

    /// A manifest for other members; "alice" has another key than before.
    private func manifest(nonce: UInt32, of names: [String], need: UInt32 = 2) throws -> Manifest {
        let members = try names.map { name in
            QuorumMember(
                alias: String(name.prefix { $0 != "." }), publicKey: try TrialQuorum.pair(name).publicKey.bytes)
        }
        let set = MemberSet(threshold: need, members: members)
        let old = try quorum.manifest(nonce: nonce)
        return try Manifest(
            version: .v2, namespace: old.namespace, pivot: old.pivot, manifestSet: set, shareSet: set,
            enclave: old.enclave)
    }

    private func run(_ arguments: [String], typed: [String] = ["yes"]) async -> RecordedSession {
        // Nothing listens on this port.
        await RecordedSession.run(
            arguments,
            environment: [
                "RENCLAVE_URL": "http://127.0.0.1:1", "HOME": folder.path, "XDG_DATA_HOME": folder.path(of: "data"),
            ],
            typed: typed)
    }

    @Test("approving a manifest never approves a change to another one")
    func otherChange() async throws {
        var file = try file
        let theirs = try manifest(nonce: 8, of: ["mallory", "eve"])
        try file.add(ManifestEnvelope(manifest: theirs))
        let end = TrialModule.moment.milliseconds + 3_600_000
        file.add(
            ApprovedChange(
                MemberChange(before: quorum.genesis.manifest.hash, after: theirs.hash(), validUntil: UInt64(end))), [])
        let harmless = try quorum.manifest(nonce: 9)
        try file.add(ManifestEnvelope(manifest: harmless))
        let path = try folder.write(String(decoding: file.text, as: UTF8.self), "treasury.quorum")
        let key = try folder.write(TrialQuorum.secret("alice"), "alice.secret")
        let ran = await run(["approve", path, "--key", key])
        #expect(ran.status == .done, "\(ran.errors)")
        let saved = try QuorumFile(folder.bytes("treasury.quorum"))
        #expect(saved.newest.approvals.map(\.member.alias) == ["alice"])
        #expect(saved.change?.approvals.isEmpty == true)
    }

    @Test("only manifests that the members stand behind can get a share")
    func confirmation() throws {
        var file = try file
        try file.demandConfirmed(file.newest)
        try file.add(ManifestEnvelope(manifest: quorum.manifest(nonce: 8)))
        #expect(throws: CommandFailure.self) { try file.demandConfirmed(file.newest) }
        try file.add(quorum.approved(quorum.manifest(nonce: 8)))
        try file.demandConfirmed(file.newest)
        // The same people hold shares, but others would decide which program gets the key.
        let taken = try manifest(nonce: 9, of: ["mallory"], need: 1)
        let old = quorum.manifest
        let theirs = try Manifest(
            version: .v2, namespace: taken.namespace, pivot: old.pivot, manifestSet: taken.manifestSet,
            shareSet: old.shareSet, enclave: old.enclave)
        try file.add(
            ManifestEnvelope(
                manifest: theirs,
                manifestSetApprovals: [
                    Approval(of: theirs.hash(), alias: "mallory", key: TrialQuorum.pair("mallory"))
                ]))
        #expect(file.newest.missing == 0)
        #expect(throws: CommandFailure.self) { try file.demandConfirmed(file.newest) }
    }

    @Test("keys of a change that is not finished are not retired")
    func retiring() async throws {
        var file = try file
        try file.add(ManifestEnvelope(manifest: manifest(nonce: 8, of: ["alice.2", "bob", "carol"])))
        let path = try folder.write(String(decoding: file.text, as: UTF8.self), "treasury.quorum")
        for name in ["alice", "alice.2"] {
            let place = "data/renclave/treasury/\(name)"
            try folder.write(TrialQuorum.secret(name), "\(place).secret")
            try folder.write(Hex.encode(try TrialQuorum.pair(name).publicKey.bytes) + "\n", "\(place).pub")
        }
        let ran = await run(["key", "retire", path, "--yes"])
        #expect(ran.errors.contains("This machine has no old keys for this quorum."), "\(ran.errors)")
        #expect(try folder.text("data/renclave/treasury/alice.2.secret") == TrialQuorum.secret("alice.2"))
    }
}
