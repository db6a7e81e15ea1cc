// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// Files that `renclave audit archive` has moved away before a reader reached their end.
package struct ArchivedPeriod: MissingPart, Equatable {
    /// In milliseconds since 1970.
    package let times: ClosedRange<Int64>

    package init(times: ClosedRange<Int64>) { self.times = times }

    /// Follows from its times.
    package var id: GapID { GapID("archived", .number(times.lowerBound), .number(times.upperBound)) }

    /// For people.
    package var sentence: String {
        "The entries from \(Moment(milliseconds: times.lowerBound).text) to "
            + "\(Moment(milliseconds: times.upperBound).text) are archived."
    }

    /// As a signer's journal stores it.
    package var json: JSONValue {
        .fields(["first_ms": .number(times.lowerBound), "last_ms": .number(times.upperBound)])
    }

    /// nil if it's damaged.
    package init?(_ json: JSONValue) {
        guard case .integer(let first) = json.member("first_ms"), case .integer(let last) = json.member("last_ms")
        else {
            return nil
        }
        let (start, end) = (Int64(clamping: first.magnitude), Int64(clamping: last.magnitude))
        guard start <= end else { return nil }
        times = start...end
    }
}
