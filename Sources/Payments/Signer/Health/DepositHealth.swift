// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import SignerAPI
import TextFormats

/// Judges the status of a signer that watches deposits.
struct DepositHealth: Sendable {
    /// The status of one chain, with its times as ages.
    struct Chain: Sendable {
        let status: ChainStatus
        /// The age of the last block that was read; nil before the first.
        let behind: Duration?
        /// When that block was first seen here. Its age alone is no problem: some chains take hours to finalize.
        fileprivate let advanced: Moment
        let oldestUncredited: Duration
        /// Money below the threshold, or behind a held deposit, isn't due.
        let oldestDue: Duration

        var name: String { status.scan.chainWord }
    }

    // `alerts.yml` has the same limits.
    private static let longestStandstill = Duration.seconds(7200)
    private static let longestUncredited = Duration.seconds(300)
    private static let longestDue = Duration.seconds(6 * 3600)

    let status: WatchStatus
    let chains: [Chain]
    private let now: Moment

    init(_ status: WatchStatus, after earlier: DepositHealth?, at now: Moment) {
        func age(_ time: String?) -> Duration? { time.flatMap { Moment($0) }.map { max(.zero, now.time(since: $0)) } }
        self.status = status
        self.now = now
        chains = status.chains.map { chain in
            let scan = chain.scan
            let unchanged = earlier?.chains.first { $0.name == scan.chainWord && $0.status.scan.block == scan.block }
            return Chain(
                status: chain, behind: age(scan.blockTime), advanced: unchanged?.advanced ?? now,
                oldestUncredited: age(chain.oldestUncredited) ?? .zero, oldestDue: age(chain.oldestDue) ?? .zero)
        }
    }

    var problems: [HealthProblem] {
        let general = status.warning == nil ? [] : [HealthProblem(kind: .highestUnknown, chain: "")]
        return general
            + chains.flatMap { chain in troubles(of: chain).map { HealthProblem(kind: $0, chain: chain.name) } }
    }

    private func troubles(of chain: Chain) -> [Trouble] {
        var found: [Trouble] = []
        let standsStill = chain.behind != nil && now.time(since: chain.advanced) > Self.longestStandstill
        if chain.status.hasChangedBlock {
            found.append(.finalBlockChanged)
        } else if chain.status.problem != nil || standsStill {
            found.append(.depositsBehind)
        }
        if chain.status.unverifiedCount > 0 { found.append(.depositsUnverified) }
        if chain.status.unexplainedCount > 0 { found.append(.depositsUnexplained) }
        if chain.status.aboveBudgetCount > 0 { found.append(.depositAboveBudget) }
        if chain.oldestUncredited > Self.longestUncredited { found.append(.depositsUncredited) }
        if chain.oldestDue > Self.longestDue { found.append(.depositsUnswept) }
        return found
    }
}
