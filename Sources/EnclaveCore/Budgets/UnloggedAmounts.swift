// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Rules

/// Which of an operation's counted amounts the audit log may lack.
///
/// After a crash, members can take what is spent from the log. So the log must have every amount on which a signature
/// relies. A repeat relies on an amount that an earlier call has counted, and the entry of that call may never arrive:
/// its batch can fail, or its run can end after a handover. The entry of the repeat then tells that amount too.
struct UnloggedAmounts: Sendable {
    /// Who makes the entry that tells an amount.
    private enum Writer: Equatable, Sendable {
        /// A call of this run, unless it fails.
        case call(UInt64)
        /// Its entry may never have reached a disk.
        case otherRun
    }

    /// A budget is absent once this run has made its entry. No later entry reaches the log without that one.
    private var writers: [Budget.Identity: Writer] = [:]

    init() {}

    init(ofOtherRun budgets: [Budget.Identity]) {
        for budget in budgets { writers[budget] = .otherRun }
    }

    /// Makes a call the writer of all that its claims add, and of all that they rely on and the log may lack.
    ///
    /// - Returns: what the entry for these claims must say.
    mutating func assign(_ claims: [Claim], to call: UInt64) -> [Charge] {
        var charges: [Charge] = []
        for claim in claims {
            let budget = claim.budget.identity
            let amount = mayLackEntry(for: budget, besides: call) ? claim.taken + claim.added : claim.added
            guard !amount.isZero else { continue }
            writers[budget] = .call(call)
            charges.append(Charge(amount, to: budget))
        }
        return charges
    }

    /// The entries of one call are made together, so a call can rely on its own.
    private func mayLackEntry(for budget: Budget.Identity, besides call: UInt64) -> Bool {
        guard let writer = writers[budget] else { return false }
        return writer != .call(call)
    }

    mutating func noteEntry(of call: UInt64) {
        writers = writers.filter { $0.value != .call(call) }
    }
}
