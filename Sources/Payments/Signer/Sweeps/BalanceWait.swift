// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Timing

/// A wait that the balances have decided. Reading them takes several calls to the node, so it backs off.
struct BalanceWait {
    /// It ends early if these change.
    let steps: [SweepPlan.Recorded?]
    let length: Duration
    let start: Instant
}
