// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
import Networks
import Primitives
import TextFormats
import Wallets

/// A transaction of one account, which one key signs.
protocol AccountTransaction: Sendable {
    /// nil if it names no account.
    var owner: Address? { get }
    /// Whether the network may take the signature of another key than the owner's own. Rules then judge the owner.
    var takesOtherKeys: Bool { get }
    /// The public key that it names, if any.
    var publicKey: [UInt8]? { get }
    var chainID: ChainID? { get }
    var fee: Fee { get }
    var effects: Effects { get }
    /// What only places it.
    var order: [Detail] { get }
    /// Its bytes, which approvals cover.
    var payload: [UInt8] { get }
    /// As ``Signable/fixedBytes``.
    var fixedBytes: [UInt8]? { get }

    /// A key's address, as the transaction's chain writes it.
    func address(of key: ExtendedKey, on network: Network) throws -> Address

    /// Whether it carries a signature of that account's key. Only Stellar's may carry any.
    func isSigned(by account: Address) -> Bool

    /// The signature, in the form of the chain.
    func signature(by key: ExtendedKey) throws -> [UInt8]

    /// The answer for a signature.
    func texts(signature: [UInt8], publicKey: [UInt8]) -> SignedTexts

    /// The public key in an answer, if ``texts(signature:publicKey:)`` uses it.
    func publicKey(in answer: SignedTexts) -> [UInt8]
}

extension AccountTransaction {
    var takesOtherKeys: Bool { false }

    func address(of key: ExtendedKey, on network: Network) throws -> Address { try network.address(of: key) }

    func isSigned(by account: Address) -> Bool { false }

    func publicKey(in answer: SignedTexts) -> [UInt8] { [] }
}

/// What the parts of a transaction do.
struct Effects: Sendable {
    /// Limits the work, the screen and the entries in the audit log.
    private static let mostParts = 1024

    var actions: [Action] = []
    var details: [Detail] = []
    /// Whether a payment goes through the ledger's market.
    var trades = false

    static func requireFew(_ count: Int) throws {
        guard count > mostParts else { return }
        throw RequestError(.outOfRange, "transaction", "must have at most \(mostParts) parts")
    }

    mutating func pay(_ money: Money, to receiver: Address, place: String?, remark: Wording = "") throws {
        try Self.requireFew(actions.count + 1)
        actions.append(.pay(Transfer(money, to: Receiver(receiver), place: place, remark: remark)))
    }

    mutating func stake(_ money: Money, with receiver: Receiver, place: String?, remark: Wording) {
        actions.append(.stake(Transfer(money, to: receiver, place: place, remark: remark)))
    }

    mutating func unstake(_ money: Money?, from source: Address?, _ words: Wording) {
        actions.append(.unstake(Unstaking(money, from: source, words)))
    }

    /// - Parameter words: completes "It …".
    mutating func handOver(to target: Address?, _ words: Wording) {
        actions.append(.delegate(Delegation(to: target, instruction: nil, words)))
    }

    /// - Parameters:
    ///   - what: in our own words, never the caller's.
    ///   - handsOver: whether something in it is known to change who can sign. No rule can name who that will be.
    mutating func unread(_ what: String, _ bytes: [UInt8], handsOver: Bool = false) {
        if handsOver { handOver(to: nil, "can change who signs for the account, in a part that is UNREAD") }
        unread(Detail("Unknown data", data: bytes), why: "\(what) can do anything this key can do")
    }

    /// - Parameter why: a sentence for members, without a full stop.
    mutating func unread(_ detail: Detail, why: String) {
        actions.append(.unread(Unread(detail, reach: .everything, why: why)))
    }

    /// For settings that are unread on their own, and stay so beside a hand-over.
    mutating func unreadSettings(in place: String) {
        unread(
            Detail("Not read", "the other settings in \(place)"),
            why: "\(place) also changes other account settings, and some of those changes can't be undone")
    }

    var handsOver: Bool { actions.contains { if case .delegate = $0 { true } else { false } } }

    /// Adds a memo, unless it is empty.
    mutating func memo(_ bytes: [UInt8], in carrier: Memo.Carrier) {
        if !bytes.isEmpty { actions.append(.memo(Memo(bytes, in: carrier))) }
    }

    fileprivate var features: Set<Feature> {
        let needed = actions.compactMap { action -> Feature? in
            switch action {
            case .stake, .unstake: .staking
            case .trust: .trustLines
            case .pay, .allow, .change, .call, .deploy, .delegate, .memo, .unread: nil
            }
        }
        return Set(needed + (trades ? [.trades] : []))
    }
}

extension RequestError {
    /// A transaction of another account than that of the key.
    package static func foreignOwner(_ owner: Address, own: Address) -> RequestError {
        RequestError(
            .foreignKey, "transaction", "belongs to the account \(owner), but the address at this path is \(own)")
    }
}

extension Money {
    init(coins: UInt64) {
        self.init(Amount(coins), .coin)
    }
}

extension SigningRequest {
    /// Reads a transaction with a family's reader, or else a digest.
    func transactionOrDigest(_ read: (JSONNode) throws -> any AccountTransaction) throws -> any Signable {
        switch kind {
        case .transaction: try SignableAccountTransaction(read(content), on: network, path: path)
        case .digest: try SignableDigest(self)
        case .message, .typedData, .authorization: throw unsupported
        }
    }
}

private struct SignableAccountTransaction: Signable {
    /// That of Sui, with its key.
    private static let longestSignature = 97

    let intent: Intent
    private let transaction: any AccountTransaction
    private let path: DerivationPath

    init(_ transaction: any AccountTransaction, on network: Network, path: DerivationPath) throws {
        let effects = transaction.effects
        try Effects.requireFew(effects.actions.count)
        // An expiry is the caller's choice, and can leave members enough time. No budget takes one such transaction
        // for the replacement of another.
        intent = Intent(
            network: network, chainID: transaction.chainID, path: "\(path)", payer: transaction.owner,
            subject: .transaction(transaction.fee, .untilUsed, .none), actions: effects.actions,
            features: effects.features, order: transaction.order, details: effects.details)
        self.transaction = transaction
        self.path = path
    }

    var payload: [UInt8] { transaction.payload }
    var fixedBytes: [UInt8]? { transaction.fixedBytes }

    func key(in keys: Keychain) throws -> ExtendedKey {
        let key = try keys.key(at: path)
        if !transaction.takesOtherKeys, let owner = transaction.owner, case let own = try address(of: key), owner != own
        {
            throw transaction.isSigned(by: own) ? RequestError.alreadySigned() : .foreignOwner(owner, own: own)
        }
        if let named = transaction.publicKey, try named != key.publicKey() {
            throw RequestError(
                .foreignKey, "transaction", "contains a public key that doesn't match the key at this path")
        }
        return key
    }

    func address(of key: ExtendedKey) throws -> Address { try transaction.address(of: key, on: intent.network) }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> SignedTexts {
        let key = try key(in: keys)
        return transaction.texts(signature: try transaction.signature(by: key), publicKey: try key.publicKey())
    }

    func isAnswered(by answer: SignedTexts) -> Bool {
        let text = Array((answer.signature ?? "").utf8)
        guard let signature = Hex.decode(text.span) ?? Base64.decode(text.span),
            (1...Self.longestSignature).contains(signature.count)
        else { return false }
        return answer == transaction.texts(signature: signature, publicKey: transaction.publicKey(in: answer))
    }
}
