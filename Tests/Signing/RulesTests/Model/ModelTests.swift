// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import RuleAnalysis
import Rules
import Testing
import TextFormats
import VectorKit

/// The second model of rules: it follows `docs/reference/rules.md` on what the generators know, and decodes nothing.
extension Sketch {
    /// Whether it permits a request without all that a caller can add.
    fileprivate func isMeant(for deed: Deed) -> Bool {
        var plain = deed
        plain.isDurable = true
        plain.feature = nil
        plain.callsProgram = false
        if deed.memo != Cast.tag { plain.memo = nil }
        var tolerant = self
        tolerant.memo = true
        let paysCoins = maxValue.map { $0 > 0 } ?? !isForTokens
        if !paysCoins { plain.coins = 0 }
        switch (form, deed.form) {
        case (.payment, .transfer), (.payment, .supply), (.payment, .unknownCall):
            plain.form = .payment
            return plain.coins > 0 && to == nil && tolerant.permits(plain)
        case (.payment, .payment), (.bitcoin, .bitcoin), (.safe, .safePayment), (.anyCall, .payment):
            return (plain.coins > 0 || deed.coins == 0 && (deed.feature == nil || also)) && tolerant.permits(plain)
        case (.solana, .solana): return tolerant.isMeant(for: plain, onSolanaInPlaceOf: deed)
        case (.safe, .safeTransfer) where maxAmount == nil && maxValue != nil:
            plain.form = .safePayment
            return plain.coins > 0 && to == nil && tolerant.permits(plain)
        default: return tolerant.permits(plain)
        }
    }

    private var isForTokens: Bool {
        maxAmount != nil && form != .supply || token != nil && [.transfer, .solana].contains(form)
    }

    private func isMeant(for plain: Deed, onSolanaInPlaceOf deed: Deed) -> Bool {
        var (own, rule) = (plain, self)
        if token == nil, maxValue != nil { own.tokens = 0 }
        // The coins are split among all recipients, and the tokens go to the first.
        if own.coins == 0, deed.coins > 0 {
            if own.tokens == 0 { rule.to = nil }
            own.receivers = Array(own.receivers.prefix(1))
        }
        let doesNothing = deed.coins == 0 && deed.tokens == 0 && deed.feature == nil
        let isOwn = own.coins > 0 || own.tokens > 0 || deed.callsProgram || deed.feature != nil && also
        return (isOwn || doesNothing) && rule.permits(own)
    }

    fileprivate func permits(_ deed: Deed) -> Bool {
        guard chain == deed.chain, chain != "ethereum" || chainIDs?.contains(deed.chainID) ?? true else { return false }
        guard deed.feature == nil || also, deed.fee <= maxFee ?? .max else { return false }
        let isFree = approvals && maxValue == nil
        let paysLittle = deed.coins <= maxValue ?? 0
        let isToken = token == deed.token
        let hasFineMemo = deed.memo == nil || memo || deed.memo == Cast.tag && to?.contains(2) == true
        switch (form, deed.form) {
        case (.payment, .payment): return names(deed) && (isFree || paysLittle)
        case (.transfer, .transfer): return isToken && names(deed) && paysLittle && movesLittle(deed) && hasFineMemo
        case (.supply, .supply):
            return isToken && deed.receivers == [0] && (isFree || paysLittle) && movesLittle(deed) && hasFineMemo
        case (.anyCall, .payment): return token == nil && (isFree || paysLittle)
        case (.anyCall, .transfer), (.anyCall, .supply), (.anyCall, .unknownCall):
            return (token == nil || isToken) && (isFree || paysLittle)
        case (.deployment, .deployment): return isFree || paysLittle
        case (.authorization, .authorization): return names(deed)
        case (.permit, .permit): return isToken && names(deed) && movesLittle(deed)
        case (.order, .order): return isToken && deed.receivers == [0] && movesLittle(deed)
        case (.safe, .safePayment), (.safe, .safeTransfer), (.safe, .safeDelegateCall):
            return permits(ofSafe: deed, hasFineMemo)
        case (.bitcoin, .bitcoin): return names(deed) && (isFree || paysLittle) && (hasFineMemo || to == nil)
        case (.solana, .solana): return permits(onSolana: deed)
        default: return false
        }
    }

    private func names(_ deed: Deed) -> Bool {
        deed.receivers.allSatisfy { to == nil || to?.contains($0) == true && ($0 != 2 || deed.memo == Cast.tag) }
    }

    private func movesLittle(_ deed: Deed) -> Bool {
        guard let maxAmount else { return true }
        return deed.tokens <= (hasSymbol && deed.chainID == 5 && chain == "ethereum" ? maxAmount * 10 : maxAmount)
    }

