// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
package import Session

/// Files that are written together. All are complete and on the disk before the first gets its name. If one cannot get
/// its name, all changes are undone.
///
/// Existing files are never overwritten, because they could hold the only copy of a key. With `--force` an existing
/// file is kept under another name, which a remark shows.
package final class FileBatch {
    private let isForced: Bool
    private let output: any Reporter
    private var staged: [StagedFile] = []
    /// The directories that this batch created, in that order; removed again if it is not published.
    private var madeDirectories: [String] = []
    private var isPublished = false

    /// - Parameters:
    ///   - isForced: whether a file may take the name of an existing one.
    ///   - output: where remarks are written.
    package init(force isForced: Bool, remarkingOn output: any Reporter) {
        self.isForced = isForced
        self.output = output
    }

    deinit {
        // A directory that contains other files stays: rmdir fails.
        guard !isPublished else { return }
        staged.removeAll()
        for path in madeDirectories.reversed() { unsafe rmdir(path) }
    }

    /// Writes a single file.
    package static func write(
        _ contents: borrowing Span<UInt8>,
        to path: String,
        mode: UInt32,
        force isForced: Bool,
        remarkingOn output: any Reporter
    ) throws(CommandFailure) {
        try publish(StagedFile(contents, for: path, mode: mode), force: isForced, remarkingOn: output)
    }

    /// Gives a single file its name.
    package static func publish(
        _ file: StagedFile, force isForced: Bool, remarkingOn output: any Reporter
    ) throws(CommandFailure) {
        let batch = FileBatch(force: isForced, remarkingOn: output)
        batch.staged = [file]
        try batch.publish()
    }

    /// Creates a directory and its missing parents. Only their owner can enter them.
    package func makeDirectory(_ path: String) throws(CommandFailure) {
        for part in Directory.wayTo(path) where !MemberFiles.isDirectory(part) {
            if try MemberFiles.makeDirectory(part) { madeDirectories.append(part) }
        }
    }

    /// Writes a file that is not visible until ``publish()``.
    ///
    /// - Throws: ``CommandFailure``, also if two files of the batch would have the same name.
    package func stage(_ contents: borrowing Span<UInt8>, for path: String, mode: UInt32) throws(CommandFailure) {
        guard !staged.contains(where: { $0.isPlaced(at: path) }) else {
            throw .failed(
                "Two files would be written to \(path). Nothing was written. Choose a different name for each.")
        }
        staged.append(try StagedFile(contents, for: path, mode: mode))
    }

    /// Gives all files their names, in the order in which they were staged.
    package func publish() throws(CommandFailure) {
        var published: [(path: String, earlier: KeptFile?)] = []
        do throws(CommandFailure) {
            for file in staged {
                let earlier = isForced ? try KeptFile(file.path) : nil
                published.append((file.path, earlier))
                do throws(CommandFailure) {
                    try file.publish(replacing: earlier != nil, conflict: CommandFailure.alreadyThere)
                } catch {
                    published.removeLast()
                    earlier?.restore()
                    throw error
                }
            }
        } catch {
            for (path, earlier) in published.reversed() {
                if let earlier { earlier.restore() } else { unsafe unlink(path) }
            }
            throw error
        }
        isPublished = true
        for case (let path, let earlier?) in published {
            output.remark(
                """
                Note: The previous \(path) was renamed to \(earlier.name). Keep it until you're sure that you don't \
                need it.
                """)
        }
    }
}
