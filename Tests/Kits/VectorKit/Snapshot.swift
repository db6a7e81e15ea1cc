// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Foundation

/// An expected text in a file. `make snapshots` rewrites them all, by running the test files that use this type.
package enum Snapshot {
    /// What to tell the reader of a failed comparison.
    package static let hint = #"If the new wording is right, run "make snapshots"."#

    /// Whether tests write their expected texts. They must still compare decisions, reasons and amounts.
    package static var isRewriting: Bool { ProcessInfo.processInfo.environment["RENCLAVE_WRITE_SNAPSHOTS"] != nil }

    /// The expected text to compare `actual` with.
    package static func text(at file: URL, for actual: String) throws -> String {
        if isRewriting { try actual.write(to: file, atomically: true, encoding: .utf8) }
        return try String(contentsOf: file, encoding: .utf8)
    }
}
