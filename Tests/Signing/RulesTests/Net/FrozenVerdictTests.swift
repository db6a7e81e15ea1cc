// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import Intent
import Networks
import Primitives
import RuleAnalysis
import Testing
import TextFormats
import VectorKit

@testable import Rules

extension Scene {
    /// Single rules with up to three changes, which meet most errors, and longer documents with few.
    static func numbered(_ number: Int) -> Scene {
        number % 3 == 0
            ? Scene(seed: UInt64(number), ruleCount: 3, flaws: number % 2)
            : Scene(seed: UInt64(number), ruleCount: 1, flaws: 3)
    }
}

extension SigningRules {
    /// The rule that decides, and those that decide in its place when budgets are short.
    func ways(for use: WalletUse, by caller: String = "app") -> [Match] {
        match(use, by: caller).map { Array(fallbacks(from: $0, use, by: caller)) } ?? []
    }
}

/// All that the enclave says about one scene.
private struct Transcript {
    /// For each request the names of its ways, or a point. For a document that does not load, the field of the error.
    let verdicts: String
    /// The error; or what members see of each rule, and for each request every objection and what is counted.
    let texts: [String]

    init(_ scene: Scene) {
        do {
            let rules = try SigningRules(scene.document)
            let ways = scene.requests.map { rules.ways(for: $0.use).map(\.rule.name).joined(separator: ">") }
            verdicts = ways.map { $0.isEmpty ? "." : $0 }.joined()
            texts =
                rules.rules.flatMap(\.statements).map { "\($0.label): \($0.text)" }
                + scene.requests.flatMap { Self.texts(for: $0, under: rules) }
        } catch {
            let refusal = error as? RequestError
            verdicts = "refused:\(refusal?.field?.split(separator: ".").dropFirst().first ?? "")"
            texts = [refusal?.message ?? "\(error)", refusal?.hint ?? ""]
        }
    }

    private static func texts(for request: Specimen, under rules: SigningRules) -> [String] {
        let use = request.use
        func words(_ rule: Rule, _ failure: Rule.Failure?) -> String {
            "\(rule.name): " + (failure.map { "\($0.condition): \(rules.text($0.objection, to: use))" } ?? "holds")
        }
        func spending(_ use: WalletUse) -> String {
            (use.intent?.spending ?? []).map { "\($0.amount) \($0.asset.contract?.description ?? "")" }.description
        }
        return rules.rules.map { words($0, $0.firstFailure(for: use, by: "app")) }
            + [rules.nearest(to: use, by: "app").map { "nearest " + words($0.rule, $0.failure) } ?? "none is near"]
            + (rules.ways(for: use).map(\.use) + [rules.explained(use)]).map(spending)
    }

    var line: String {
        "\(verdicts) \(Hex.encode(Array(SHA256.digest(Array(texts.joined(separator: "\n").utf8)).prefix(4))))"
    }
}

@Suite("generated documents for all nine families")
struct FrozenVerdictTests {
    private static let file = Specimen.fixtures.appending(path: "rules/verdicts.txt")
    private static let count = 3000

    @Test("each loads or is refused, and decides each request, as it always did")
    func frozen() throws {
        if Snapshot.isRewriting { return try rewriteDigests() }
        let lines = try String(contentsOf: Self.file, encoding: .utf8).split(separator: "\n")
        try #require(lines.count == Self.count)
        for number in 0..<RunLength.of(short: 1000, long: Self.count) {
            let scene = Scene.numbered(number)
            let now = Transcript(scene)
            try #require(lines[number].hasPrefix("\(now.verdicts) "), "scene \(number)\n\(scene)")
            try #require(now.line == lines[number], "\(Snapshot.hint)\n\(now.texts.joined(separator: "\n"))")
        }
    }

    /// Fails if a recorded verdict would change.
    private func rewriteDigests() throws {
        let recorded = try String(contentsOf: Self.file, encoding: .utf8).split(separator: "\n")
        let transcripts = (0..<Self.count).map { Transcript(.numbered($0)) }
        for (line, now) in zip(recorded, transcripts) { try #require(line.hasPrefix("\(now.verdicts) ")) }
        try Data(transcripts.map { $0.line + "\n" }.joined().utf8).write(to: Self.file)
    }

    @Test("the index leaves out no rule that matches a request, or fails only by a side effect")
    func index() {
        var (leftOut, matching) = (0, 0)
        for seed in 0..<RunLength.of(short: 300, long: 3000) {
            var scene = Scene(seed: UInt64(seed), ruleCount: 2, flaws: 1)
            scene.toggleCancelling(seed: UInt64(seed))
            guard let rules = try? SigningRules(scene.document).rules else { continue }
            let index = RuleIndex(rules)
            for request in scene.requests {
                let candidates = index.candidates(for: request.use, by: "app")
                let needed = rules.indices.filter {
                    rules[$0].match(request.use, by: "app") != nil || rules[$0].isMeant(for: request.use, by: "app")
                }
                #expect(needed.allSatisfy(candidates.contains), "\(request)\n\(scene)")
                leftOut += rules.count - candidates.count
                matching += needed.count
            }
        }
        #expect(min(leftOut, matching) > 200)
    }
}
