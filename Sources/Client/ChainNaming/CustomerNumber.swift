// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The numbers that a backend gives its customers. A number's digits are the seed data of its deposit wallet.
package enum CustomerNumber {
    /// Those that a signer can watch.
    package static let all: ClosedRange<Int64> = 1...250_000

    /// nil for any other seed data, such as `042`, which names another wallet than `42`.
    package static func of(seedData: String) -> Int64? {
        guard let number = Int64(seedData), all.contains(number), String(number) == seedData else { return nil }
        return number
    }
}
