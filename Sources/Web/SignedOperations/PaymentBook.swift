// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Groups signatures into payments.
///
/// Signatures are one payment only if they move the same from the same wallet, and either have the same ID from the
/// same caller or use the same nonce. So a reused ID hides no recipient and no amount. If it is signed for several
/// nonces, the payment counts them. On Bitcoin, the first input stands for the nonce. Where the log has no nonce, each
/// transaction ID counts as one.
///
/// The console groups a month in the same way. `Tests/Fixtures/signed-operations.json` tests both.
package struct PaymentBook: Sendable {
    /// A nonce or an ID, among the payments that move the same.
    private struct Key: Hashable, Sendable {
        let name: Int
        let content: Int
    }

    /// Each nonce, ID and content gets a number, because a log can have millions of them.
    private var numbers: [Digest: Int] = [:]
    private var all: [SignedPayment] = []
    /// The index in `all` of the first payment that had a nonce or an ID: with the same content, and with any.
    private var firstWithKey: [Key: Int] = [:]
    private var firstWithName: [Int: Int] = [:]
    /// Earlier releases logged no nonce, and one of their transactions can be signed again.
    private var nonceOfTransaction: [TransactionKey: Int] = [:]
    private var cancellationsByNonce: [Int: [SignedPayment.Signature]] = [:]

    package init() {}

    /// All payments, in the order in which the logs first mention them.
    package var payments: some Sequence<SignedPayment> { all.lazy.map(completed) }

    private func completed(_ payment: SignedPayment) -> SignedPayment {
        var payment = payment
        if payment.signatures.count > 1 { payment.signatures.sort { $0.time < $1.time } }
        let nonces = payment.signatures.flatMap { [$0.nonce, $0.statedNonce] }.distinct
        payment.cancellations = nonces.flatMap { cancellationsByNonce[$0] ?? [] }
        payment.cancellations.sort { ($0.time, $0.entry) < ($1.time, $1.entry) }
        payment.rival = payment.rivalIndex.map { all[$0].signatures[0].entry }
        return payment
    }

    /// Takes the next signature. The book needs all of them, because any caller's signature can replace a payment.
    package mutating func add(_ operation: SignedOperation, isWanted: Bool) {
        switch operation.purpose {
        case .payment:
            let signature = signature(of: operation, isWanted: isWanted)
            add(signature, of: operation.entry, moving: operation.actions.filter { !$0.isIncidental })
        case .cancellation:
            let signature = signature(of: operation, isWanted: isWanted)
            cancellationsByNonce[signature.statedNonce, default: []].append(signature)
        case .other: break
        }
    }

    private mutating func add(_ signature: SignedPayment.Signature, of entry: LoggedEntry, moving movements: [Movement])
    {
        let content = number(for: Self.content(of: entry, movements))
        let identifier = entry.paymentID.map { Key(name: number(for: ["id", signature.caller, $0]), content: content) }
        let known = knownIndex(identifier: identifier, nonce: Key(name: signature.nonce, content: content))
        let index = known ?? all.count
        if known == nil { all.append(SignedPayment(walletID: entry.walletID, movements: movements)) }
        // A fleet's logs are read one after another, so an older signature can come later.
        let isOldest = all[index].signatures.first.map { signature.time < $0.time } ?? true
        all[index].signatures.insert(signature, at: isOldest ? 0 : all[index].signatures.count)

        for nonce in [signature.nonce, signature.statedNonce] {
            guard let other = claim(Key(name: nonce, content: content), for: index) else { continue }
            all[index].rivalIndex = other
            all[other].rivalIndex = index
        }
        guard let identifier else { return }
        all[index].identifier = entry.paymentID
        if let other = claim(identifier, for: index) {
            all[index].sharesIdentifier = true
            all[other].sharesIdentifier = true
        }
    }

    /// The payment that a signature repeats or replaces; nil if it begins one.
    private func knownIndex(identifier: Key?, nonce: Key) -> Int? {
        let withNonce = firstWithKey[nonce]
        guard let identifier else { return withNonce }
        if let index = firstWithKey[identifier] { return index }
        // Two IDs are two payments, even if only one of them can be mined.
        guard let withNonce, all[withNonce].identifier == nil else { return nil }
        return withNonce
    }

    /// Records that a payment has a nonce or an ID, and returns another payment that had it first.
    private mutating func claim(_ key: Key, for index: Int) -> Int? {
        _ = firstWithKey.keepFirst(index, for: key)
        let first = firstWithName.keepFirst(index, for: key.name)
        return first == index ? nil : first
    }

    private mutating func number(for texts: [String?]) -> Int { numbers.keepFirst(numbers.count, for: Digest(texts)) }

    // MARK: What an entry says

    private mutating func signature(of operation: SignedOperation, isWanted: Bool) -> SignedPayment.Signature {
        let entry = operation.entry
        let stated = number(for: Self.nonce(of: entry))
        let nonce = TransactionKey(of: entry).map { nonceOfTransaction.keepFirst(stated, for: $0) } ?? stated
        return SignedPayment.Signature(
            time: entry.time, entry: entry.name, caller: entry.caller, note: entry.note,
            transactionID: entry.transactionID, approvers: operation.approvers, walletName: entry.walletName,
            isImported: entry.isImported, isWanted: isWanted, statedNonce: stated, nonce: nonce)
    }

    /// The names of recipients, assets and methods are left out, because new rules can change them.
    private static func content(of entry: LoggedEntry, _ movements: [Movement]) -> [String?] {
        var facts = ["content", entry.walletID, entry.payer?.chain, entry.payer?.chainID, entry.payer?.address]
        for movement in movements {
            facts += [movement.actionName, movement.selector, movement.recipient, movement.asset, movement.units]
        }
        return facts
    }

    private static func nonce(of entry: LoggedEntry) -> [String?] {
        if let key = entry.replacementKey { return ["nonce", key] }
        if let identifier = entry.transactionID { return ["transaction", identifier] }
        if let operation = entry.operation { return ["operation", operation] }
        return ["entry", entry.name]
    }
}

extension Dictionary {
    /// Stores the value unless the key has one, and returns the key's value.
    fileprivate mutating func keepFirst(_ value: Value, for key: Key) -> Value {
        if let first = self[key] { return first }
        self[key] = value
        return value
    }
}
