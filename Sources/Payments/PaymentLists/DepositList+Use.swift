// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import Session

/// Any seed data names a wallet. Without addresses to compare, only their use shows that the wallets are right.
extension DepositList {
    /// The ways to show that seed data is right as it is.
    static let waysToConfirm =
        "If the seed data is right, add a deposit_address column, use a range such as 1-5000, or add --exact."

    /// - Parameter hasUsedWallet: whether any wallet with one of these seed data was ever used.
    /// - Returns: a warning, if only the wallets are in use whose seed data can't have lost leading zeros.
    /// - Throws: if no wallet was ever used.
    package func requireUse(
        unless confirmation: Confirmation, hasUsedWallet: ([String]) async throws -> Bool
    ) async throws -> String? {
        guard !isExact, confirmation == .noRow, !deposits.isEmpty else { return nil }
        let all = deposits.map(\.data)
        let numbers = all.filter(\.isWholeNumber)
        let hasKeptZeros = isEncoded || numbers.contains { $0.hasPrefix("0") && $0 != "0" }
        let width = hasKeptZeros ? 0 : numbers.map(\.utf8.count).max() ?? 0
        func isShort(_ data: String) -> Bool { data.isWholeNumber && data.utf8.count < width }
        let short = all.filter(isShort)
        if !short.isEmpty, try await hasUsedWallet(short) { return nil }
        guard try await hasUsedWallet(all.filter { !isShort($0) }) else {
            throw CommandFailure.failed(
                "No wallet in the file was ever used, so its seed data may be wrong. It begins with \(all[0].shown).",
                hint: "Check the column, the seed type and the chain, and whether a spreadsheet has removed leading "
                    + "zeros, as in 0042. \(Self.waysToConfirm)")
        }
        guard let example = short.first else { return nil }
        return "No wallet whose seed data has fewer than \(width) digits, such as \(example.shown), was ever used. "
            + "A spreadsheet may have removed leading zeros. \(Self.waysToConfirm)"
    }
}
