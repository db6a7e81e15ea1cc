// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Timing

/// Keeps a steady stream of `sign` calls from starving the payments of their address. It does no I/O.
///
/// Each such call makes the engine read the audit log again. Once the engine has lost a few times in a row, the calls
/// wait, and longer after each further loss, so that even a slow reading ends in time.
struct EnginePriority: Sendable {
    private static let toleratedLosses = 2
    private static let longestPause = Duration.seconds(8)

    private var hasCallBegun = false
    private var lossCount = 0
    private var end: Instant?

    /// - Returns: how long the call must wait before it asks again; nil if it may go ahead.
    mutating func admitCall(at now: Instant) -> Duration? {
        if let end, now < end { return end - now }
        hasCallBegun = true
        return nil
    }

    /// The gateway has refused the engine's position.
    mutating func recordRefusal(at now: Instant) {
        // Otherwise, another journal is the cause, and waiting calls wouldn't help.
        guard hasCallBegun else { return }
        hasCallBegun = false
        lossCount += 1
        guard lossCount > Self.toleratedLosses else { return }
        end = now + min(Duration.seconds(lossCount - Self.toleratedLosses), Self.longestPause)
    }

    /// The gateway has accepted the engine's position. A list keeps the rest of the pause.
    mutating func recordAdmission() {
        hasCallBegun = false
        lossCount = 0
    }
}
