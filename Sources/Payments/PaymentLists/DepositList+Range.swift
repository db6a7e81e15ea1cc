// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import Session
import TextFormats

extension DepositList {
    /// The numbers of a range such as `1-5000`, or with leading zeros for `0001-5000`; nil for any other text.
    static func numbers(inRange text: String) throws(CommandFailure) -> [String]? {
        let ends = text.split(separator: "-", omittingEmptySubsequences: false).map(String.init)
        guard ends.count == 2, ends.allSatisfy(\.isWholeNumber) else { return nil }
        guard let first = UInt64(ends[0]), let last = UInt64(ends[1]), first <= last, last - first < mostRows else {
            throw .misuse(
                "\(text.shown) is neither a file nor a range of at most \(String(mostRows).withThousands) numbers.",
                hint: "In a range, put the smaller number first, as in 1-5000.")
        }
        let isPadded = ends != [String(first), String(last)]
        guard !isPadded || ends[0].count == ends[1].count else {
            throw .misuse("With leading zeros, both ends of a range need the same number of digits, as in 0001-5000.")
        }
        return (first...last).map { number in
            let digits = String(number)
            return String(repeating: "0", count: max(0, ends[0].count - digits.count)) + digits
        }
    }
}
