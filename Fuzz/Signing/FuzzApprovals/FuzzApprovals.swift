// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Decimals
import FuzzKit
import GatewayAPI
import InboxLists
import Protocol
import Rules

/// The passkey of the first inputs, whose secret key was thrown away.
private let entry = """
    {"origin": "https://console.example", "id": "AA",
     "public_key": "0203ff79bbab2d21cafbabc95a0be7bb10d65c0649920f9a2502f3b8cfe71a935c"}
    """
private let passkey = try? Passkey(JSONNode(parsing: Array(entry.utf8)))

/// Reads the bytes as the data of WebAuthn, as the text of an approval, as an entry of the inbox, and as a proposal. No
/// assertion is accepted for a message that the passkey has not signed, and each of the others has one meaning.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    guard let passkey else { preconditionFailure("the passkey cannot be read") }
    // The lengths of the signature and of the authenticator's data come first. The rest is the client's data.
    let (lengths, rest) = (bytes.prefix(2).map(Int.init) + [0, 0], bytes.dropFirst(2))
    let assertion = ApproverSignature.Assertion(
        authenticatorData: Array(rest.dropFirst(lengths[0]).prefix(lengths[1])),
        clientData: Array(rest.dropFirst(lengths[0] + lengths[1])))
    func isAccepted(_ message: String) -> Bool {
        do {
            let signature = Array(rest.prefix(lengths[0]))
            return try passkey.objection(to: assertion, signature: signature, of: Array(message.utf8)) == nil
        } catch {
            preconditionFailure("input was taken for a failure of the machine")
        }
    }
    precondition(!isAccepted("signed") || assertion.clientData.count == 143 && assertion.authenticatorData.count == 37)
    precondition(!isAccepted("not signed"))
    _ = try? Passkey(JSONNode(parsing: bytes))
    if let text = try? ApprovalText(bytes) {
        precondition(text.bytes == bytes)
        precondition(text.payer?.address.contains(" ") != true)
        if let payment = PlainPayment(text) {
            precondition(PaymentHeadline(of: text)?.isPlain == true)
            precondition(payment.money.amount + payment.fee.amount >= payment.money.amount)
        }
    }
    if let stops = try? JSONBody(bytes, StopCall.call.request)[StopCall.stops].map({ try PaymentStop($0) }) {
        precondition(Array(stops.pages(ofBytes: 1024).joined()) == stops)
    }
    if var entry = try? InboxEntry(JSONBody(bytes, InboxEntry.fields)) {
        entry.isStale = entry.state == .stale
        precondition((try? InboxEntry(JSONBody(entry.json, InboxEntry.fields))) == entry)
    }
    if var proposal = try? RulesProposal(JSONBody(bytes, RulesProposal.fields)) {
        proposal.isOutdated = proposal.state == .outdated
        precondition((try? RulesProposal(JSONBody(proposal.json, RulesProposal.fields))) == proposal)
    }
    return 0
}
