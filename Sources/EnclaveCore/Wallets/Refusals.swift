// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Primitives
import Protocol
import Quorum
import SecretMemory
import TextFormats

// How the errors of the enclave's modules cross the socket.

extension Reason {
    /// The reason that the client gets.
    init(of error: any Error) {
        switch error {
        case let error as RequestError: self = error.reason
        case is OverBudget: self = .overBudget
        case is NoGrant: self = .noGrant
        default: self = EnclaveError(any: error).code.reason
        }
    }
}

extension RefusalMessage {
    /// nil for an error that travels as a code.
    init?(_ error: any Error) {
        switch error {
        case let error as RequestError:
            self.init(
                reason: error.reason.rawValue, message: error.message, field: error.field, hint: error.hint, wanted: nil
            )
        case let error as OverBudget:
            self.init(
                reason: Reason.overBudget.rawValue,
                message: error.sentence, field: nil, hint: error.hint, wanted: nil)
            budget = error.budget
        case let error as NoGrant: self.init(missing: error)
        default: return nil
        }
    }

    init(missing: NoGrant) {
        self.init(
            reason: Reason.noGrant.rawValue,
            message: missing.endedAt.map {
                "The grant to spend the budgets expired at \(Moment(milliseconds: $0).text)."
            }
                ?? "The matching rule has budgets, but the enclave doesn't hold a grant to spend them.",
            field: nil, hint: "ask the members to run renclave budget grant", wanted: nil)
    }

    init(_ lack: ApprovalsNeeded) {
        var wanted = WantedOperation(
            json: lack.operation.json(quorumKey: lack.quorumKey, names: lack.names), threshold: UInt32(lack.needed),
            validUntil: lack.validUntil)
        wanted.request = lack.request
        wanted.because = lack.because
        self.init(
            reason: Reason.approvalRequired.rawValue,
            message: "Needs \(ApprovalText.words(forApprovals: lack.needed)) (\(lack.given) so far). This is required "
                + "by the rule \"\(lack.rule ?? "")\"."
                + (lack.request == nil ? " This request is too large for the inbox." : ""),
            field: nil,
            hint: "each member runs renclave approve-operation on this response; then resend the same request with "
                + "\"approvals\" and \"valid_until_ms\"",
            wanted: wanted)
    }
}

extension OverBudget {
    /// The same refusal, which also says why approvals wouldn't help.
    func naming(_ ceiling: OverBudget?) -> OverBudget {
        guard let ceiling, ceiling.budget.name != budget.name else { return self }
        var refusal = self
        refusal.ceiling = (ceiling.budget, ceiling.needed)
        return refusal
    }

    var sentence: String {
        guard let ceiling else { return Self.shortage(of: budget, needed: needed) }
        return "This is more than approvers can allow. \(Self.shortage(of: ceiling.budget, needed: ceiling.needed)) "
            + "The budget \"\(budget.name)\" has only \(budget.left.withThousands) left."
    }

    fileprivate var hint: String {
        if budget.wait != nil { return "retry after the delay in retry_after_ms" }
        guard let ceiling else {
            return "this exceeds the budget's entire limit; split the payment, or use a rule with approvals"
        }
        if ceiling.budget.wait == nil { return "pay less, or ask the members to raise the ceiling" }
        return "retry when the ceiling has enough left; to see when, run renclave budget show"
    }

    private static func shortage(of budget: ShortBudget, needed: String) -> String {
        "The budget \"\(budget.name)\" has \(budget.left.asMoney) left, but this request needs \(needed.asMoney)."
    }
}

/// What the gateway gets for a call.
enum CallReply<Product> {
    case done(Product)
    case inWords(RefusalMessage)
    case asCode(EnclaveError)
}

extension CallOutcome {
    /// A refusal travels in the enclave's words if it has any, otherwise as a code.
    var reply: CallReply<Product> {
        switch end {
        case .done(let product): return .done(product)
        case .needsApprovals(let needed): return .inWords(RefusalMessage(needed))
        case .refused(let error):
            if let message = RefusalMessage(error) { return .inWords(message) }
            var failure = EnclaveError(any: error)
            failure.entered = record.summary
            return .asCode(failure)
        }
    }
}

extension ApprovalsNeeded {
    /// The message for a derived phrase that no rule decides on; otherwise nil.
    var ofManifestSet: WantedApprovals? {
        guard rule == nil, let origin = operation.use.origin, let strength = SeedStrength(rawValue: origin.strength),
            case .export(let recipient, _) = operation.use.act
        else { return nil }
        return WantedApprovals(
            export: .init(
                quorumKeyFingerprint: quorumKey, seedType: origin.type, seedData: origin.data, strength: strength,
                recipient: recipient),
            threshold: UInt32(needed), validUntil: validUntil)
    }
}

extension WalletResult {
    /// The result of some work, or its refusal.
    init(_ work: () throws -> WalletResult) throws(EnclaveError) {
        do {
            self = try work()
        } catch {
            guard let refusal = RefusalMessage(error) else { throw EnclaveError(any: error) }
            self.init(refusal, nil)
        }
    }
}

extension EnclaveError {
    /// The code for an error of any of the enclave's modules.
    init(any error: any Error) {
        switch error {
        case let error as EnclaveError: self = error
        case is RequestError: self.init(.badBody)
        case let error as SecretMemoryError: self.init(lower: error)
        case let error as PrimitiveError: self.init(lower: error)
        case let error as QuorumError: self.init(lower: error)
        default: self.init(.internalFailure)
        }
    }
}
