// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import RuleAnalysis
import Rules
import Testing
import TextFormats
import VectorKit

extension SigningRules.Match {
    /// Whether its budgets have room for it while nothing is spent.
    fileprivate var fitsBudgets: Bool {
        rule.budgets.allSatisfy { budget in use.intent.map { budget.cost(of: $0) <= budget.limit } ?? true }
    }

    /// What it takes of each asset, with the fee.
    fileprivate var costs: [Address?: Amount] {
        guard let intent = use.intent else { return [:] }
        var sums: [Address?: Amount] = [nil: intent.fee?.amount ?? .zero]
        let unnamed = Address(bytes: [], text: "a token without a name")
        for money in intent.spending {
            let asset = money.asset == .coin ? nil : money.asset.contract ?? unnamed
            sums[asset] = sums[asset, default: .zero] + money.amount
        }
        return sums.filter { $0.value != .zero }
    }
}

extension Network {
    var familyName: String { "\(family)".prefix { $0 != "(" }.description }
}

extension SigningRules {
    /// The ways that a caller can take, if need be by spending earlier budgets. A spent budget closes later ways too.
    func openWays(for use: WalletUse) -> [Match] {
        let all = ways(for: use)
        let budgets = all.map { Set($0.rule.budgets.map(\.name)) }
        return all.indices.filter { place in
            all[place].fitsBudgets && !budgets[..<place].contains { $0.isSubset(of: budgets[place]) }
        }.map { all[$0] }
    }
}

@Suite("the analysis agrees with the rules that the enclave applies")
struct AnalysisTests {
    /// Safes have the most kinds of rule, and plain payments the most budgets.
    private static let casts = [
        Specimen.all, Specimen.all.filter { $0.use.intent?.typedMessage?.primaryType == TypedMessage.safeType },
        Specimen.all, Specimen.all.filter { $0.network.family.hasManyCoins && $0.fee != .zero && $0.coins != .zero },
    ]

    /// The documents that load. In most, the last rule has no approvals.
    private static func scenes(_ count: Int, from first: UInt64) -> some Sequence<(Scene, SigningRules)> {
        (0..<count).lazy.compactMap { number in
            var scene = Scene(
                seed: first + UInt64(number), ruleCount: [1, 1, 1, 2, 3][number % 5], flaws: number % 7 == 0 ? 1 : 0,
                among: casts[number % casts.count])
            guard scene.rules.last?["approvals"] == nil || scene.rules.count > 1 else { return nil }
            if !scene.random.oneIn(3) { scene.addLargeBudget() }
            if !scene.random.oneIn(3) { scene.guardLastRule() }
            if number % 3 == 0 { scene.toggleCancelling(seed: first + UInt64(number)) }
            return (try? SigningRules(scene.document)).map { (scene, $0) }
        }
    }

    private static func length(_ short: Int) -> Int { RunLength.of(short: short, long: 10 * short) }

    // MARK: Exposure

    @Test("no request that is signed without approvals costs more than the exposure says")
    func exposure() {
        var signed: [String: Int] = [:]
        var cancelled = 0
        for (scene, rules) in Self.scenes(Self.length(1500), from: 1_000_000) {
            let exposures = rules.exposures(of: "app")
            for request in scene.requests {
                for way in rules.openWays(for: request.use) where way.rule.approvals == 0 {
                    signed[scene.network.familyName, default: 0] += 1
                    if way.rule.features.permitsCancelling, way.use.intent?.isCancellation == true { cancelled += 1 }
                    guard let gap = Self.gap(in: exposures, for: way) else { continue }
                    Issue.record("\(gap) is missing, by rule \(way.rule.name) for \(request)\n\(scene)")
                }
            }
        }
        #expect(signed.count == 9, "\(signed)")
        #expect(cancelled > 20)
    }

    /// What the exposures do not tell of a signature.
    private static func gap(in exposures: [Exposure], for way: SigningRules.Match) -> String? {
        guard let intent = way.use.intent else { return exposures.contains { $0.network == nil } ? nil : "the export" }
        let own = exposures.filter {
            $0.network == intent.network && ($0.chainID == nil || intent.chainID == nil || $0.chainID == intent.chainID)
        }
        if own.contains(where: { if case .everything = $0.stake { true } else { false } }) { return nil }
        if intent.unread.contains(where: { if case .terms = $0.reach { false } else { true } }) { return "the unread" }
        if !intent.delegations.isEmpty { return "the hand-over" }
        let uncounted =
            intent.calls.filter { !$0.isOfToken }.map { $0.method ?? "any call" }
            + (intent.stakes.isEmpty ? [] : ["staking"])
        if let silent = uncounted.first(where: { word in !own.contains { $0.uncounted?.word == word } }) {
            return silent
        }
        for (token, amount) in way.costs {
            let asset: Asset = token == nil ? .coin : .token(contract: token, decimals: nil)
            let counting = Set(
                way.rule.budgets.filter { [$0].cover(asset, on: intent.network, chainID: intent.chainID) }.map(\.name))
            let isTold = own.contains { exposure in
                let stakes: [Exposure.Stake] = token == nil ? [.coin] : [.token(token), .token(nil)]
                return stakes.contains(exposure.stake) && amount <= exposure.most ?? amount
                    && counting.isSuperset(of: exposure.budgets.map(\.name))
            }
            if !isTold { return "\(amount) of \(token?.description ?? "the coin")" }
        }
        return nil
    }

