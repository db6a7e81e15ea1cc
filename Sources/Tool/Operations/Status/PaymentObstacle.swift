// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAPI
package import GatewayAccess
import Intent
package import Members
import Protocol
import QuotedText
import Rules
package import Session

/// Why a payment that the rules permit would not be signed now, or not within its limits.
package enum PaymentObstacle: Sendable {
    /// The gateway's own checks say why.
    case gateway
    case locked
    /// With the server's own words.
    case server(String)
    case frozen
    /// The gateway can't write one.
    case auditLog
    case noRules
    case expiredRules
    /// With the servers that don't respond, one of which may still have it.
    case noGrant(keeper: GrantOnServer?, silent: [Machine])
    case rivalGrants(CommandFailure)
    /// Every rule that pays has one of these budgets.
    case spent(budgets: [RunStatus.Budget])

    /// The first obstacle; nil if there is none. It does no I/O.
    init?(in status: GatewayStatus) {
        let runs = status.runs
        do {
            try (runs + status.otherRuns).requireOneGrant()
        } catch {
            self = .rivalGrants(error)
            return
        }
        guard let obstacle = Self.ofEnclave(in: status) else {
            guard runs.contains(where: { !$0.status.budgets.isEmpty }) else { return nil }
            guard let holder = runs.holder?.status, holder.custody == .held else {
                self = .noGrant(keeper: status.grantKeeper, silent: status.silentMachines)
                return
            }
            guard let rules = status.rules, case let spent = holder.spentBudgets, rules.paysNothing(without: spent)
            else {
                return nil
            }
            self = .spent(budgets: spent)
            return
        }
        self = obstacle
    }

    private static func ofEnclave(in status: GatewayStatus) -> PaymentObstacle? {
        guard let enclave = status.enclave else { return .gateway }
        if enclave.freeze != nil { return .frozen }
        if enclave.key == nil, enclave.state != Phase.applicationReady.rawValue { return .locked }
        if status.health.isAuditUnavailable { return .auditLog }
        if enclave.hasExpiredRules { return .expiredRules }
        if enclave.lacksRules { return .noRules }
        if let cause = enclave.machine?.obstacle { return .server(cause.message) }
        // Without any status, nothing shows that a peer has the grant.
        if enclave.hasRunToTell, status.runs.isEmpty, !enclave.holdsGrant { return .noGrant(keeper: nil, silent: []) }
        return status.isReady ? nil : .gateway
    }

    /// For scripts.
    var name: String {
        switch self {
        case .gateway: "gateway"
        case .locked: "locked"
        case .server: "server"
        case .frozen: "frozen"
        case .auditLog: "audit_log"
        case .noRules: "no_rules"
        case .expiredRules: "expired_rules"
        case .noGrant: "no_grant"
        case .rivalGrants: "several_grants"
        case .spent: "budgets_spent"
        }
    }

    /// What stops payments.
    package var sentence: String {
        switch self {
        case .gateway: "The gateway can't serve payments."
        case .locked: "The enclave has no quorum key."
        case .server(let cause): cause.visible(within: 400)
        case .frozen: "Signing is frozen."
        case .auditLog: "The gateway can't write the audit log, so nothing can be signed."
        case .noRules: "The enclave has no rules."
        case .expiredRules: "The rules have expired."
        case .noGrant: "No running enclave may spend the budgets."
        case .rivalGrants(let failure): failure.sentence
        case .spent(let budgets):
            "Nothing is left of \(budgets.map(\.name.quoted).joined(separator: ", ")), so even approved payments wait."
        }
    }

    /// The step that comes before any other, if it isn't among the usual tasks.
    package var firstStep: String? {
        switch self {
        case .gateway, .locked, .server, .frozen, .noRules, .expiredRules: return nil
        case .auditLog: return "To find the cause, have the administrator run: sudo renclave doctor"
        case .noGrant(let keeper?, _): return "Bring the grant back: \(keeper.words)."
        case .noGrant(nil, let silent):
            guard !silent.isEmpty else { return nil }
            return
                "First start \(silent.names), which may have the grant. Replace the grant only after an hour without "
                + "that machine, or the budgets can be spent twice."
        case .rivalGrants(let failure): return failure.hint
        case .spent(let budgets):
            guard let first = budgets.first else { return nil }
            let symbol = first.limit.split(separator: " ").last.map(String.init) ?? ""
            return "Wait until a budget refills, or have members raise one: renclave rules budget AMOUNT "
                + "\(symbol.shellWord) --name \(first.name.shellWord) --propose"
        }
    }
}

extension RunStatus {
    var spentBudgets: [Budget] { budgets.filter { $0.left?.hasPrefix("0 ") == true } }
}

extension SigningRules {
    fileprivate func paysNothing(without spent: [RunStatus.Budget]) -> Bool {
        let paying = rules.filter { !$0.kind.allowed.contains(.export) && $0.receivers.payees != [] }
        let names = Set(spent.map(\.name))
        return !paying.isEmpty && paying.allSatisfy { $0.budgets.contains { names.contains($0.name) } }
    }
}
