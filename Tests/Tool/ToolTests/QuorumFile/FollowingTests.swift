// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Session
import Testing
import TextFormats

@testable import GatewayAccess
@testable import Members
@testable import Quorum

@Suite("following changes of a quorum")
struct FollowingTests {
    private let trial: TrialChanges
    /// Dave replaces Carol.
    private let departure: TrialChanges.Change
    /// Carol stays, and Erin joins.
    private let rival: TrialChanges.Change

    init() throws {
        trial = try TrialChanges()
        departure = try trial.split(trial.genesis, nonce: 1, among: ["alice", "bob", "dave"])
        rival = try trial.split(trial.genesis, nonce: 2, among: ["alice", "bob", "carol", "erin"])
    }

    private func file(after change: TrialChanges.Change) -> QuorumFile {
        Following(trial.file, change.offer, by: .gateway).file
    }

    private func choices(
        of names: [String], for kept: TrialChanges.Change, over dropped: TrialChanges.Change, at time: Int64 = 1
    ) throws -> QuorumOffer {
        let all = try names.map {
            try BranchChoice(
                keeping: kept.manifest.hash, dropping: [dropped.manifest.hash], at: time, by: TrialChanges.member($0))
        }
        return kept.offer + QuorumOffer(choices: all)
    }

    @Test("a rival change brings no member back, however it arrives", arguments: [Following.Transport.gateway, .file])
    func rivalMembers(transport: Following.Transport) {
        let following = Following(file(after: departure), rival.offer, by: transport)
        #expect(following.file.text == file(after: departure).text)
        #expect(following.openForks.map(\.remaining) == [["alice", "bob"]])
    }

    @Test("a rival change brings no machine back, in a tool or an enclave", arguments: [true, false], [true, false])
    func rivalMachines(isRemovalNamed: Bool, isRivalNamed: Bool) throws {
        let removal = try trial.update(trial.genesis, nonce: 1, machines: [0], namingBase: isRemovalNamed)
        let addition = try trial.update(trial.genesis, nonce: 2, machines: [0, 1, 2], namingBase: isRivalNamed)
        for other in [addition, rival] {
            var file = file(after: removal)
            #expect(try file.follow(other.offer).openForks.count == 1)
            #expect(file.head.checked == removal.manifest)
            #expect(other.manifest.mayRestoreMachine(after: removal.manifest) == isRemovalNamed)
        }
        var proposal = addition.offer
        proposal.envelopes[0].manifestSetApprovals.removeLast()
        #expect(trial.file.proposals(in: proposal, at: TrialModule.moment).count == 1)
        #expect(file(after: removal).proposals(in: proposal, at: TrialModule.moment).isEmpty)

        let deliberate = try trial.update(removal, nonce: 3, machines: [0, 1])
        #expect(file(after: deliberate).head.checked == deliberate.manifest)
        #expect(!deliberate.manifest.mayRestoreMachine(after: removal.manifest))
    }

    @Test("a change without a base is followed only before the first that names one", arguments: [true, false])
    func releasedForm(isFirstNamed: Bool) throws {
        let first = try trial.update(trial.genesis, nonce: 1, namingBase: isFirstNamed)
        let second = try trial.update(first, nonce: 2, namingBase: false)
        #expect(file(after: second).head.checked == (isFirstNamed ? first : second).manifest)
    }

    @Test("of two changes that arrive together, a tool takes the one that removes someone, and reports the other")
    func together() {
        let following = Following(trial.file, rival.offer + departure.offer, by: .gateway)
        #expect(following.file.head.checked == departure.manifest && following.openForks.count == 1)
    }

    @Test(
        "only members of both branches move another tool",
        arguments: [
            (["alice", "bob"], true), (["alice", "alice"], false), (["alice", "carol"], false),
            (["alice", "erin", "dave"], false),
        ])
    func choosing(names: [String], moves: Bool) throws {
        var file = file(after: departure)
        let following = try file.follow(choices(of: names, for: rival, over: departure))
        #expect(file.head.checked == (moves ? rival : departure).manifest)
        #expect(following.openForks.isEmpty == moves)
        #expect(file.follows(departure.manifest.hash))
        #expect(try file.recovers(with: ["bob", "dave"]), "the shares of an abandoned branch stay")
    }

    @Test("a choice gives up no later change, and doesn't lead back to an abandoned branch")
    func replayedChoices() throws {
        let chosen = try choices(of: ["alice", "bob"], for: rival, over: departure, at: 2)
        var later = file(after: try trial.update(departure, nonce: 3, machines: [0]))
        try later.follow(chosen)
        #expect(later.head.checked.nonce == 3)
        var moved = file(after: rival)
        try moved.follow(choices(of: ["alice", "bob"], for: departure, over: rival))
        #expect(try moved.follow(chosen).openForks.count == 1)
        #expect(moved.head.checked == departure.manifest)
    }