    private func permits(ofSafe deed: Deed, _ hasFineMemo: Bool) -> Bool {
        guard to != nil || maxValue != nil || maxAmount != nil else { return true }
        guard names(deed) else { return false }
        if deed.form == .safeDelegateCall { return delegate }
        guard hasFineMemo, deed.coins <= maxValue ?? (maxAmount == nil ? .max : 0) else { return false }
        guard deed.form == .safeTransfer else { return true }
        return maxAmount == nil ? maxValue == nil && deed.coins == 0 : deed.token == 0 && movesLittle(deed)
    }

    private func permits(onSolana deed: Deed) -> Bool {
        guard names(deed), !deed.callsProgram || programs != nil else { return false }
        guard !approvals || deed.isDurable || deed.feature != nil || programs == "*" else { return false }
        guard deed.coins <= maxValue ?? (token == nil ? .max : 0) else { return false }
        guard deed.tokens > 0 else { return true }
        return token == nil ? maxValue == nil : token == deed.token && movesLittle(deed)
    }
}

extension [Sketch] {
    /// The first that permits a request, unless it has no approvals and an earlier one with approvals is meant for it.
    fileprivate func deciding(_ deed: Deed) -> Int? {
        guard let first = firstIndex(where: { $0.permits(deed) }) else { return nil }
        let isBarred = !self[first].approvals && self[..<first].contains { $0.approvals && $0.isMeant(for: deed) }
        return isBarred ? nil : first
    }

    /// Whether each EVM transaction at the limits of a rule is barred, or needs the approvals of an earlier rule. The
    /// rule's exposure is then only an upper bound, and no sample can cost that much.
    fileprivate func blocksCostliestRequests(of rule: Sketch, for stake: Exposure.Stake, chainID: Int) -> Bool {
        blocksRequests(of: rule, coins: rule.maxValue ?? 0, chainID: chainID)
            && (stake == .coin || blocksRequests(of: rule, coins: 0, chainID: chainID))
    }

    private func blocksRequests(of rule: Sketch, coins: Int, chainID: Int) -> Bool {
        let tokens = (rule.maxAmount ?? 0) * (rule.hasSymbol && chainID == 5 ? 10 : 1)
        let stranger = Cast.people.count
        let requests = [Deed.Form.payment, .transfer, .supply, .unknownCall].flatMap { form in
            (0...stranger).flatMap { recipient in
                [nil, "blobs"].map { feature in
                    Deed(
                        form: form, chainID: chainID, receivers: [recipient], token: rule.token ?? 0,
                        coins: coins, tokens: tokens, fee: rule.maxFee ?? 0,
                        memo: form == .transfer && recipient == 2 ? Cast.tag : nil, feature: feature)
                }
            }
        }.filter(rule.permits)
        return !requests.isEmpty && requests.compactMap(deciding).allSatisfy { self[$0].approvals }
    }
}

@Suite("rules for calls, typed data and all three families")
struct ModelTests {
    private static let unlistedChainID: UInt64 = 7

    private let deeds: [(deed: Deed, use: WalletUse)]

    init() throws {
        var random = SeededGenerator(seed: 32)
        deeds = try (0..<600).map { _ in
            let deed = random.deed()
            return (deed, try WalletOperation(JSONNode(parsing: deed.request)).use)
        }
    }

    private static func documents(_ count: Int, seed: UInt64) throws -> [(sketches: [Sketch], rules: SigningRules)] {
        var random = SeededGenerator(seed: seed)
        return try (0..<count).map { _ in
            let sketches = (0..<8).map { _ in random.sketch() }
            return (sketches, try SigningRules(Cast.document(sketches)))
        }
    }

