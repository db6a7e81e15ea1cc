// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import Protocol
import Rules
import TextFormats

/// Requests that take as much as one part of a rule permits. Their nonces, coins and keys are made up.
enum SampleRequest {
    /// A plain one, and one with all that `memo` and `also` permit, which an earlier rule with approvals may not match.
    static func variants(_ part: RuleShape, names: Names) -> [JSONValue] {
        var plain = part
        plain.permitsMemos = false
        plain.features = []
        let contents = [content(of: plain), content(of: part), allowance(under: plain)].compactMap(\.self)
        return contents.compactMap { body(part, with: $0, names: names) }
    }

    /// Under a rule for any call, a thief can call `approve` if an earlier rule protects `transfer`.
    private static func allowance(under part: RuleShape) -> JSONMember? {
        guard part.subject == .sign(.transaction), part.kind.transactions == .anyCall,
            case .evm = part.kind.network?.family,
            let transaction = EthereumSample(part, methodForAnyCall: .approve).transaction
        else { return nil }
        return JSONMember(name: SigningKind.transaction.rawValue, value: transaction)
    }

    /// For a seed type, a wallet without a name, which no earlier rule can list alone.
    private static func origin(in wallets: WalletSet, names: Names) -> WalletOrigin? {
        guard let type = wallets.seedTypes.first else { return wallets.origins.first }
        return (1...names.wallets.count + 1).lazy
            .map { WalletOrigin(type: String(decoding: type, as: UTF8.self), data: "\($0)", strength: usualStrength) }
            .first { origin in !names.wallets.contains { $0.source == .derived(origin) } }
    }

    private static let usualStrength = SeedStrength.bits256.rawValue

    private static func body(_ part: RuleShape, with content: JSONMember, names: Names) -> JSONValue? {
        let origin = origin(in: part.wallets, names: names)
        let wallet = JSONValue.fields([
            "seed_type": origin.map { .string($0.type) }, "seed_data": origin.map { .string($0.data) },
            "strength": origin.flatMap { $0.strength == usualStrength ? nil : .number($0.strength) },
            "wallet_id": part.wallets.identifiers.first.map(JSONValue.hex),
            "chain": part.subject == .export ? nil : part.kind.network.map { .string($0.name) },
        ])
        guard case .object(let members) = wallet else { return nil }
        return .object(members + [content])
    }

    private static func content(of part: RuleShape) -> JSONMember? {
        let value: JSONValue?
        var name = part.subject.word
        switch part.subject {
        case .export:
            name = "recipient"
            value = part.recipients.first.map(JSONValue.hex)
        case .sign(.message): value = .string("any text")
        case .sign(.digest): value = .hex(Array(repeating: 0xAB, count: 32))
        case .sign(.typedData): value = EthereumSample(part).typedData
        case .sign(.authorization), .delegate, .unread: value = nil
        case .sign(.transaction), .deploy:
            name = SigningKind.transaction.rawValue
            value = transaction(of: part)
        }
        return value.map { JSONMember(name: name, value: $0) }
    }

    private static func transaction(of part: RuleShape) -> JSONValue? {
        guard let network = part.kind.network else { return nil }
        switch network.family {
        case .evm: return EthereumSample(part).transaction
        case .bitcoin: return BitcoinSample.psbt(part, on: network).map { .string(Base64.encode($0)) }
        case .solana: return SolanaSample.message(part).map { .string(Base64.encode($0)) }
        case .tron, .cosmos, .xrp, .stellar, .aptos, .sui: return nil
        }
    }
}

extension RuleShape {
    /// The receivers of a sample, in a fixed order; nil for anyone.
    var samplePayees: [Payee]? { payees?.sorted { $0.description < $1.description } }

    /// The memo that the first receiver demands, or any if the rule permits that.
    var sampleMemo: [UInt8]? { samplePayees?.first?.memo ?? (permitsMemos ? Array("any text".utf8) : nil) }
}

extension Amount {
    /// nil if it has more than 64 bits.
    var asUInt64: UInt64? { bitCount <= 64 ? low : nil }
}
