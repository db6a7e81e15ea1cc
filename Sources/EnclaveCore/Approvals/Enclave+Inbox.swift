// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Contract
import Primitives
import Protocol
import Quorum
import Rules
import TextFormats

// What the gateway asks for its inbox and its console. It cannot read rules, or verify a signature.

extension Enclave {
    /// All who can approve now, and the rules that name them.
    func roster() throws -> (roster: Roster, rules: SigningRules?) {
        let holdings = try read { $0.holdings }
        guard let members = holdings.members?.checked.manifestSet else { throw EnclaveError(.internalFailure) }
        let rules = holdings.rules?.rules
        return (Roster(members, adding: rules?.approvers ?? []), rules)
    }

    /// Tells a person at once if their approval or rejection would not count. The text is the gateway's, so this
    /// permits nothing: each signature verifies its approvals again. A rejection gets an entry in the audit log.
    func verifyForInbox(_ json: [UInt8]) throws -> [UInt8] {
        let body = try JSONBody(json, InboxCalls.verification)
        let (bytes, signature) = (Array(try body[InboxCalls.text].utf8), try ApproverSignature(body))
        let text = try ApprovalText(bytes)
        let (roster, rules) = try roster()
        guard let rules else {
            throw RequestError(
                .rulesRequired, message: "The enclave has no rules loaded.", hint: "run renclave rules load")
        }
        if let reason = try body[InboxCalls.reason.optional] {
            // Any member can say no, as any member can freeze.
            let terms = rules.rules.first { $0.name == text.rule }?.approvalTerms
            let message = ApprovalText.rejection(of: bytes, reason: reason)
            if let objection = try roster.objectors(terms).objection(to: signature, of: message) { throw objection }
            // A gateway could otherwise enter old rejections again, or those of another quorum.
            if text.quorumKey == rules.quorumKey, wallMilliseconds < text.validUntil {
                noteRejection(of: text, by: signature.name, reason: reason, rules)
            }
            return []
        }
        guard let rule = rules.rules.first(where: { $0.name == text.rule }) else {
            throw RequestError(
                .requestClosed, message: "The rules have changed since this request was made.",
                hint: "the caller must send the request again")
        }
        let panel = roster.panel(rule.approvalTerms, isForMembers: text.isForMembers)
        if let objection = try panel.objection(to: signature, of: ApprovalText.approval(of: bytes)) { throw objection }
        guard signature.assertion == nil || panel.mostPasskeys > 0 else {
            throw RequestError(
                .badApproval, message: "Passkey approvals don't count for this operation.",
                hint: "approve with a key instead: renclave inbox approve")
        }
        return []
    }

    /// The person has signed the text and the reason. The text's caller and rule are named only if the rules have them.
    private func noteRejection(of text: ApprovalText, by name: String, reason: String, _ rules: SigningRules) {
        let digest = SHA256.digest(text.bytes)
        var decision = Decision()
        decision.caller = rules.callers.first { $0.name == text.caller }?.name
        decision.rule = rules.rules.first { $0.name == text.rule }?.name
        // The hash in a flexible text is that of many operations.
        if text.flexible == nil { decision.operation = text.hash }
        var facts = AuditFacts(wallet: nil, intent: nil, note: text.note)
        facts.paymentID = text.paymentID
        facts.requestKey = text.requestKey
        facts.rejectedBy = name
        facts.rejectionReason = reason
        facts.payer = text.payer?.json
        let words = "\(name) rejected the request \(Hex.encode(Array(digest.prefix(16))))"
        var event = AuditEvent(.rejection, at: wallMilliseconds, words, decision, facts: facts)
        event.repeatKey = SHA256.digest(digest + Array(name.utf8))
        audit.note(event)
    }

    /// Names the person whose passkey has signed in. That lets them read at the gateway, and permits nothing here.
    func identify(_ signIn: SignIn) throws -> [UInt8] {
        let people = try roster().roster.people
        guard let person = people.first(where: { $0.passkey?.identifier == signIn.passkey }),
            let passkey = person.passkey
        else { throw SignIn.unknownPasskey }
        if let objection = try passkey.objection(to: signIn.assertion, signature: signIn.signature, of: signIn.message)
        {
            throw RequestError(.badApproval, "signature", objection)
        }
        var object = JSONObject()
        object.write(SignIn.name, person.name)
        return object.finished()
    }

    /// The rules in words, and all who can approve.
    func description() throws -> [UInt8] {
        let (roster, rules) = try roster()
        var object = JSONObject(capacity: 4096)
        object.write(RulesDescription.keys.words, lines: (rules?.words ?? []).map(ApprovalText.Line.init))
        object.write(RulesDescription.keys.people, roster.people) { object, person in
            let keys = RulesDescription.Person.keys
            object.write(keys.name, person.name)
            if let member = person.member { object.write(keys.member, member) }
            object.write(keys.passkey, person.passkey?.identifier)
            object.write(keys.origin, person.passkey?.origin)
        }
        return object.finished()
    }
}
