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
        case is ApprovalsNeeded: self = .approvalRequired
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
        // Earlier gateways know these two only as a code. Each gateway then finds the same fault in the body.
        case let error as RequestError where ![.invalidJSON, .duplicateKey].contains(error.reason):
            self.init(
                reason: error.reason.rawValue, message: error.message, field: error.field, hint: error.hint, wanted: nil
            )
        case let error as ApprovalsNeeded:
            var wanted = WantedOperation(
                json: error.operation.json(quorumKey: error.quorumKey, names: error.names),
                threshold: UInt32(error.needed), validUntil: error.validUntil)
            wanted.request = error.request
            self.init(
                reason: Reason.approvalRequired.rawValue,
                message:
                    "The rule \"\(error.rule ?? "")\" demands \(error.needed) approvals; the call has \(error.given)."
                    + (error.request == nil ? " It is too long for the inbox." : ""),
                field: nil,
                hint: "each member runs renclave approve-operation with this answer; then send the same request with "
                    + "\"approvals\" and \"valid_until_ms\"",
                wanted: wanted)
        case let error as OverBudget:
            self.init(
                reason: Reason.overBudget.rawValue,
                message:
                    "The budget \"\(error.budget.name)\" has \(error.budget.left) left, "
                    + "and this needs \(error.needed).",
                field: nil,
                hint: error.budget.wait == nil
                    ? "that is more than its whole limit; pay in parts, or use a rule with approvals"
                    : "ask again after retry_after_ms",
                wanted: nil)
            budget = error.budget
        case let error as NoGrant:
            self.init(
                reason: Reason.noGrant.rawValue,
                message: error.endedAt.map { "The grant for the budgets ended at \(Moment(milliseconds: $0).text)." }
                    ?? "The rule has budgets, and the enclave holds no grant for them.",
                field: nil, hint: "members run renclave budget grant", wanted: nil)
        default: return nil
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
