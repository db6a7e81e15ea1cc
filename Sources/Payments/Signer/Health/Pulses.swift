// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Judges the gateway by its probes.
struct GatewayPulse: Sendable {
    /// These take longer than a standby needs to notice an outage that both signers share.
    private static let probesToChange = 6

    private(set) var trouble: Trouble?
    /// Whether this signer should hold the journal's lock. A gateway's restart doesn't change it.
    private(set) var isFitToSend = true
    private var contraryProbes = 0

    /// nil for the usual pause between two probes.
    var shorterPause: Duration? { contraryProbes == 0 ? nil : .seconds(3) }

    mutating func record(_ found: Trouble?) {
        trouble = found
        // A freeze and the rules are the same for a standby.
        let isFit = found == nil || found == .frozen || found == .rulesUnusable
        contraryProbes = isFit == isFitToSend ? 0 : contraryProbes + 1
        guard contraryProbes >= Self.probesToChange else { return }
        isFitToSend = isFit
        contraryProbes = 0
    }
}

/// Judges the nodes of a chain by the number of their newest block.
struct NodePulse: Sendable {
    private let expectsBlocks: Bool
    /// Several, because nodes that have stopped at different blocks take turns.
    private var heads: [Int64] = []
    private var repeats = 0
    private var failures = 0

    /// - Parameter expectsBlocks: false for a chain that makes blocks only on demand.
    init(expectsBlocks: Bool) { self.expectsBlocks = expectsBlocks }

    /// After the first repeat, the next node gets its turn.
    var trouble: Trouble? {
        if failures > 0 { return .nodeUnavailable }
        return repeats > 1 ? .nodeStalled : nil
    }

    /// nil for the usual pause between two probes.
    var shorterPause: Duration? {
        if failures > 0 { return failures <= 6 ? .seconds(1 << failures) : nil }
        return repeats == 1 ? .seconds(30) : nil
    }

    /// - Parameter head: nil if no node has given one.
    mutating func record(head: Int64?) {
        failures = head == nil ? failures + 1 : 0
        guard let head, expectsBlocks else { return }
        repeats = heads.contains(head) ? repeats + 1 : 0
        if repeats == 0 { heads = Array(heads.suffix(7)) + [head] }
    }
}
