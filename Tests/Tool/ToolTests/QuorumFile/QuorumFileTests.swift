// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Quorum
import Testing
import TextFormats

@testable import Members
@testable import Session

@Suite("quorum files")
struct QuorumFileTests {
    let quorum: TrialQuorum
    let file: QuorumFile

    init() throws {
        quorum = try TrialQuorum()
        file = try QuorumFile(Array(quorum.answer.line.utf8))
    }

    private func member(_ alias: String) throws -> OwnKey {
        OwnKey(alias: alias, pair: .file(try TrialQuorum.pair(alias)))
    }

    @Test("a file is read as it was written, with approvals and answers to drills")
    func roundTrip() throws {
        var file = file
        try file.add(quorum.approval("bob"))
        try file.add(ManifestEnvelope(manifest: quorum.manifest(nonce: 8)))
        try file.drill(as: member("alice"), at: TrialModule.moment)
        file.document = [1, 2, 3]
        let again = try QuorumFile(file.text)
        #expect(again.text == file.text)
        #expect(again.manifests == file.manifests)
        #expect(again.newest.checked.manifest.namespace.nonce == 8)
        #expect(again.manifests.map(\.approvals.count) == [1, 0])
        #expect(again.lastDrills == file.lastDrills && again.membersWithoutDrill == ["bob", "carol"])
        #expect(again.document == [1, 2, 3])
    }

    @Test("copies of different members complete each other, and no approval counts twice")
    func merging() throws {
        var (mine, other) = (file, file)
        try mine.add(quorum.approval("alice"))
        try other.add(quorum.approval("alice"))
        try other.add(quorum.approval("carol"))
        try mine.add(other)
        #expect(mine.newest.approvals.map(\.member.alias) == ["alice", "carol"])
        #expect(mine.newest.missing == 0)
        #expect(mine.newest.silent == ["bob"])
    }

    @Test("an approval, an answer and a file of another quorum are refused, and change nothing")
    func strangers() throws {
        var file = file
        let other = try TrialQuorum(namespace: "other")
        #expect(throws: CommandFailure.self) { try file.add(other.approval("alice")) }
        #expect(throws: CommandFailure.otherQuorum) { try file.add(ManifestEnvelope(manifest: other.manifest)) }
        #expect(throws: CommandFailure.self) { try file.add(QuorumFile(Array(other.answer.line.utf8))) }
        let bobs = try DrillAnswer(
            opening: file.genesis.record.shares[0].encryptedShare, of: file.present.shares.commitments.shares[0],
            at: TrialModule.moment,
            by: member("bob").pair)
        #expect(throws: CommandFailure.self) { try file.add(bobs) }
        #expect(file.text == self.file.text)
    }

    @Test("a damaged file and one of a later version are refused")
    func unreadable() throws {
        let text = file.text
        for count in stride(from: 0, to: text.count - 1, by: 997) {
            #expect(throws: CommandFailure.self) { try QuorumFile(Array(text.prefix(count))) }
        }
        let later = String(decoding: text, as: UTF8.self).replacing(
            #""renclave_quorum":1"#, with: #""renclave_quorum":2"#)
        #expect(
            throws: CommandFailure.failed(
                "This quorum file was written by a newer release of renclave.",
                hint: """
                    Upgrade to the release that the other members use. The file's latest manifest is for "renclave \
                    trial".
                    """)
        ) { try QuorumFile(Array(later.utf8)) }
    }

    @Test("a ceremony folder of the first release opens, stays as it is, and gets a quorum file beside it")
    func earlierFolder() async throws {
        let folder = try TrialFolder()
        try folder.write(quorum.answer.line, "trial/genesis.json")
        try folder.write(quorum.approved(quorum.manifest).encoded(), "trial/manifest.json")
        let key = try folder.write(TrialQuorum.secret("carol"), "carol.secret")
        let run = await RecordedSession.run(["drill", folder.path(of: "trial"), "--key", key])
        #expect(run.status == .failed)
        #expect(run.output.contains("1 of 3 members (2 required)"))
        #expect(run.errors.contains("Use \(folder.path(of: "trial")).quorum from now on"))
        let saved = try QuorumFile(folder.bytes("trial.quorum"))
        #expect(saved.newest.approvals.count == 2)
        #expect(try folder.text("trial/genesis.json") == quorum.answer.line)
    }

    @Test("a line survives a chat that breaks it, and a damaged one is refused")
    func lines() throws {
        let line = MemberMessage.approval(try quorum.approval("bob")).line
        let broken = line.enumerated().map { $0 % 40 == 39 ? "\($1)\n  " : "\($1)" }.joined()
        guard case .approval(let approval) = try MemberMessage(line: broken) else {
            Issue.record("another message")
            return
        }
        #expect(approval == (try quorum.approval("bob")))
        for wrong in [
            String(line.dropLast(8)), "renclave:", "renclave:e30=", line.replacing("renclave", with: "enclave"),
        ] {
            #expect(throws: CommandFailure.self) { try MemberMessage(line: wrong) }
        }
    }
}
