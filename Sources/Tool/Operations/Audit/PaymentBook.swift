// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import Intent
import Primitives
import Protocol
import TextFormats

/// Joins the signatures of an audit log to payments.
///
/// Signatures are one payment only if they move the same from the same wallet, and either have the same id of the same
/// caller or use up the same nonce. So a reused id hides no receiver and no amount. If it is signed for several
/// nonces, the payment counts them.
package struct PaymentBook: Sendable {
    /// What the book keeps of one signature.
    package struct Signature: Sendable {
        /// Milliseconds since 1970, UTC.
        package let time: Int64
        /// The name of its entry.
        package let entry: String
        package let caller: String?
        package let note: String?
        package let transaction: String?
        package let approvers: [String]
        /// The name that its wallet had in the rules.
        package let walletName: String?
        package let isOfImportedKey: Bool
        /// Whether the reader has asked for its caller and its wallet.
        package let isWanted: Bool
    }

    /// One payment, with its repeats and replacements.
    package struct Payment: Sendable {
        /// Its `payment_id`.
        package fileprivate(set) var identifier: String?
        package let wallet: [UInt8]?
        /// Without the fee and change. Empty in the entries of earlier releases.
        package let movements: [Movement]
        /// In the order of the log.
        package fileprivate(set) var signatures: [Signature] = []
        /// The first signature for each nonce. The chain can execute each of these, so the payment can be made as
        /// often. Where the log knows no nonce, each transaction counts.
        package fileprivate(set) var independent: [Signature] = []
        /// Those that were signed for one of its nonces.
        package fileprivate(set) var cancellations: [Signature] = []
        /// The entry of another payment that was signed for one of its nonces.
        package fileprivate(set) var rival: String?
        /// Whether its caller has given the same id to a payment that moves something else.
        package fileprivate(set) var sharesIdentifier = false
        fileprivate var nonces: Set<Name> = []
    }

    /// A short name for some texts, because a log can have millions of them.
    fileprivate struct Name: Hashable, Sendable {
        private let digest: [UInt8]

        init(_ texts: [String?]) {
            var bytes: [UInt8] = []
            for text in texts {
                bytes += Array("\(text?.utf8.count ?? -1):\(text ?? "")".utf8)
            }
            digest = SHA256.digest(bytes)
        }
    }

    /// A name, among the payments that move the same.
    private struct Key: Hashable, Sendable {
        let name: Name
        let content: Name
    }

    private var all: [Payment] = []
    /// The places in `all`. By nonce and by transaction, it is the first payment that had it.
    private var byIdentifier: [Key: Int] = [:]
    private var byNonce: [Key: Int] = [:]
    private var firstWithIdentifier: [Name: Int] = [:]
    private var firstWithNonce: [Name: Int] = [:]
    /// Earlier releases tell no nonce, and a transaction of theirs can be signed again.
    private var nonceOfTransaction: [Key: Name] = [:]
    private var cancellations: [Name: [Signature]] = [:]
    /// What the entries before a signature tell of it.
    private var earlierMovements: [Movement] = []
    private var earlierApprovers: [String] = []

    package init() {}

    /// All payments, in the order of their first signatures.
    package var payments: some Sequence<Payment> {
        let cancellations = cancellations
        return all.lazy.map { (payment: Payment) -> Payment in
            var payment = payment
            let signed: [Signature] = payment.nonces.flatMap { cancellations[$0] ?? [] }
            payment.cancellations = signed.sorted { ($0.time, $0.entry) < ($1.time, $1.entry) }
            return payment
        }
    }

    /// Takes the next entry of a log. It needs all, because any caller's signature can replace a payment.
    package mutating func add(_ entry: AuditEntry, isWanted: Bool) {
        let event = entry.event
        if event.kind == .actions { return earlierMovements += entry.movements }
        if event.kind == .approval { return earlierApprovers.append(Self.approver(in: event.text)) }
        defer {
            earlierMovements = []
            earlierApprovers = []
        }
        guard event.kind == .signature, !entry.isOfMessage else { return }
        let signature = Signature(
            time: event.time, entry: entry.receipt.name, caller: event.decision.caller, note: event.facts.note,
            transaction: event.facts.transaction, approvers: event.facts.approvedBy ?? earlierApprovers,
            walletName: event.facts.walletName, isOfImportedKey: event.facts.isImported, isWanted: isWanted)
        let movements = (earlierMovements + entry.movements).filter { !$0.isIncidental }
        if movements.count == 1, movements[0].paysNothingToItself {
            if let nonce = Self.nonce(of: event) { cancellations[nonce, default: []].append(signature) }
        } else if !movements.isEmpty || event.facts.intent == nil {
            add(signature, of: event, movements)
        }
    }

    private mutating func add(_ signature: Signature, of event: AuditEvent, _ movements: [Movement]) {
        let content = Self.content(of: event, movements)
        let transaction = Key(name: Self.transaction(of: event, entry: signature.entry), content: content)
        let stated = Self.nonce(of: event)
        let nonce = nonceOfTransaction[transaction] ?? stated ?? transaction.name
        nonceOfTransaction[transaction] = nonce
        let identifier = event.facts.paymentID.map { Name([signature.caller, $0]) }

        let known = knownPlace(identifier: identifier, nonce: nonce, content: content)
        let place = known ?? all.count
        if known == nil { all.append(Payment(wallet: event.facts.wallet, movements: movements)) }
        all[place].signatures.append(signature)
        if !all[place].nonces.contains(nonce) { all[place].independent.append(signature) }
        for name in [nonce, stated].compactMap(\.self) { note(nonce: name, content: content, at: place) }
        if let identifier {
            all[place].identifier = event.facts.paymentID
            note(identifier: identifier, content: content, at: place)
        }
    }

    /// The payment that a signature repeats or replaces; nil if it begins one.
    private func knownPlace(identifier: Name?, nonce: Name, content: Name) -> Int? {
        let withNonce = byNonce[Key(name: nonce, content: content)]
        guard let identifier else { return withNonce }
        if let place = byIdentifier[Key(name: identifier, content: content)] { return place }
        // Two ids are two payments, also if only one of them can be mined.
        guard let withNonce, all[withNonce].identifier == nil else { return nil }
        return withNonce
    }

    private mutating func note(nonce: Name, content: Name, at place: Int) {
        all[place].nonces.insert(nonce)
        let key = Key(name: nonce, content: content)
        if byNonce[key] == nil { byNonce[key] = place }
        let first = firstWithNonce[nonce] ?? place
        firstWithNonce[nonce] = first
        guard first != place else { return }
        let (earlier, later) = (all[first].signatures[0].entry, all[place].signatures[0].entry)
        all[place].rival = earlier
        all[first].rival = later
    }

    private mutating func note(identifier: Name, content: Name, at place: Int) {
        byIdentifier[Key(name: identifier, content: content)] = place
        let first = firstWithIdentifier[identifier] ?? place
        firstWithIdentifier[identifier] = first
        guard first != place else { return }
        all[first].sharesIdentifier = true
        all[place].sharesIdentifier = true
    }

    // MARK: What an entry tells

    /// Names and symbols are left out, because new rules can change them.
    private static func content(of event: AuditEvent, _ movements: [Movement]) -> Name {
        var facts: [String?] = [event.facts.wallet.map { Hex.encode($0) }]
        for movement in movements {
            facts += [movement.place, movement.payer, movement.action, movement.method, movement.receiver]
            facts += [movement.asset, movement.amount?.description]
        }
        return Name(facts)
    }

    /// On Bitcoin, the first input stands for the nonce.
    private static func nonce(of event: AuditEvent) -> Name? {
        event.facts.replacementKey.map { Name(["nonce", Hex.encode($0)]) }
    }

    /// Typed data, and a transaction that others must still sign, have no id.
    private static func transaction(of event: AuditEvent, entry: String) -> Name {
        if let identifier = event.facts.transaction { return Name(["transaction", identifier]) }
        if let operation = event.decision.operation { return Name(["operation", Hex.encode(operation)]) }
        return Name(["entry", entry])
    }

    /// Not every signature has `approved_by`, but each approval has an entry before it.
    package static func approver(in text: String) -> String {
        let ending = [" approved", " approved with a passkey"].first { text.hasSuffix($0) } ?? ""
        return String(text.dropLast(ending.count))
    }
}
