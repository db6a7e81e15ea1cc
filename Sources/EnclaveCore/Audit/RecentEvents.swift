// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// The events that this run has entered lately, by their `repeatKey`. One that is forgotten is only entered again.
struct RecentEvents: Sendable {
    private let generationSize: Int
    /// When each was entered, in milliseconds since 1970.
    private var young: [[UInt8]: Int64] = [:]
    private var old: [[UInt8]: Int64] = [:]

    init(generationSize: Int = 2048) {
        self.generationSize = generationSize
    }

    /// Whether an event is to be entered; if so, it is remembered. A request that outlasts its usual time in the inbox
    /// is a new one.
    ///
    /// - Parameter key: nil for an event that is entered each time.
    mutating func admit(_ key: [UInt8]?, at now: Int64) -> Bool {
        guard let key else { return true }
        if let entered = young[key] ?? old[key], now - entered < Limits.approvalMilliseconds { return false }
        if young.count >= generationSize { old = exchange(&young, with: [:]) }
        young[key] = now
        return true
    }
}
