// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import GatewayAccess
import Logging
import TextFormats

// Asks again for the payments of `POST payments` that wait, also after a restart.

extension Payments {
    /// What the signer keeps of a payment that waits.
    private struct Wait {
        var asking = Asking(client: nil, resumes: true)
        var pauses = ApprovalWait(limit: Payments.longestWait)
        var next = ContinuousClock.now
    }

    /// As long as approvals last. Later, no one expects the payment.
    private static let longestWait = Duration.seconds(3 * 24 * 3600)
    private static let glance = Duration.milliseconds(250)
    /// Each asking counts against the caller's rate, which other payments need too.
    private static let pauseAfterRefusal = Duration.milliseconds(500)
    /// Another signer may leave payments behind when it stops.
    private static let pauseWhileIdle = Duration.seconds(5)

    /// Runs until its task is cancelled.
    func resumeWaiting() async {
        var waits: [Int64: Wait] = [:]
        var nextLook = ContinuousClock.now
        while !Task.isCancelled {
            if options.carriesOn, activity.takeWaiting() || !waits.isEmpty || nextLook <= .now {
                // The watch logs why journal or node fail.
                try? await resumeAll(&waits)
                nextLook = .now + Self.pauseWhileIdle
            }
            try? await Task.sleep(for: Self.glance)
        }
    }

    private func resumeAll(_ waits: inout [Int64: Wait]) async throws {
        try await endOldWaits()
        var stillWaiting: [Int64: Wait] = [:]
        for (sender, account) in try await ownSenders(with: { try !$0.waitingPayments(of: $1).isEmpty }) {
            for number in try await journal.read({ try $0.waitingPayments(of: sender) }) {
                var wait = waits[number] ?? Wait()
                if wait.next <= .now { try await resume(number, from: account, &wait) }
                stillWaiting[number] = wait
            }
        }
        waits = stillWaiting
    }

    private func resume(_ number: Int64, from account: Accounts.Account, _ wait: inout Wait) async throws {
        let payment: Payment = try await journal.read { try $0.numbered(number) }
        guard payment.goesOn(with: account.caller), let order = try PaymentOrder(resuming: payment, from: account)
        else { return }
        do {
            _ = try await attempt(order, &wait.asking)
        } catch {
            wait.next = wait.pauses.nextAsking() ?? .now + Self.pauseWhileIdle
            if !SignerError(error).isOf(.noncePending) { try await Task.sleep(for: Self.pauseAfterRefusal) }
        }
    }

    private func endOldWaits() async throws {
        let latest = Moment.now.adding(.zero - Self.longestWait)
        for (sender, account) in try await ownSenders(with: {
            try !$0.payments(of: $1, in: .waiting, since: latest).isEmpty
        }) {
            let ended = try await account.turns.take {
                try await journal.write { records in
                    try records.payments(of: sender, in: .waiting, since: latest).map { payment in
                        try records.change(payment) {
                            $0.enter(.rejected, "It has waited three days. Ask again to pay it.")
                        }
                    }
                }
            }
            for payment in ended { monitor.log(payment) }
        }
    }
}
