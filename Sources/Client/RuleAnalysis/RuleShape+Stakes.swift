// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Intent
import Networks
import Rules

// What a part of a rule can cost.
extension RuleShape {
    /// Those above zero. A part that can do something uncounted has at least one.
    var openStakes: [(Exposure.Stake, Amount?)] {
        let open = stakes.filter { $0.1 != .zero }
        return open.isEmpty && uncounted != nil && canPayFee ? [(.uncounted, nil)] : open
    }

    var stakes: [(Exposure.Stake, Amount?)] {
        switch subject {
        case .export: return [(.everything("the export of the phrase"), nil)]
        case .sign(.message): return [(.everything("a message, which can move a smart account's money"), nil)]
        case .sign(.digest): return [(.everything("a digest, which can stand for any payment"), nil)]
        case .sign(.authorization), .delegate: return [(.everything("a delegation"), nil)]
        case .unread: return [(.everything("what the enclave does not read"), nil)]
        case .deploy: return [(.coin, coinsWithFee)]
        case .sign(.typedData):
            guard kind.typedData.hasLimits else {
                return [(.everything("typed data, which no limit of the rule counts"), nil)]
            }
            return (kind.isForSafe ? [(.coin, coins)] : []) + tokenStakes
        case .sign(.transaction):
            guard canPayFee else { return [] }
            if cancelling == .only { return [(.coin, coinsWithFee)] }
            if kind.permitsUnread { return [(.everything("what the enclave does not read"), nil)] }
            if kind.handOver == subject { return [(.everything("a change of control"), nil)] }
            let unread: [(Exposure.Stake, Amount?)] =
                programs?.isEmpty == true ? [] : [(.everything("a program that the enclave does not read"), nil)]
            return [(.coin, coinsWithFee)] + (kind.transactions.canMoveTokens ? tokenStakes : []) + unread
        }
    }

    /// What every signature of the part costs.
    var lowestFee: Amount {
        // On Solana, one signature.
        if subject.isTransaction, case .solana = kind.network?.family { Amount(5000) } else { .zero }
    }

    private var canPayFee: Bool { fee ?? lowestFee >= lowestFee }

    /// nil for any amount.
    var coins: Amount? { coinLimit.ceiling(on: chainID) }
    var fee: Amount? { feeLimit.ceiling(on: chainID) }
    var tokens: Amount? { tokenLimit.ceiling(on: chainID) }

    private var coinsWithFee: Amount? {
        guard let coins, let fee else { return nil }
        return min(coins + fee, limit(of: .coin) ?? coins + fee)
    }

    /// The token of `max_amount` or of `contract`; nil for any.
    var token: Address? {
        if kind.isContractTheToken(of: subject), let token = contract ?? rule.domain.verifyingContract {
            return token
        }
        let named = Set(tokenLimit.entries.filter { $0.asset.isOn(chainID) }.compactMap(\.asset.contract))
        return named.count == 1 ? named.first : nil
    }

    var uncounted: Exposure.Uncounted? {
        if cancelling == .only { return nil }
        guard subject == .sign(.transaction) || subject == .sign(.typedData) else { return nil }
        if case .method(let signature) = kind.transactions { return .method(signature.canonical) }
        return subject == .sign(.transaction) && features.contains(.staking) ? .staking : nil
    }

    /// How often one signature can call the method. `arguments` limit each call, and not their sum.
    var mostCalls: UInt64 { rule.features.permitsBatches ? UInt64(SafeBatch.mostCalls) : 1 }

    private var tokenStakes: [(Exposure.Stake, Amount?)] {
        // Other typed data calls nothing, whatever the rule's transactions do.
        guard subject != .sign(.typedData) || kind.isForSafe else { return [(.token(token), tokens)] }
        switch kind.transactions {
        case .coins, .tokens, .coinsAndTokens: return [(.token(token), tokens)]
        case .tokenMethod(let signature):
            let amount = signature.parameters.last.flatMap { highest(at: [.field($0.name)]) }?.times(mostCalls)
            return [(.token(token), [tokens, amount].compactMap(\.self).min())]
        case .method(let signature): return spentTokens(by: signature)
        case .anyCall: return [(.everything("any call of a contract"), nil)]
        }
    }

    private func spentTokens(by signature: MethodSignature) -> [(Exposure.Stake, Amount?)] {
        var sums: [Address: Amount] = [:]
        var unbounded: Set<Address> = []
        for bound in arguments {
            guard let token = bound.spentAsset(on: chainID)?.contract else { continue }
            let most = Self.count(of: bound.path[...], in: .tuple(signature.parameters)).flatMap { count in
                highest(at: bound.path).map { ($0 * count).times(mostCalls) }
            }
            sums[token] = sums[token, default: .zero] + (most ?? .zero)
            if most == nil { unbounded.insert(token) }
        }
        return sums.sorted { $0.key.description < $1.key.description }.map { token, sum in
            (.token(token), unbounded.contains(token) ? tokens : min(sum, tokens ?? sum))
        }
    }

    /// The highest amount that the entries permit for an argument; nil for any.
    func highest(at path: ArgumentPath) -> Amount? {
        let limits = arguments.filter { $0.path == path }.flatMap { bound in
            let listed = bound.choices.map { $0.compactMap { $0.amount(on: chainID) }.max() ?? .zero }
            return [listed, bound.highest.map { $0.value(on: chainID)?.magnitude ?? .zero }].compactMap(\.self)
        }
        return limits.min()
    }

    /// How many values a path stands for; nil if an array on it can have any length.
    private static func count(of path: ArraySlice<ArgumentStep>, in type: ABIType) -> Amount? {
        switch (path.first, type) {
        case (.field(let name), .tuple(let fields)):
            fields.first { $0.name == name }.flatMap { count(of: path.dropFirst(), in: $0.type) }
        case (.each, .array(let element, let length)):
            length.flatMap { length in count(of: path.dropFirst(), in: element)?.times(UInt64(length)) }
        default: Amount(1)
        }
    }
}

extension ArgumentBound.Choice {
    fileprivate func amount(on chainID: ChainID?) -> Amount? {
        switch self {
        case .value(let value): value.asAmount
        case .amount(let quantity): quantity.amount(on: chainID)
        case .payer: nil
        }
    }
}