    // MARK: Changes

    @Test("a change is marked if it permits a request that was refused, or harder to get")
    func changes() {
        var (wider, unmarked) = (0, 0)
        func compare(_ old: (scene: Scene, rules: SigningRules), with new: (scene: Scene, rules: SigningRules)) {
            let gained = old.scene.requests.first { Self.isEasier($0.use, under: new.rules, than: old.rules) }
            let isMarked = new.rules.changes(from: old.rules, quote: ForeignText.quoted).contains(where: \.permitsMore)
            if let gained, !isMarked {
                Issue.record("\(gained) is gained, unmarked, from\n\(old.scene)\nto\n\(new.scene)")
            }
            wider += gained == nil ? 0 : 1
            unmarked += isMarked ? 0 : 1
        }
        for (scene, first) in Self.scenes(Self.length(800), from: 2_000_000) {
            #expect(first.changes(from: first, quote: ForeignText.quoted).isEmpty, "\(scene)")
            var (revised, renamed, toggled) = (scene, scene, scene)
            revised.revise()
            renamed.reviseAssets()
            let seed = toggled.random.next()
            toggled.toggleCancelling(seed: seed)
            for other in [revised, renamed] + (scene.furtherRequests.isEmpty ? [] : [toggled]) {
                guard let second = try? SigningRules(other.document) else { continue }
                compare((scene, first), with: (other, second))
                compare((other, second), with: (scene, first))
            }
        }
        #expect(min(wider, unmarked) > Self.length(50), "\(wider) are wider, and \(unmarked) unmarked")
    }

    private static func isEasier(_ use: WalletUse, under new: SigningRules, than old: SigningRules) -> Bool {
        let before = old.openWays(for: use)
        return new.openWays(for: use).contains { way in !before.contains { isAsHard(way, as: $0) } }
    }

    private static func isAsHard(_ new: SigningRules.Match, as old: SigningRules.Match) -> Bool {
        if old.rule.approvals > 0 {
            let (before, after) = (old.rule.approvalTerms, new.rule.approvalTerms)
            let members: Set = ["alice", "bob", "carol"]
            guard new.rule.approvals >= old.rule.approvals, after.mostPasskeys <= before.mostPasskeys,
                before.acceptsPasskeyLists || !after.acceptsPasskeyLists,
                (after.names ?? members).isSubset(of: before.names ?? members)
            else { return false }
        } else if new.rule.approvals > 0 {
            return true
        }
        guard let before = old.use.intent, let after = new.use.intent else { return true }
        return old.rule.budgets.allSatisfy { budget in
            budget.cost(of: before).isZero
                || new.rule.budgets.contains {
                    $0.identity == budget.identity && $0.limit <= budget.limit
                        && $0.cost(of: after) >= budget.cost(of: before)
                }
        }
    }

    // MARK: Budgets beside approvals

    @Test("passkeys get no further than the exposure says, and never past a short budget beside approvals")
    func passkeys() {
        var (approved, counted, wider) = (0, 0, 0)
        for (plain, _) in Self.scenes(Self.length(600), from: 5_000_000) {
            var scene = plain
            scene.addPasskeys()
            guard let rules = try? SigningRules(scene.document) else { continue }
            #expect(rules.changes(from: rules, quote: ForeignText.quoted).isEmpty, "\(scene)")
            let (exposures, alone) = (rules.exposuresWithConsole(of: "app"), rules.exposures(of: "app"))
            for request in scene.requests {
                for way in rules.openWays(for: request.use) where way.rule.approvals == 0 {
                    #expect(Self.gap(in: alone, for: way) == nil, "\(request)\n\(scene)")
                }
                let ways = rules.ways(for: request.use).map(\.rule)
                if let last = ways.last, last.budgets.isEmpty, ways.dropLast().contains(where: { $0.approvals > 0 }) {
                    #expect(last.needsApprovalByKey, "\(request)\n\(scene)")
                }
                for way in rules.openWays(for: request.use)
                where way.rule.approvals > 0 && !way.rule.needsApprovalByKey
                    && way.rule.approvalTerms.names?.contains("erik") == true
                {
                    approved += 1
                    counted += way.rule.budgets.isEmpty ? 0 : 1
                    #expect(Self.gap(in: exposures, for: way) == nil, "\(request)\n\(scene)")
                }
            }
            var revised = scene
            revised.revise()
            for other in [plain, revised, scene.withPasskeyLists] {
                guard let second = try? SigningRules(other.document) else { continue }
                for (old, new) in [(rules, second), (second, rules)]
                where scene.requests.contains(where: { Self.isEasier($0.use, under: new, than: old) }) {
                    wider += 1
                    let isMarked = new.changes(from: old, quote: ForeignText.quoted).contains(where: \.permitsMore)
                    #expect(isMarked, "\(scene)\nand\n\(other)")
                }
            }
        }
        #expect(min(approved, counted, wider) > 20, "\(approved) approved, \(counted) counted, \(wider) wider")
    }

