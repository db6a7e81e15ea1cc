// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Intent
package import Quorum
import QuotedText
package import Session
import TextFormats

/// A server's grant outlives its run, so runs alone cannot show that a grant is lost. Machines must show it too.
extension GrantSituation {
    /// A present or former machine that has a grant, which none of the runs shows; nil while a run holds one in force.
    package var keeper: GrantOnServer? { GrantOnServer(among: machines, beside: runs) }

    /// The machines that have the key, and whose runs have given no fresh status.
    var machinesWithUnseenRuns: [Machine] {
        let seen = failure == nil ? runs.map(\.status.run) : []
        return machines.filter { $0.status.run.map(seen.contains) == false }.map(\.machine)
    }

    /// The machines that prove that they have no grant beyond what the runs show.
    var clearedMachines: [Machine] { machines.map(\.machine).except(machinesWithUnseenRuns) }

    /// Whether a machine has got the key, or has restarted, since an earlier proof.
    func hasNewRuns(since earlier: GrantSituation) -> Bool {
        guard !machines.isEmpty else { return false }
        let known = earlier.runs.map(\.status.run)
        return runs.contains { !known.contains($0.status.run) }
    }
}

/// A server with a grant that no run shows.
package struct GrantOnServer: Sendable {
    /// Follows advice to kill an enclave so that its grant ends; without a full stop.
    package static let erasing =
        """
        Servers store their grant, so on a server, run these as root: systemctl kill renclave-enclave, then \
        renclave server forget
        """

    let proven: ProvenMachine

    /// nil while a run holds a grant in force, or if no machine has one beyond what the runs show.
    init?(among machines: [ProvenMachine], beside runs: [ProvenRun]) {
        let found = machines.first { machine in
            let isShown = runs.contains { $0.status.run == machine.status.run && $0.status.grant != nil }
            return machine.status.grant != .none && !isShown
        }
        guard let found, runs.holder?.status.custody != .held else { return nil }
        proven = found
    }

    /// Until when the machine continues with the grant once it has the key; nil unless it waits for the key.
    var resumableUntil: Int64? { proven.status.grant == .stored ? proven.status.stored?.freshUntil : nil }

    /// Where the grant is, and what brings it back; without a full stop.
    package var words: String {
        let machine = "the machine \(proven.machine.name.quoted)"
        guard let end = resumableUntil else {
            return "\(machine) may still have the grant. Run renclave status against that machine"
        }
        return "\(machine) has the grant stored. The grant and its spending totals are restored if that machine gets "
            + "the key before \(Moment(milliseconds: end).text), from a peer or through renclave unlock"
    }
}

extension GatewayClient {
    /// The present and former servers that respond, except those that serve another key.
    ///
    /// - Parameter manifests: all that the members have stood behind.
    func servers(
        of present: CheckedManifest, among manifests: [CheckedManifest], in session: any ToolSession
    ) async -> [ProvenMachine] {
        let all = manifests.allMachines
        guard !all.isEmpty,
            let roll = try? await machines(of: present, former: all.except(present.machines), in: session)
        else { return [] }
        return (roll.proven + roll.removed).filter { !$0.servesOtherKey(than: present) }
    }

    /// Asks the servers for the grant, if the runs have budgets and show none.
    ///
    /// - Parameter manifests: the user's own, the present one last.
    package func grantKeeper(
        beside runs: [ProvenRun], under manifests: [CheckedManifest], in session: any ToolSession
    ) async -> GrantOnServer? {
        let lacksGrant = runs.holder == nil && runs.contains { !$0.status.budgets.isEmpty }
        guard lacksGrant, let present = manifests.last else { return nil }
        return GrantOnServer(among: await servers(of: present, among: manifests, in: session), beside: runs)
    }
}

extension [CheckedManifest] {
    /// Every machine that one of them lists.
    var allMachines: [Machine] { reduce([]) { $0 + $1.machines.except($0) } }
}

extension [ProvenRun] {
    /// Refuses a fleet with more than one grant.
    package func requireOneGrant() throws(CommandFailure) {
        let holders = rivalHolders.sorted { $0.status.grant?.since ?? 0 < $1.status.grant?.since ?? 0 }
        guard !holders.isEmpty else { return }
        throw .failed(
            "\(holders.count) enclaves hold a grant, and each can spend the budgets in full: "
                + holders.map(\.words).joined(separator: "; ") + ".",
            hint: "Kill these enclaves instead of stopping them normally, which would hand over their grants. "
                + "\(GrantOnServer.erasing). Then have the members run renclave budget grant, or renclave unlock if "
                + "no enclave has the key.")
    }

    /// What each budget has left, for the everyday page. One for fees appears only once half of it is spent.
    package var limitRows: [Statement] {
        let budgets = (holder ?? first)?.status.budgets ?? []
        return budgets.filter { !$0.name.hasSuffix("fees") || Self.isHalfSpent($0) }.map(Self.limitRow)
    }

    private static func isHalfSpent(_ budget: RunStatus.Budget) -> Bool {
        func number(_ amount: String) -> Double? { Double(amount.prefix { $0 != " " }) }
        guard let text = budget.left else { return false }
        guard let left = number(text), let limit = number(budget.limit) else { return true }
        return left * 2 <= limit
    }

    /// The rows of ``budgetRows(keeper:)``, and one for each frozen run.
    package func budgetPage(keeper: GrantOnServer?) -> [Statement] {
        budgetRows(keeper: keeper)
            + filter(\.status.isFrozen).map { ("Frozen", "\($0.words): \($0.status.freezes.words)") }
    }

    private static func limitRow(of budget: RunStatus.Budget) -> Statement {
        let limit = "\(budget.limit.asMoney) per \(budget.window)"
        let left = budget.left.map { "\($0.asMoney) left of \(limit)" }
        return ("Budget", "\(budget.name.quoted): \(left ?? limit)")
    }

    /// What the budgets have left, and who holds their grant.
    ///
    /// - Parameter keeper: the server that has the grant, if no run shows it.
    package func budgetRows(keeper: GrantOnServer?) -> [Statement] {
        guard let status = (holder ?? first)?.status else { return [] }
        var rows: [Statement] = status.budgets.flatMap { budget -> [Statement] in
            let head = Self.limitRow(of: budget)
            guard let amount = budget.returning, let next = budget.returnsIn, let full = budget.fullIn else {
                return [head]
            }
            func time(_ wait: Int64) -> String {
                Moment(milliseconds: status.time.addingReportingOverflow(wait).partialValue).text
            }
            return [
                head,
                (
                    "",
                    "\(amount.asMoney) becomes available again at \(time(next))"
                        + (full == next ? "" : ", and the full limit by \(time(full))")
                ),
            ]
        }
        if let holder, let grant = status.grant {
            let end = Moment(milliseconds: grant.validUntil).text
            rows.append(("Grant", "held by \(holder.words), \(status.custody == .held ? "until" : "EXPIRED") \(end)"))
        } else if let keeper {
            rows.append(("Grant", "NOT IN USE: \(keeper.words)"))
        } else if !rows.isEmpty {
            rows.append(("Grant", "NONE, so rules with budgets can't sign. Members need to run: renclave budget grant"))
        }
        for rival in rivalHolders where rival.status.run != status.run {
            rows.append(("Grant", "ANOTHER grant is held by \(rival.words), so the limits ARE NOT ENFORCED"))
        }
        return rows
    }
}
