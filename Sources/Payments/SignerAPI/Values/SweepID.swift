// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The payment ID of a sweep's move, `sweep:CHAIN:SYMBOL:ADDRESS:NUMBER`, or of a top-up, which adds `:gas1`, `:gas2`
/// and so on.
///
/// The number is that of the block at which the deposit was read, so a journal that was lost doesn't repeat it.
/// Earlier releases counted from 1.
package struct SweepID: Equatable, Sendable {
    /// All before the number's colon, which the sweeps of one asset from one address have in common.
    package let deposit: String
    package let number: Int64
    /// Counts the top-ups from 1; 0 for the move.
    package let topUp: Int

    package init(deposit: String, number: Int64, topUp: Int = 0) {
        self.deposit = deposit
        self.number = number
        self.topUp = topUp
    }

    /// nil for any other ID.
    package init?(_ text: String) {
        guard text.hasPrefix("sweep:") else { return nil }
        var parts = text.split(separator: ":", omittingEmptySubsequences: false)
        var topUp = 0
        if let last = parts.last, last.hasPrefix("gas"), let count = UInt16(last.dropFirst(3)) {
            topUp = Int(count)
            parts.removeLast()
        }
        guard parts.count >= 5, let number = Int64(parts.removeLast()), number > 0 else { return nil }
        self.init(deposit: parts.joined(separator: ":"), number: number, topUp: topUp)
        guard self.text == text else { return nil }
    }

    /// As the journal and the audit log have it.
    package var text: String { "\(deposit):\(number)" + (topUp > 0 ? ":gas\(topUp)" : "") }
}
