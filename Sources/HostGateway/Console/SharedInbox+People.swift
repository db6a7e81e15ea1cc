// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

extension SharedInbox {
    /// The entries of a view as people see them.
    ///
    /// - Parameter isPatient: whether to wait some seconds for a long audit log.
    func shown(_ view: View, isPatient: Bool = false) async -> [InboxEntry] {
        await addingContext(to: addingWarnings(to: view), isPatient: isPatient)
    }

    /// Does the reading and sends the notices that no client waits for, until it's cancelled.
    func informPeople() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.recipients.run() }
            group.addTask {
                await self.notices?.sendSingles { await self.addingContext(to: [$0], isPatient: true).first ?? $0 }
            }
        }
    }

    private func addingContext(to entries: [InboxEntry], isPatient: Bool) async -> [InboxEntry] {
        let rules = own.rules
        let explained = entries.map { entry -> InboxEntry in
            guard entry.state == .waiting else { return entry }
            let requests = entry.callersPayment.map(own.entries(of:)) ?? own.entries(with: .key(entry.key))
            var entry = entry
            entry.approvalLoss = requests.approvalLoss(for: entry, rules: rules)
            return entry
        }
        return await recipients.addingHistory(to: explained, isPatient: isPatient)
    }
}

extension [InboxEntry] {
    /// Why people are asked about a payment again, if they have approved an earlier one of these requests for it.
    func approvalLoss(for entry: InboxEntry, rules: RulesInForce) -> InboxEntry.ApprovalLoss? {
        let earlier = filter { $0.precedes(entry) && $0.isUndecided && !$0.isWithdrawn && !$0.approvals.isEmpty }
        guard let last = earlier.last else { return nil }
        if last.text.flexible?.run != entry.text.flexible?.run { return .enclaveChanged }
        return rules.outdate(last) ? .rulesChanged : nil
    }
}