    @Test("if too few members remain, each settles the fork for their own file")
    func tooFew() throws {
        let other = try trial.split(trial.genesis, nonce: 2, among: ["bob", "carol"])
        let following = Following(file(after: other), departure.offer, by: .gateway)
        var file = try following.choosing(departure.manifest, as: TrialChanges.member("bob"), at: TrialModule.moment)
            .file
        #expect(try file.follow(other.offer).openForks.isEmpty)
        #expect(file.head.checked == departure.manifest && !file.follows(other.manifest.hash))
    }

    @Test("a file that lists a rival after a change doesn't pass for its continuation")
    func craftedFile() throws {
        var crafted = file(after: departure)
        crafted.confirmed.append(file(after: rival).head)
        crafted.shareSets.append(file(after: rival).present.shares)
        #expect(try !QuorumFile(crafted.text).follows(departure.manifest.hash))
    }

    @Test("a made-up pending change doesn't hide a completed removal")
    func madeUpChange() throws {
        let removal = try trial.update(trial.genesis, nonce: 1, machines: [0], namingBase: false)
        let twin = try trial.update(trial.genesis, nonce: 5, machines: [0], namingBase: false).manifest
        let change = ApprovedChange(MemberChange(before: twin.hash, after: removal.manifest.hash, validUntil: 1))
        let forged = QuorumOffer(envelopes: [ManifestEnvelope(manifest: twin.manifest)], changes: [(change, [])])
        #expect(Following(trial.file, removal.offer + forged, by: .gateway).file.head.checked == removal.manifest)
    }

    @Test("a succession from a rival line doesn't stay in the commitments that a file sends to enclaves")
    func splicedSuccession() throws {
        let later = try trial.split(departure, nonce: 3, among: ["alice", "bob", "erin"])
        var spliced = later.offer
        let text = try #require(spliced.splits.removeLast().json).line.replacing(
            departure.successions[0].json.line, with: rival.successions[0].json.line)
        spliced.splits.append(try SplitShares(Array(text.utf8)))
        var file = trial.file
        try file.follow(spliced)
        #expect(!file.present.shares.isSigned)
        try file.follow(later.offer)
        #expect(file.present.shares.commitments.successions == later.successions)
    }

    @Test("a flood of damaged copies neither fills a file nor keeps out the shares that open")
    func flood() throws {
        var file = trial.file
        for byte in 90..<110 { try file.follow(TrialChanges.damaged(departure, for: [0, 1, 2], at: byte)) }
        var whole = trial.file
        try whole.follow(TrialChanges.damaged(departure, for: []))
        for name in ["bob", "dave"] { try whole.drill(as: TrialChanges.member(name), at: TrialModule.moment) }
        try file.follow(QuorumOffer(drills: whole.offer.drills))
        #expect(file.present.shares.openers.isEmpty)
        try file.follow(whole.offer)
        #expect(try file.present.shares.isKnownToWork && file.recovers(with: ["bob", "dave"]))
        #expect(file.offer.splits.count == 5)
    }

    @Test("a hundred releases with seven members fit into a gateway, and reach a newcomer")
    func hundredReleases() throws {
        let names = ["alice", "bob", "carol", "dave", "erin", "frank", "grace"]
        var change = try trial.split(trial.genesis, nonce: 1, among: names, need: 4)
        for nonce in 2...101 { change = try trial.update(change, nonce: nonce) }
        let file = file(after: change)
        let end = file.upload(without: file.linkedManifests)
        let links = Uploads(all: [], invited: [], user: nil).missingLinks(file.linkedManifests, of: file)
        let all = links.map { Upload(.quorumLink, name: $0.name, content: $0.content, sender: "alice", time: 1) }
        let uploads = Uploads(
            all: all + [Upload(.quorumFile, name: "trial", content: end, sender: "alice", time: 2)], invited: [],
            user: nil)
        #expect(names.count * end.utf8.count < 1 << 19 && links.map(\.content.utf8.count).reduce(0, +) < 1 << 20)
        #expect(uploads.has(file) && uploads.missingLinks(file.linkedManifests, of: file).isEmpty)
        #expect(uploads.unconfirmedFiles.map(\.confirmed.count) == [102])
        #expect(try QuorumFile(Array(end.utf8)).head.checked == change.manifest)
    }
}