    @Test("random pairs of documents and requests are decided as by a second model, and never by an unreachable rule")
    func decisions() throws {
        var decided: [Deed.Form: Int] = [:]
        let count = RunLength.of(short: 100, long: 200)
        for (sketches, rules) in try Self.documents(count, seed: 1) {
            let unreachable = sketches.indices.filter { index in
                rules.rules.prefix(index).contains { $0.covers(rules.rules[index]) }
            }
            for (deed, use) in deeds {
                let expected = sketches.deciding(deed)
                let found = rules.rule(for: use, by: "app").flatMap { Int($0.name) }
                try #require(
                    found == expected, "\(deed) under \([found, expected].compactMap(\.self).map { sketches[$0] })")
                guard let found else { continue }
                try #require(!unreachable.contains(found), "\(deed) under \(sketches[...found])")
                decided[deed.form, default: 0] += 1
            }
        }
        #expect(Deed.Form.allCases.allSatisfy { decided[$0, default: 0] >= 50 }, "\(decided)")
    }

    @Test("no request that is signed at once costs more than the exposure, and its sample costs exactly that")
    func exposure() throws {
        var exact = 0
        let count = RunLength.of(short: 20, long: 60)
        for (sketches, rules) in try Self.documents(count, seed: 2) {
            let exposures = rules.exposures(of: "app")
            for (deed, _) in deeds {
                guard let rule = sketches.deciding(deed).map({ sketches[$0] }), !rule.approvals else { continue }
                let own = exposures.filter {
                    $0.network?.name == deed.chain && ($0.chainID?.number?.low).map { $0 == deed.chainID } ?? true
                }
                try #require(Self.allow(own, deed), "\(deed) under \(rule)")
            }
            for exposure in exposures {
                let rule = try #require(rules.rules.first { $0.name == exposure.rule })
                let sketch = sketches[try #require(Int(rule.name))]
                guard let request = exposure.request else {
                    let chainID = Int(exposure.chainID?.number?.low ?? Self.unlistedChainID)
                    #expect(
                        sketches.blocksCostliestRequests(of: sketch, for: exposure.stake, chainID: chainID),
                        "no sample of rule \(rule.name) on chain \(chainID) in \(sketches)")
                    continue
                }
                let use = try WalletOperation(JSONNode(parsing: request.compact())).use
                #expect(rules.rule(for: use, by: "app")?.approvals == 0)
                guard let most = exposure.most, let intent = rule.reading(use).intent else { continue }
                let cost = exposure.stake == .coin ? intent.coins + (intent.fee?.amount ?? .zero) : intent.tokens
                #expect(cost == most, "\(sketch)")
                exact += 1
            }
        }
        #expect(exact > count * 10 / 3)
    }

    @Test("a rule for any call has a sample that calls approve, if transfers need approvals")
    func sampleBehindTransfers() throws {
        let transfers = Sketch(form: .transfer, approvals: true, chainIDs: [1], token: 0)
        let anyCall = Sketch(form: .anyCall, chainIDs: [1], token: 0, maxFee: 150_000)
        let rules = try SigningRules(Cast.document([transfers, anyCall]))
        let request = try #require(rules.exposures(of: "app").first?.request).compact()
        #expect(String(decoding: request, as: UTF8.self).contains("0x095ea7b3"))
        #expect(try rules.rule(for: WalletOperation(JSONNode(parsing: request)).use, by: "app")?.name == "1")
    }

    @Test("a barred rule keeps its exposure as an upper bound, without a sample")
    func barredExposure() throws {
        let approved = Sketch(form: .payment, approvals: true, chainIDs: [1])
        let withBlobs = Sketch(form: .payment, chainIDs: [1], maxValue: 11, maxFee: 300_000, also: true)
        let exposures = try SigningRules(Cast.document([approved, withBlobs])).exposures(of: "app")
        #expect(exposures.map(\.most) == [Amount(300_011)] && exposures.allSatisfy { $0.request == nil })
        #expect([approved, withBlobs].blocksCostliestRequests(of: withBlobs, for: .coin, chainID: 1))
        #expect(![withBlobs, approved].blocksCostliestRequests(of: withBlobs, for: .coin, chainID: 1))
    }

    private static func allow(_ exposures: [Exposure], _ deed: Deed) -> Bool {
        func allows(_ amount: Int, _ isStake: (Exposure.Stake) -> Bool) -> Bool {
            amount == 0
                || exposures.contains { exposure in
                    if case .everything = exposure.stake { return true }
                    return isStake(exposure.stake) && exposure.most.map { Amount(UInt64(amount)) <= $0 } ?? true
                }
        }
        let token = Address(bytes: Cast.bytes(Cast.token(deed.token), on: deed.chain), text: "")
        return allows(deed.coins + deed.fee) { $0 == .coin }
            && allows(deed.tokens) { $0 == .token(token) || $0 == .token(nil) }
    }

    @Test("a change that lets a request pass with fewer approvals is always marked, and the same rules never are")
    func changes() throws {
        var random = SeededGenerator(seed: 3)
        var (wider, unmarked) = (0, 0)
        let count = RunLength.of(short: 50, long: 300)
        for (sketches, old) in try Self.documents(count, seed: 4) {
            #expect(old.changes(from: old, quote: ForeignText.quoted).isEmpty, "\(sketches)")
            var changed = sketches
            let place = Int(random.next() % 8)
            switch random.next() % 4 {
            case 0: changed.remove(at: place)
            case 1: changed.reverse()
            default: repeat { changed[place] = random.sketch() } while changed[place].form != sketches[place].form
            }
            func needed(_ rules: [Sketch], _ deed: Deed) -> Int {
                rules.deciding(deed).map { rules[$0].approvals ? 2 : 0 } ?? 3
            }
            let isWider = deeds.contains { needed(changed, $0.deed) < needed(sketches, $0.deed) }
            let isMarked = try SigningRules(Cast.document(changed)).changes(from: old, quote: ForeignText.quoted)
                .contains(where: \.permitsMore)
            try #require(isMarked || !isWider, "\(sketches) to \(changed)")
            wider += isWider ? 1 : 0
            unmarked += isMarked ? 0 : 1
        }
        #expect(min(wider, unmarked) > count * 2 / 15)
    }
}
