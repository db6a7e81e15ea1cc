// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import RuleAnalysis
import Testing
import VectorKit

@testable import Rules

@Suite("the analysis agrees with the enclave on barriers and fallbacks")
struct OrderAnalysisTests {
    private static let specimens = Dictionary(
        grouping: Specimen.all + [OptIn.batches, .channels].flatMap(\.specimens) + withAdditions,
        by: \.network.familyName)

    /// Few of the other requests for Bitcoin have anything that a rule could leave out.
    private static let withAdditions = [
        Deed(form: .bitcoin, coins: 5000, fee: 900, memo: "x"),
        Deed(form: .bitcoin, receivers: [0, 1], coins: 4000, fee: 900, memo: "x", feature: "foreign_inputs"),
        Deed(form: .bitcoin, receivers: [1], coins: 4000, fee: 900, feature: "foreign_inputs"),
    ].compactMap { try? Specimen("\($0)", $0.request) }

    /// How many scenes had each case.
    private struct Coverage {
        var barriers = 0
        var fallbacks = 0
        /// Changes that let a barred request through.
        var lifted = 0
        /// Changes that permit more, in scenes with fallbacks.
        var widerFallbacks = 0
    }

    @Test("there are nine families")
    func families() { #expect(Self.specimens.count == 9) }

    @Test("exposure, marks, warnings and the index hold on each family", arguments: specimens.keys.sorted())
    func order(family: String) throws {
        var seen = Coverage()
        // These two have the most kinds of rule, and the most networks.
        let count = (["evm", "bitcoin"].contains(family) ? 3 : 1) * RunLength.of(short: 30, long: 200)
        for seed in 7_000_000..<7_000_000 + UInt64(count) {
            var scene = Scene(orderedWithSeed: seed, among: Self.specimens[family] ?? [])
            let rules = try SigningRules(scene.document)
            Self.checkOrder(in: scene, under: rules)
            let barred = scene.requests.filter { rules.barrier(to: $0.use, by: "app") != nil }
            let hasFallback = scene.requests.contains { rules.ways(for: $0.use).count > 1 }
            guard hasFallback || !barred.isEmpty else { continue }
            seen.barriers += barred.isEmpty ? 0 : 1
            seen.fallbacks += hasFallback ? 1 : 0
            #expect(rules.changes(from: rules, quote: ForeignText.quoted).isEmpty, "\(scene)")
            _ = AnalysisTests.checkSignatures(in: scene, under: rules)
            for other in scene.rules.indices.flatMap({ scene.variants(ofRule: $0) }) {
                guard let second = try? SigningRules(other.document) else { continue }
                let wider = AnalysisTests.checkChanges(between: (scene, rules), and: (other, second))
                seen.widerFallbacks += hasFallback ? wider : 0
                seen.lifted += barred.contains { second.rule(for: $0.use, by: "app") != nil } ? 1 : 0
            }
        }
        #expect(min(seen.barriers, seen.fallbacks, seen.lifted, seen.widerFallbacks) >= 3, "\(seen)")
    }

    /// Expects a warning for each weaker rule that matches a request for which an earlier one is meant, and that the
    /// index has the earlier one.
    private static func checkOrder(in scene: Scene, under rules: SigningRules) {
        let (all, index, remarks) = (
            rules.rules, RuleIndex(rules.rules), rules.review(quote: { $0 }).remarks.map(\.line)
        )
        let pairs = rules.weakerPairs.map { [$0.earlier, $0.later] }
        for request in scene.requests {
            let matching = all.indices.filter { all[$0].match(request.use, by: "app") != nil }
            let meant = all.indices.filter { matching.contains($0) || all[$0].isMeant(for: request.use, by: "app") }
            #expect(meant.allSatisfy(index.candidates(for: request.use, by: "app").contains), "\(request)\n\(scene)")
            for later in matching {
                let name = all[later].name
                for earlier in meant where earlier < later && !all[later].demandsAsMuch(as: all[earlier]) {
                    #expect(pairs.contains([all[earlier].name, name]), "\(earlier), \(later): \(request)\n\(scene)")
                    #expect(remarks.contains { $0.isWarningOfOrder(for: name) }, "\(request)\n\(scene)")
                }
            }
            let ways = rules.openWays(for: request.use).map(\.rule)
            for (short, later) in zip(ways, ways.dropFirst()) {
                let claim =
                    "Note: The rule \(later.name) overlaps \(short.name), which takes precedence when both match."
                #expect(!remarks.contains(claim), "\(request)\n\(scene)")
            }
        }
    }

    @Test("the exposure tells the fees of deployments on a chain that no symbol names")
    func deployments() throws {
        let transfers = Specimen.all.filter {
            $0.network.family.hasManyCoins && $0.fee != .zero && $0.tokenAmount != .zero
        }
        let requests = try [1, 5, 56].map {
            try Specimen("on \($0)", Deed(form: .deployment, chainID: $0, fee: 200_000).request)
        }
        var signed = 0
        for seed in 8_000_000..<8_000_000 + UInt64(RunLength.of(short: 60, long: 600)) {
            var scene = Scene(seed: seed, ruleCount: 1, flaws: 0, among: transfers)
            scene.letFirstRuleDeploy()
            scene.furtherRequests = requests
            guard let rules = try? SigningRules(scene.document) else { continue }
            signed += AnalysisTests.checkSignatures(in: scene, under: rules).count { $0.use.intent?.deploys == true }
        }
        #expect(signed > 10)
    }
}

extension String {
    fileprivate func isWarningOfOrder(for rule: String) -> Bool {
        hasPrefix("Warning: The rule \(rule) overlaps") || hasPrefix("Warning: The rule \(rule) is unreachable")
    }
}