    // MARK: Names of wallets, and conditions that a rule opts into

    @Test("exposure, changes and unreachable rules also hold where rules list wallets by name")
    func walletNames() {
        var (signed, wider) = (0, 0)
        for (plain, first) in Self.scenes(Self.length(250), from: 4_000_000) {
            var scene = plain
            let seed = scene.random.next()
            scene.nameWallets(seed: seed)
            guard let rules = try? SigningRules(scene.document) else {
                Issue.record("names do not load in\n\(scene)")
                continue
            }
            signed += Self.checkSignatures(in: scene, under: rules).count
            wider += Self.checkChanges(between: (plain, first), and: (scene, rules))
        }
        #expect(min(signed, wider) > 10, "\(signed) are signed, and \(wider) wider")
    }

    @Test("they also hold for batches, lifetimes, controlled accounts and channels", arguments: OptIn.allCases)
    func optIns(_ optIn: OptIn) {
        var (signed, wider) = (0, 0)
        for seed in 6_000_000..<6_000_000 + UInt64(Self.length(150)) {
            var plain = Scene(seed: seed, ruleCount: 1 + Int(seed % 3), flaws: 0, among: optIn.specimens)
            plain.furtherRequests = optIn.specimens.filter { $0.network == plain.network }
            var (one, other) = (plain, plain)
            one.add(optIn, seed: seed)
            other.add(optIn, seed: ~seed)
            let loaded = [plain, one, other].compactMap { scene in
                (try? SigningRules(scene.document)).map { (scene: scene, rules: $0) }
            }
            for (scene, rules) in loaded {
                signed += Self.checkSignatures(in: scene, under: rules).count { optIn.isUsed(by: $0) }
            }
            for (old, new) in zip(loaded, loaded.dropFirst()) { wider += Self.checkChanges(between: old, and: new) }
        }
        #expect(min(signed, wider) > 10, "\(signed) are signed, and \(wider) wider")
    }

    /// Expects that no unreachable rule decides, and that the exposure tells each signature without approvals.
    /// Returns those signatures.
    static func checkSignatures(in scene: Scene, under rules: SigningRules) -> [SigningRules.Match] {
        let (exposures, all) = (rules.exposures(of: "app"), rules.rules)
        let hidden = rules.hiders.enumerated().filter { $0.element != nil }.map(\.offset)
        var signed: [SigningRules.Match] = []
        for request in scene.requests {
            for way in rules.openWays(for: request.use) {
                let isMeant = request.use.intent?.features.contains(.largeAccessLists) != true
                #expect(!isMeant || !hidden.contains { all[$0] === way.rule }, "\(request)\n\(scene)")
                guard way.rule.approvals == 0 else { continue }
                signed.append(way)
                #expect(gap(in: exposures, for: way) == nil, "\(request)\n\(scene)")
            }
        }
        return signed
    }

    /// Expects that each direction is marked if it makes a request easier. Returns how many of the two do.
    static func checkChanges(
        between one: (scene: Scene, rules: SigningRules), and other: (scene: Scene, rules: SigningRules)
    ) -> Int {
        var wider = 0
        for (old, new) in [(one, other), (other, one)]
        where other.scene.requests.contains(where: { isEasier($0.use, under: new.rules, than: old.rules) }) {
            wider += 1
            let isMarked = new.rules.changes(from: old.rules, quote: ForeignText.quoted).contains(where: \.permitsMore)
            #expect(isMarked, "\(old.scene)\nto\n\(new.scene)")
        }
        return wider
    }

    @Test("a rule that is called unreachable decides nothing")
    func unreachable() {
        var hidden = 0
        for (scene, rules) in Self.scenes(Self.length(300), from: 3_000_000) {
            let names = zip(rules.rules, rules.hiders).filter { $1 != nil }.map(\.0.name)
            hidden += names.count
            // Approvals permit a large access list without a word, which is not what a rule is written for.
            for request in scene.requests
            where request.use.intent?.features.contains(.largeAccessLists) != true
                && rules.openWays(for: request.use).contains(where: { names.contains($0.rule.name) })
            {
                Issue.record("one of \(names) decides \(request)\n\(scene)")
            }
        }
        #expect(hidden > 20)
    }
}
