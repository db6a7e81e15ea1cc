// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import GatewayAccess
import Members
import Quorum
import Rules
import Session
import TextFormats

/// Gives a restarted enclave the grant for the budgets while members unlock it. The key is loaded in any case, so what
/// goes wrong here is a remark, not a failure.
struct GrantAtUnlock {
    let exchange: GrantExchange
    let session: CommandSession
    let own: OwnKeyOptions
    let lost: LostGrantOptions
    let accepted: AttestationOptions

    /// This member's approval; nil if the rules have no budgets, the grant exists, or the member does not confirm.
    ///
    /// - Parameters:
    ///   - setupKey: of an enclave that still waits for shares.
    ///   - attestedAt: the time of its document, if another member has sent that.
    func approval(by known: OwnKey?, setupKey: QuorumPublicKey?, attestedAt: Int64? = nil) async -> SignedText? {
        guard let rules = await rulesWithBudgets(isOnline: attestedAt == nil) else {
            if lost.logs.areGiven {
                session.output.remark(
                    "Note: The spending figures you provided weren't used, because there are no valid rules "
                        + "with budgets. Pass them again when you run renclave rules approve or renclave budget "
                        + "grant.")
            }
            return nil
        }
        var situation = await exchange.situation(with: [], waiting: setupKey?.fingerprint)
        situation.waitingAttestedAt = attestedAt
        guard situation.runs.holder?.status.custody != .held else {
            lost.logs.remarkIfUnused(to: session.output)
            return nil
        }
        if let keeper = situation.keeper {
            // Once the key is loaded, the delivery says so.
            if setupKey != nil { session.output.remark(exchange.briefWords(.stored(keeper))) }
            return nil
        }
        guard lost.machinesGone || session.input.isTerminal else {
            session.output.remark(
                """
                Note: This unlock doesn't approve a grant for the budgets. Add --machines-gone, or run: renclave \
                budget grant
                """)
            return nil
        }
        do {
            let set = exchange.manifest.manifestSet
            guard let member = try known ?? own.find(for: set, in: session), set.keys.contains(member.pair.publicKey)
            else { return nil }
            let dialogue = GrantDialogue(
                lost: lost, logs: lost.logs, accepted: accepted, exchange: exchange, session: session,
                situation: situation,
                budgets: rules.budgets)
            return try await dialogue.approve(as: member, rulesVersion: rules.version, until: rules.validUntil)
                .remarked(on: session.output)
        } catch {
            warn(of: error)
            return nil
        }
    }

    /// Approves and sends the grant, once the enclave has its key and its rules.
    ///
    /// - Parameter others: the approvals of members who do not reach the gateway.
    func complete(by member: OwnKey?, beside others: [SignedText]) async {
        await exchange.leave(others)
        let approvals = others + [await approval(by: member, setupKey: nil)].compactMap(\.self)
        guard await rulesWithBudgets() != nil else { return }
        do {
            session.output.remark(exchange.briefWords(try await exchange.deliver(approvals)))
        } catch {
            warn(of: error)
        }
    }

    private func rulesWithBudgets(isOnline: Bool = true) async -> SigningRules? {
        do {
            let restoring = RulesRestoring(address: exchange.address, session: session)
            let rules = try await restoring.newest(under: exchange.manifest, isOnline: isOnline)
            return rules.flatMap { !$0.budgets.isEmpty && $0.validUntil > session.clock().milliseconds ? $0 : nil }
        } catch {
            warn(of: error)
            return nil
        }
    }

    private func warn(of error: any Error) {
        session.output.remark("Warning: The budgets have no grant. \((error as? CommandFailure)?.sentence ?? "")")
        session.output.remark("To approve one, ask the members to run: renclave budget grant")
    }
}
