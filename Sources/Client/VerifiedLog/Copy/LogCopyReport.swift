// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import QuotedText
package import Session
import TextFormats

/// Which period a ``LogCopy`` covers, according to the edges of its files. It verifies and changes nothing.
package struct LogCopyReport: Sendable {
    /// After this many milliseconds, a copy is behind. An idle signer reads the log every two minutes.
    package static let longestSilence: Int64 = 600_000

    /// From this time on, it lacks no entry. In milliseconds since 1970.
    package let completeSince: Int64
    /// Whether a file shows that earlier entries existed, which the copy lacks.
    package let lacksEarlierEntries: Bool
    /// Up to this time, it has the enclave's entries.
    package let currentAt: Int64
    /// Why it can't grow.
    package let obstacle: CommandFailure?
    /// Where the copy is.
    package let folder: String

    /// nil if the folder has no file of a copy.
    package init?(of folder: String) throws {
        let copy = LogCopy(folder: folder)
        let files = try copy.paths.compactMap { try CopiedFile(at: $0) }
        guard let start = files.map(\.first.time).min(), let end = files.map(\.last.time).max() else { return nil }
        let ends = Set(files.map(\.last.receipt.hash) + [Receipt.noEntry])
        let lastHole = files.filter { !ends.contains($0.first.previous) }.map(\.first.time).max()
        let progress = LogCopy.Progress(in: folder)
        let isIntact = progress.byteCount <= files.map(\.size).reduce(0, +)
        var failure: CommandFailure?
        do { try copy.requireRoom() } catch { failure = error }
        self.folder = folder
        completeSince = lastHole ?? start
        lacksEarlierEntries = lastHole != nil
        currentAt = isIntact ? progress.checkedAt ?? end : end
        obstacle = failure
    }

    /// Whether a signer is still adding to it.
    ///
    /// - Parameter now: in milliseconds since 1970.
    package func isCurrent(at now: Int64) -> Bool { obstacle == nil && now - currentAt < Self.longestSilence }

    /// For people.
    package var sentence: String {
        "The signer's copy \(folder.quoted) has the audit log from \(Moment(milliseconds: completeSince).text) to "
            + "\(Moment(milliseconds: currentAt).text).\(lacksEarlierEntries ? " It lacks earlier entries." : "")"
    }
}
