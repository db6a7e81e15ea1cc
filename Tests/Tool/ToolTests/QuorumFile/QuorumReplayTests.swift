// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ModelKit
import Quorum
import Testing
import TextFormats
import VectorKit

@testable import Members

@Suite("the models of the quorum file, replayed against the tool")
struct QuorumReplayTests {
    @Test("each tool has the model's manifest after every step, and reports its forks")
    func chain() throws {
        let trial = try TrialChanges()
        let model = Model("quorum", defines: ["CHANGES": 4, "CHOICES": 4, "CAROL_CHOOSES": 0])
        var choices = 0
        for seed in 1...RunLength.of(short: 6, long: 200) {
            var replay = ChainReplay(trial)
            for step in try model.trace(seed: seed, statements: 20_000) {
                let agrees = try replay.agrees(with: step)
                try #require(agrees, "seed \(seed), \(step)")
            }
            choices += replay.choices.count
        }
        #expect(choices > 0)
    }

    @Test("each file reports and recovers what the model does")
    func shares() throws {
        let (trial, names) = (try TrialChanges(), ["dave", "erin"])
        let sets = try (0..<2).map { _ in try trial.split(trial.genesis, nonce: 1, among: names) }
        for seed in 1...RunLength.of(short: 4, long: 100) {
            var (files, answers) = ([trial.file, trial.file], [DrillAnswer]())
            for step in try Model("shares").trace(seed: seed, statements: 800) {
                let who = step[0]
                switch step.name {
                case "receive":
                    let places = (0..<2).filter { step[2] >> $0 & 1 == 1 }
                    try files[who].follow(
                        TrialChanges.damaged(sets[step[1]], for: places, keepingSignature: step[3] == 1))
                case "receiveDrills": try files[who].follow(QuorumOffer(drills: answers))
                case "drill":
                    answers +=
                        (try? files[who].drill(as: TrialChanges.member(names[who]), at: TrialModule.moment)) ?? []
                default:
                    let state = [files[who].present.shares.isKnownToWork, try files[who].recovers(with: names)]
                    try #require(state == [step[1] == 1, step[2] == 1], "seed \(seed), \(step)")
                }
            }
        }
    }
}

private struct ChainReplay {
    private(set) var choices: [BranchChoice] = []
    private let trial: TrialChanges
    private var changes: [TrialChanges.Change]
    private var files: [QuorumFile]
    private var last: Following?

    init(_ trial: TrialChanges) {
        self.trial = trial
        changes = [trial.genesis]
        files = [QuorumFile](repeating: trial.file, count: 3)
    }

    mutating func agrees(with step: ModelStep) throws -> Bool {
        switch step.name {
        case "propose":
            changes.append(try change(in: step))
            return true
        case "follow":
            let following = try files[step[0]].follow(changes[step[1]].offer + QuorumOffer(choices: choices))
            last = following
            // The model judges only the offered branch, so the tool may report another fork as well.
            return following.file.head.checked.nonce == step[2] && (step[3] == 0 || !following.openForks.isEmpty)
        default:
            guard let last else { return false }
            let kept = changes[step[1]].manifest
            choices.append(
                try BranchChoice(
                    keeping: kept.hash, dropping: [changes[step[2]].manifest.hash], at: Int64(choices.count),
                    by: TrialChanges.member(TrialQuorum.aliases[step[0]])))
            files[step[0]] = last.choosing(kept).file
            return last.branches.contains(kept)
        }
    }

    /// The numbers are its base, its holders, its build, whether it splits the key, and whether it names its base.
    private func change(in step: ModelStep) throws -> TrialChanges.Change {
        let (base, holders, nonce) = (changes[step[0]], step[1], changes.count)
        guard step[3] == 0 else {
            return try trial.split(base, nonce: nonce, among: ["alice", "bob", holders & 1 == 1 ? "carol" : "dave"])
        }
        let machines = [0] + [1, 2].filter { holders >> $0 & 1 == 1 }
        return try trial.update(
            base, nonce: nonce, machines: step[2] == nonce ? nil : machines, namingBase: step[4] == 1)
    }
}
