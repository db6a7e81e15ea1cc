// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import AuditReader
import Protocol
package import Session
package import TextFormats

/// Adds the entries of one reading to a ``LogCopy``, as the bytes that were verified.
package final class LogCopyWriter {
    /// Why it has stopped. It adds nothing after that, so the copy gets no hole.
    package private(set) var failure: CommandFailure?
    /// Whether it has added an entry that comes with new rules, or with a change of the quorum.
    package private(set) var hasMetChange = false
    private let copy: LogCopy
    private let lock: ReadableFile
    private var files: [CopiedFile]
    private var progress: LogCopy.Progress

    init(of copy: LogCopy, files: [CopiedFile], lock: ReadableFile) {
        let stored = LogCopy.Progress(in: copy.folder)
        self.copy = copy
        self.lock = lock
        self.files = files
        progress = stored.byteCount <= files.map(\.size).reduce(0, +) ? stored : LogCopy.Progress()
    }

    /// A reading from here finds all that the copy lacks.
    package var position: LogPosition { progress.position }

    /// Takes verified entries, in whole batches. Those that the copy has are skipped.
    package func add(_ entries: [AuditEntry]) {
        var rest = entries[...]
        while failure == nil, let first = rest.popFirst() {
            let ofRun = files.filter { $0.first.receipt.run == first.receipt.run }
            // A log whose earlier files are gone can begin before the start that verifies it.
            let hasEarlier = ofRun.contains { $0.first.receipt.number < first.receipt.number }
            guard first.event.kind == .start || hasEarlier else { continue }
            guard !ofRun.contains(where: { $0.contains(first.receipt) }) else { continue }
            let taken = ofRun.map(\.first.receipt.number).filter { $0 > first.receipt.number }.min()
            var stretch = [first]
            while let last = stretch.last, let next = rest.first, next.follows(last.receipt),
                next.event.kind != .start, next.receipt.number != taken
            {
                stretch.append(rest.removeFirst())
            }
            do { try write(stretch, beginningWith: first) } catch { failure = error }
        }
    }

    /// Each start begins a file, as it does at the gateway, so that old periods can be moved away.
    private func write(_ stretch: [AuditEntry], beginningWith first: AuditEntry) throws(CommandFailure) {
        try copy.requireRoom()
        if first.event.kind != .start, let place = files.firstIndex(where: { first.follows($0.last.receipt) }) {
            try files[place].append(stretch)
        } else if let file = try CopiedFile(stretch, in: copy.folder) {
            files.append(file)
        }
        for entry in stretch where !hasMetChange {
            hasMetChange = entry.event.kind == .rules || entry.event.kind == .start || entry.event.kind == .state
        }
    }

    /// Records that the reading has reached the enclave's latest entry.
    ///
    /// - Parameter position: where the next one continues; nil if an instance gave no log, and may give it later.
    package func markAsCurrent(at now: Moment, continuingFrom position: LogPosition?) {
        guard failure == nil else { return }
        progress.position = position ?? progress.position
        progress.byteCount = files.map(\.size).reduce(0, +)
        progress.checkedAt = now.milliseconds
        do { try progress.save(in: copy.folder) } catch { failure = error }
    }

    /// Releases the folder. Don't add anything afterwards.
    package func close() {
        copy.remember(files)
        lock.close()
    }
}
