// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
package import Contract
import Protocol
package import Quorum
import Rules

/// Verifies freezes and resumptions, and records them. ``FreezeLog`` has the decisions.
extension Enclave {
    /// Accepts a member's order, and what other runs have signed. A locked server does this too.
    ///
    /// - Parameter version: the highest version of the rules that this enclave knows to exist.
    package func freeze(_ body: JSONBody, by members: CheckedManifest, knowing version: Int64) throws {
        let runs = try body.texts(BudgetCalls.runs).map { try RunStatus($0, by: members.quorumKey) }
        guard let order = try body[FreezeCalls.order].map(SignedText.init) else {
            guard !runs.isEmpty else { throw RequestError(.missingField, "order", "is required if \"runs\" is empty") }
            return try changeFreezes(cause: "as another run was") { log in log.learn(from: runs) }
        }
        let text = try TextPurpose.freeze.text(of: order, byMemberOf: members)
        try changeFreezes(cause: "by \(order.member ?? "")") { log in
            if let freeze = Freeze(order: order) {
                try log.acceptOrRefuse(freeze)
            } else {
                log.merge(try ReleasedFreezeOrder(text: text).log(knowing: runs.map(\.rulesVersion) + [version]))
            }
            log.learn(from: runs)
        }
    }

    /// Accepts the order of an approver whom the held rules entitle.
    func freeze(byApprover body: JSONBody) throws {
        let (roster, held) = try roster()
        guard let rules = held else {
            throw RequestError(.rulesRequired, message: "The enclave has no rules loaded, so it won't sign anything.")
        }
        let signature = try ApproverSignature(body)
        let freeze = try Freeze(body, author: signature.name)
        try roster.requireFreezer(signature, of: freeze.approverMessage(quorumKey: rules.quorumKey))
        try changeFreezes(cause: "by the approver \(signature.name)") { log in try log.acceptOrRefuse(freeze) }
    }

    /// Ends the freezes that enough members name. The same resumptions again change nothing.
    func unfreeze(_ body: JSONBody) throws {
        let signed = try body.texts(FreezeCalls.resumptions)
        try changeHoldings { holdings in
            let resumptions = try holdings.verified(signed)
            guard resume(&holdings, by: resumptions).isEmpty, !holdings.freezes.open.isEmpty else { return }
            if let ahead = resumptions.first(where: { !holdings.heldMark.isAtLeast($0.rules) }) {
                throw RequestError(
                    .olderRules,
                    message: "One of the unfreeze approvals is for version \(ahead.rules.version) of the rules, which "
                        + "the enclave doesn't have.", hint: "load those rules first, with renclave rules load FILE")
            }
            throw RequestError(
                .notEnoughApprovals, "resumptions",
                "doesn't contain enough member approvals to lift any active freeze under the loaded rules",
                hint: "ask each member to run renclave unfreeze")
        }
    }

    /// - Parameter resumptions: verified.
    /// - Returns: the freezes that have ended.
    @discardableResult
    func resume(_ holdings: inout Holdings, by resumptions: [Resumption]) -> [Freeze] {
        guard let threshold = holdings.members?.checked.manifestSet.threshold else { return [] }
        let before = holdings.freezes
        var log = before
        let ended = log.resume(by: resumptions, threshold: threshold, holding: holdings.heldMark, at: wallMilliseconds)
        holdings.learn(log)
        let names = Set(resumptions.map(\.member)).sorted().joined(separator: ", ")
        noteChanges(from: before, to: holdings.freezes, cause: "with resumptions by \(names)")
        return ended
    }

    /// Changes the log and stores it. A locked server has only its stored log.
    ///
    /// - Parameter cause: for the audit log.
    private func changeFreezes(cause: String, _ work: (inout FreezeLog) throws -> Void) throws {
        try changeHoldings { holdings in
            guard holdings.key != nil else {
                guard let store else { throw EnclaveError(.internalFailure) }
                var log = store.freezes
                try work(&log)
                return store.learn(log)
            }
            let before = holdings.freezes
            var log = before
            try work(&log)
            holdings.learn(log)
            noteChanges(from: before, to: holdings.freezes, cause: cause)
        }
    }

    /// Makes an entry in the audit log for each freeze that has begun or ended.
    func noteChanges(from before: FreezeLog, to after: FreezeLog, cause: String) {
        for freeze in after.open where !before.open.contains(freeze) {
            note("was frozen \(freeze.words)", kind: .freeze)
        }
        if let voided = after.openVoidedVersion, voided != before.openVoidedVersion {
            note("was frozen \(cause): version \(voided) of the rules is void", kind: .freeze)
        }
        for freeze in before.open where !after.open.contains(freeze) {
            note("ended the freeze \(freeze.words), \(cause)", kind: .freeze)
        }
    }
}

extension Holdings {
    fileprivate var heldMark: RulesMark { rules?.rules.mark ?? .noRules }

    /// Reads resumptions, each of which a present member must have signed.
    func verified(_ resumptions: [SignedText]) throws -> [Resumption] {
        guard let members = members?.checked else { throw EnclaveError(.internalFailure) }
        return try resumptions.map { try Resumption($0, byMemberOf: members) }
    }
}

extension FreezeLog {
    fileprivate mutating func acceptOrRefuse(_ freeze: Freeze) throws(RequestError) {
        guard !accept(freeze) else { return }
        throw RequestError(
            .frozen,
            message:
                "The enclave is already frozen. This person has \(Self.mostOpen) active freezes, which is the maximum.",
            hint: "nothing will be signed until the members run renclave unfreeze")
    }
}

extension ReleasedFreezeOrder {
    /// A member can void only a version that exists, or a draft within reach. So no member can block all future rules.
    fileprivate func log(knowing versions: [Int64]) throws(RequestError) -> FreezeLog {
        guard versions.contains(where: { $0 >= version }) else {
            throw RequestError(
                .outOfRange, "order", "refers to a version of the rules that no enclave is known to have")
        }
        return FreezeLog(voidedVersion: voidedVersion)
    }
}

extension Roster {
    fileprivate func requireFreezer(_ signature: ApproverSignature, of message: [UInt8]) throws {
        guard freezers.people.contains(where: { $0.isNamed(signature.name) }) else {
            throw RequestError(
                .unknownMember, "name", "is not an approver with \"may_freeze\" in these rules",
                hint: "ask a member to run renclave freeze")
        }
        if let objection = try freezers.objection(to: signature, of: message) { throw objection }
    }
}
