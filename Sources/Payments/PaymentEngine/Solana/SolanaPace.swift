// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
package import SignerAPI
package import TextFormats

/// How long a cluster's slots take, by the times of two of its blocks. That differs between clusters and releases.
package struct SolanaPace: Sendable {
    /// The range of ``oldestView``. A block's time has whole seconds, and a halt of the cluster distorts a sample.
    package static let oldestViews = Duration.seconds(5)...Duration.seconds(30)

    /// Both are positive.
    fileprivate let slots: Int64
    fileprivate let milliseconds: Int64

    package var slotsInDay: Int64 { 86_400_000 * slots / milliseconds }

    /// The age at which a finalized block's hash has lived for half its life. Skipped slots only make that longer.
    var oldestView: Duration {
        let half = Duration.milliseconds(milliseconds * SolanaChain.blockhashLifetime / (2 * slots))
        return min(max(half, Self.oldestViews.lowerBound), Self.oldestViews.upperBound)
    }
}

extension SolanaCalls {
    /// Measures at most so many slots before a finalized block.
    ///
    /// - Returns: nil if the node has no earlier block among them.
    package func pace(
        over count: Int64, before slot: Int64, at end: Moment
    ) async throws(SignerError) -> SolanaPace? {
        let earliest = max(0, slot - count)
        guard let first = try await slots(from: earliest, count: 1).first, first >= earliest, first < slot,
            let start = try await time(ofSlot: first), start.milliseconds < end.milliseconds
        else { return nil }
        return SolanaPace(slots: slot - first, milliseconds: end.milliseconds - start.milliseconds)
    }

    /// The age beyond which no transaction is built on the finalized block that has this slot and time.
    ///
    /// An unknown pace doesn't stop payments. At worst, a transaction expires, which only finalized blocks prove.
    package func oldestView(ofSlot slot: Int64, at end: Moment) async -> Duration {
        let recent: SolanaPace? = try? await shared.readOnce(.slotPace) { () throws(SignerError) in
            try await pace(over: SolanaChain.blockhashLifetime, before: slot, at: end)
        }
        return recent?.oldestView ?? SolanaPace.oldestViews.upperBound
    }
}
