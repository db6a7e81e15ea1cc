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
    /// - Throws: if no wallet was ever used, or none of those whose seed data may have lost leading zeros.
    package func requireUse(
        unless confirmation: Confirmation, hasUsedWallet: ([String]) async throws -> Bool
    ) async throws {
        guard !isExact, confirmation == .noRow, !deposits.isEmpty else { return }
        let (all, width) = (deposits.map(\.data), paddedWidth)
        func isShort(_ data: String) -> Bool { data.isWholeNumber && data.utf8.count < width }
        let short = all.filter(isShort)
        // A short number that is in use shows that numbers aren't padded.
        if !short.isEmpty, try await hasUsedWallet(short) { return }
        guard try await hasUsedWallet(all.filter { !isShort($0) }) else {
            throw CommandFailure.failed(
                "No wallet in the file was ever used, so its seed data may be wrong. It begins with \(all[0].shown).",
                hint: "Check the column, the seed type and the chain, and whether a spreadsheet has removed leading "
                    + "zeros, as in 0042. \(Self.waysToConfirm)")
        }
        guard let example = short.first else { return }
        throw CommandFailure.failed(
            "No wallet whose seed data has fewer than \(width) digits, such as \(example.shown), was ever used.",
            hint: "Check whether a spreadsheet has removed leading zeros. \(Self.waysToConfirm)")
    }

    /// How many digits the numbers have if they are padded with zeros.
    private var paddedWidth: Int {
        guard !isEncoded else { return 0 }
        let numbers = deposits.map(\.data).filter(\.isWholeNumber)
        let padded = numbers.filter { $0.hasPrefix("0") && $0 != "0" }
        return padded.map(\.utf8.count).min() ?? numbers.map(\.utf8.count).max() ?? 0
    }
}
