// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Chains
import Contract
import FuzzKit
import GatewayAPI
import Intent
import RuleAnalysis
import SignedOperations

@testable import Rules

/// Rules, operations, entries and the signatures of calls are read or refused. A rule covers itself, an operation is
/// read again from what members get, and its screen has no control characters.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    if let rules = try? SigningRules(bytes) {
        precondition(!rules.words.isEmpty && rules.rules.allSatisfy { $0.covers($0) })
        for caller in rules.callers { _ = rules.exposures(of: caller.name) }
    }
    if let operation = try? WalletOperation(JSONNode(parsing: bytes)) {
        let key = [UInt8](repeating: 1, count: 32)
        let again = try? WalletOperation(JSONNode(parsing: operation.json(quorumKey: key)))
        precondition(again?.hash(quorumKey: key) == operation.hash(quorumKey: key))
        precondition(Screen.rows(of: operation.use).allSatisfy { ($0.label + $0.text).utf8.allSatisfy { $0 >= 0x20 } })
    }
    if let terms = try? GrantTerms(text: bytes) { precondition((try? GrantTerms(text: terms.text)) == terms) }
    if let order = try? ReleasedFreezeOrder(text: bytes) { precondition(order.voidedVersion >= order.version) }
    if let status = try? RunStatus(text: bytes) { precondition((try? RunStatus(text: status.text)) == status) }
    if let log = try? FreezeLog(text: bytes) {
        precondition((try? FreezeLog(text: log.text)) == log)
        // No text names an empty hash, so none ends a freeze of these members.
        let held = FreezeLog(open: Array(log.ended.keys)).under([[]])
        precondition(Set(held.merging(log).open).isSuperset(of: held.open))
    }
    let byMember = SignedText(bytes, signature: [], member: "alice")
    if let freeze = Freeze(order: byMember) { precondition(FreezeLog().adding(unverified: byMember).open == [freeze]) }
    if let resumption = try? Resumption(byMember) {
        precondition((try? Resumption(SignedText(resumption.text, signature: [], member: "alice"))) == resumption)
    }
    if let signIn = try? SignIn(json: bytes) { precondition(signIn.tokenHash.count == 32) }
    if let signed = try? SignedText(json: bytes) { precondition((try? SignedText(json: signed.json)) == signed) }
    if let entry = AuditEntry(line: bytes) { precondition(!entry.words.isEmpty) }
    if let entry = LoggedEntry(line: bytes) { signTwice(entry) }
    if let head = EntryHead(bytes[...]) { precondition(head.time >= 0) }
    if let claim = CallSignature(String(decoding: bytes, as: UTF8.self)) { precondition(claim.signature.count == 64) }
    return 0
}

/// The gateway reads lines that nothing has verified. Whatever one contains, its repeat adds no payment.
private func signTwice(_ entry: LoggedEntry) {
    var (reader, book) = (SignatureReader(), PaymentBook())
    precondition(entry.nonce ?? 0 < 1 << 61)
    for stop in entry.stopsJSON.compactMap({ PaymentStop(logged: $0) }) {
        precondition(PaymentStop(logged: stop.json) == stop)
    }
    guard let signature = reader.add(entry) else { return }
    for _ in 1...2 { book.add(signature, isWanted: true) }
    precondition(book.payments.allSatisfy { $0.signatures.count == 2 && $0.doubts.isEmpty })
}
