// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent

/// What one operation does. Nothing states its length, so even those that stay unread are passed field by field.
enum StellarOperation {
    case pay(Money, to: Address)
    /// A payment that creates its recipient's account.
    case create(Address, with: Money)
    case trade(most: Money, to: Address, least: Money)
    case trust(limit: Money)
    case handOver(to: Address?, Wording, hasOtherSettings: Bool)
    /// Its source holds the reserves of what this account adds, up to the next ``endSponsoring``.
    case beginSponsoring(of: Address)
    case endSponsoring
    case unread

    /// Such an operation is the only one of its transaction.
    static let typesOfContracts: ClosedRange<UInt32> = 24...26
    /// `InvokeHostFunction`.
    static let typeOfCall: UInt32 = 24

    var handsOver: Bool {
        if case .handOver = self { true } else { false }
    }

    init(type: UInt32, _ reader: inout TransactionReader) throws {
        switch type {
        case 0: // CreateAccount
            let receiver = try reader.stellarAccount()
            self = .create(receiver, with: Money(try reader.stellarAmount(), .coin))
        case 1: // Payment
            let receiver = try reader.muxedAccount()
            self = .pay(try reader.money(), to: receiver)
        case 2, 13: // PathPaymentStrictReceive and PathPaymentStrictSend
            self = .trade(most: try reader.money(), to: try reader.muxedAccount(), least: try reader.money())
            _ = try reader.array(atMost: 5) { try $0.stellarAsset() }
        case 5: self = try Self.setOptions(&reader) ?? .unread
        case 6: // ChangeTrust
            guard try reader.passesPoolMark() else {
                self = .trust(limit: try reader.money())
                return
            }
            _ = try (
                reader.choice("pool type", among: 0...0), reader.stellarAsset(), reader.stellarAsset(),
                reader.take(12)
            )
            self = .unread
        case 8: // AccountMerge
            let heir = try reader.muxedAccount()
            self = .handOver(to: heir, "deletes the account and sends its XLM to \(heir)", hasOtherSettings: false)
        case 16: self = .beginSponsoring(of: try reader.stellarAccount())
        case 17: self = .endSponsoring
        default:
            try reader.skipOperation(type: type)
            self = .unread
        }
    }

    /// nil unless it changes who can sign.
    private static func setOptions(_ reader: inout TransactionReader) throws -> StellarOperation? {
        func numbers(_ count: Int) throws -> [[UInt8]?] {
            try reader.list(count) { try $0.optional { try $0.take(4) } }
        }
        let inflationReceiver = try reader.optional { try $0.stellarAccount() }
        let changesFlags = try numbers(2).contains { $0 != nil }
        // The master key's weight, and the three thresholds.
        let changesWeights = try numbers(4).contains { $0 != nil }
        let homeDomain = try reader.optional { try $0.opaque(atMost: 32) }
        let hasOthers = inflationReceiver != nil || changesFlags || homeDomain != nil
        let signer = try reader.optional { (key: try $0.signerKey(), weight: try $0.bigEndian(UInt32.self)) }
        if !changesWeights, let signer, let key = signer.key {
            let words: Wording = "adds \(key) as a signer on the account, with weight \(signer.weight)"
            return .handOver(to: key, words, hasOtherSettings: hasOthers)
        }
        guard changesWeights || signer != nil else { return nil }
        return .handOver(to: nil, "changes the account's signers or their weights", hasOtherSettings: hasOthers)
    }
}

extension TransactionReader {
    fileprivate mutating func money() throws -> Money {
        let asset = try stellarAsset()
        return Money(try stellarAmount(), asset)
    }

    fileprivate mutating func skipOperation(type: UInt32) throws {
        switch type {
        case 3, 12: _ = try (stellarAsset(), stellarAsset(), take(24)) // ManageSellOffer and ManageBuyOffer
        case 4: _ = try (stellarAsset(), stellarAsset(), take(16)) // CreatePassiveSellOffer
        case 7: // AllowTrust
            _ = try stellarAccount()
            _ = try take(choice("asset type", among: 1...2) == 1 ? 8 : 16)
        case 9: break // Inflation
        case 10: _ = try (opaque(atMost: 64), optional { try $0.opaque(atMost: 64) }) // ManageData
        case 11: _ = try take(8) // BumpSequence
        case 14: // CreateClaimableBalance
            _ = try money()
            _ = try array(atMost: 10) {
                try ($0.choice("claimant type", among: 0...0), $0.stellarAccount(), $0.skipPredicate())
            }
        case 15, 20: try skipBalanceID() // ClaimClaimableBalance and ClawbackClaimableBalance
        case 18: // RevokeSponsorship
            if try choice("sponsorship type", among: 0...1) == 0 {
                try skipLedgerKey(kind: choice("ledger entry type", among: 0...5))
            } else {
                _ = try (stellarAccount(), signerKey())
            }
        case 19: _ = try (stellarAsset(), muxedAccount(), take(8)) // Clawback
        case 21: _ = try (stellarAccount(), stellarAsset(), take(8)) // SetTrustLineFlags
        case 22: _ = try take(64) // LiquidityPoolDeposit
        case 23: _ = try take(56) // LiquidityPoolWithdraw
        case StellarOperation.typesOfContracts:
            throw RequestError.malformed(
                "combines a smart contract operation with other operations, which isn't allowed")
        default: throw RequestError.unknown("operation type", type)
        }
    }

    mutating func skipBalanceID() throws { _ = try (choice("balance type", among: 0...0), take(32)) }

    /// Always, and, or, not, and two kinds of time. The network permits four levels.
    private mutating func skipPredicate(depth: Int = 1) throws {
        guard depth <= 8 else { throw RequestError.malformed("has predicates nested more than 8 levels deep") }
        switch try choice("predicate type", among: 0...5) {
        case 0: break
        case 1, 2: _ = try array(atMost: 2) { try $0.skipPredicate(depth: depth + 1) }
        case 3: _ = try optional { try $0.skipPredicate(depth: depth + 1) }
        default: _ = try take(8)
        }
    }

    /// An account, a trust line, an offer, data, a claimable balance, or a pool.
    mutating func skipLedgerKey(kind: UInt32) throws {
        if kind <= 3 { _ = try stellarAccount() }
        switch kind {
        case 1: if try passesPoolMark() { _ = try take(32) } else { _ = try stellarAsset() }
        case 2: _ = try take(8)
        case 3: _ = try opaque(atMost: 64)
        case 4: try skipBalanceID()
        case 5: _ = try take(32)
        default: break
        }
    }
}
