// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAPI
import GatewayAccess
import Primitives
import Protocol
package import Quorum
import QuotedText
package import Session
package import TextFormats

/// What a gateway says after an approval or a rejection.
package struct InboxDecision: Sendable {
    package let entry: InboxEntry
    /// For a rejection in a fleet: how many peers the gateway has, and how many of them have stored it.
    package let peers: (all: Int, stored: Int)?
}

/// One person's approval or rejection of one text.
struct SignedDecision {
    private let request: [UInt8]
    private let reason: String?
    private let signature: ApproverSignature

    init(on entry: InboxEntry, by person: OwnKey, rejectingFor reason: String?) throws(CommandFailure) {
        let text = entry.text.bytes
        let message = reason.map { ApprovalText.rejection(of: text, reason: $0) } ?? ApprovalText.approval(of: text)
        request = entry.identifier
        self.reason = reason
        signature = ApproverSignature(name: person.alias, signature: try person.approval(of: message).signature)
    }

    func write(to object: inout JSONObject) {
        object.write(InboxCalls.request, request)
        object.write(InboxCalls.reason.optional, reason)
        signature.write(to: &object)
    }
}

extension GatewayClient {
    /// The entries of the inbox, unchecked.
    package func inbox() async throws(CommandFailure) -> [InboxEntry] {
        try await call(InboxCalls.list).read(InboxCalls.list, from: address) { body throws(RequestError) in
            try body[InboxCalls.entries].map(InboxEntry.init)
        }
    }

    /// Signs a person's decision on an entry, and sends it.
    ///
    /// - Parameter reason: why they reject it; nil if they approve.
    package func decide(
        _ entry: InboxEntry, as person: OwnKey, rejectingFor reason: String?
    ) async throws(CommandFailure) -> InboxDecision {
        var object = JSONObject()
        try SignedDecision(on: entry, by: person, rejectingFor: reason).write(to: &object)
        let decision = reason == nil ? InboxCalls.approve : InboxCalls.reject
        let answer = try await call(decision, object.finished())
        if let refusal = GatewayRefusal(answer), let cause = Self.cause(of: refusal, for: person.alias) {
            throw .failed(
                cause,
                hint: refusal.hint ?? "Check that --key and --as match an approver listed by: renclave rules show")
        }
        return try answer.read(decision, from: address) { body throws(RequestError) in
            let (all, stored) =
                reason == nil ? (nil, nil) : try (body[InboxCalls.peers], body[InboxCalls.storedByPeers])
            return InboxDecision(entry: try InboxEntry(body), peers: all.map { ($0, stored ?? 0) })
        }
    }

    /// The gateway speaks of fields, which this person has never seen.
    private static func cause(of refusal: GatewayRefusal, for name: String) -> String? {
        switch Reason(rawValue: refusal.reason) {
        case .unknownMember: "The rules don't allow \(name.quoted) to approve or reject this request."
        case .badApproval: "This is not the key that the rules list for \(name.quoted)."
        default: nil
        }
    }
}

extension [InboxEntry] {
    /// The one entry whose id begins with these digits, in lower case.
    package func entry(beginningWith digits: String) throws(CommandFailure) -> InboxEntry {
        let found = filter { $0.name.hasPrefix(digits) }
        guard let entry = found.first else {
            throw .failed(
                "Request \(digits) is not in the inbox. It may have expired, or its list may have changed.",
                hint: "To list all requests, run: renclave inbox --all")
        }
        guard found.count == 1 else { throw .severalIdentifiers(beginningWith: digits) }
        return entry
    }
}

extension CommandFailure {
    /// The digits fit more than one request or proposal.
    package static func severalIdentifiers(beginningWith digits: String) -> Self {
        .failed(
            "More than one ID begins with \(digits).",
            hint: "Enter more digits of the ID. To list the IDs, run: renclave inbox --all")
    }
}

extension InboxEntry {
    /// The id in hexadecimal digits.
    package var name: String { Hex.encode(identifier) }

    /// Whether the id is the hash of the text, and so stands for it.
    package var isNamedByItsText: Bool { SHA256.digest(text.bytes).starts(with: identifier) }

    /// Refuses an entry that a person should not sign. Its id, its quorum key and its end are all that can be checked
    /// here; the enclave checks the rest of the text.
    package func check(against manifest: CheckedManifest, at now: Moment) throws(CommandFailure) {
        guard isNamedByItsText else {
            throw .failed(
                "The request that the gateway returned doesn't match the ID \(name). Nothing was signed.",
                hint: "Do not trust this gateway. Tell the members.")
        }
        guard text.quorumKey == manifest.quorumKey.fingerprint else {
            throw .failed(
                "The request is for a different quorum key than the one in your quorum file. Nothing was signed.",
                hint: "Check --url and --quorum.")
        }
        try Moment(milliseconds: text.validUntil).requireSoundEndOfApprovals(at: now)
    }
}

extension ApprovalText {
    /// The fingerprint of the key that gets a phrase; nil for a signature. No caller chooses a label of the summary.
    package var recipientFingerprint: [UInt8]? {
        texts(.exportRecipient).first.map { Hex.decode($0) ?? [] }
    }
}
