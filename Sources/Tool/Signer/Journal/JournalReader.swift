// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
package import Session

/// Reads a journal without a signer and without a node, also while a signer uses it.
package struct JournalReader: Sendable {
    private let folder: JournalFolder

    /// - Parameter directory: as in `--state`.
    package init(directory: String) throws(CommandFailure) {
        folder = JournalFolder(path: directory)
        guard folder.mayHaveFile else {
            throw .failed(
                "There is no journal in \(directory.quoted).",
                hint: "Name the signer's folder with --state, or the running signer with --signer.")
        }
    }

    /// The response of `GET payments`.
    package func list(state: String?, before: Int64?, limit: Int) async throws -> [UInt8] {
        try read { try $0.list(PaymentSelection(state: state, before: before, limit: Int64(limit)), caller: nil) }
    }

    /// The response of `GET payments/ID`.
    package func show(_ identifier: String) async throws -> [UInt8] {
        try read { try $0.report(on: identifier, caller: nil).json }
    }

    /// Writes a checked copy, which makes a signer wait for a recovery before it signs. A signer's writes wait while
    /// the journal is copied.
    ///
    /// - Returns: how many payments it has.
    package func backUp(to path: String) throws(CommandFailure) -> Int64 {
        var (own, other) = (stat(), stat())
        // The paths are copied for the calls.
        if unsafe stat(folder.file, &own) == 0, unsafe stat(path, &other) == 0,
            (own.st_dev, own.st_ino) == (other.st_dev, other.st_ino)
        {
            throw .failed("\(path.quoted) is the journal itself.", hint: "Name a file in another folder.")
        }
        let draft = "\(path).\(getpid()).partial"
        // The path is copied for the call.
        defer { unsafe unlink(draft) }
        let source = try explainingFaults {
            let database = try Database(folder.file)
            try JournalSchema.requireOwn(database)
            return database
        }
        do {
            close(try folder.descriptor(of: draft, O_CREAT | O_EXCL | O_WRONLY))
            // SQLite reads a name that begins with "file:" as a URL.
            try source.run("VACUUM INTO ?", [draft.hasPrefix("/") ? draft : "./\(draft)"])
            let copy = try Database(draft)
            try JournalSchema.prepareToSend(copy)
            try copy.execute(script: "PRAGMA journal_mode = DELETE")
            try copy.transaction(writes: true) { try Records(database: copy).markAsRestored() }
            let count: Int64 = try copy.run("SELECT count(*) AS count FROM payments").first?["count"] ?? 0
            let file = try folder.descriptor(of: draft, O_RDONLY)
            defer { close(file) }
            // The paths are copied for the call.
            guard fsync(file) == 0, unsafe rename(draft, path) == 0 else { throw JournalFault(errno: errno) }
            return count
        } catch {
            let words = (error as? JournalFault)?.words ?? "cannot be written"
            throw .failed(
                "The backup \(path.quoted) \(words).", hint: "Check its folder, and the journal \(folder.file).")
        }
    }

    private func read(_ work: (Records) throws -> WrittenJSON) throws(CommandFailure) -> [UInt8] {
        try explainingFaults {
            var database = try Database(folder.file)
            // A signer of an earlier release may still use the file, so only a copy is migrated.
            if try JournalSchema.requireOwn(database) < JournalSchema.version {
                database = try database.copied()
                try JournalMigration.run(on: database)
            }
            return try database.transaction(writes: false) { try work(Records(database: database)).bytes }
        }
    }

    private func explainingFaults<Value>(_ work: () throws -> Value) throws(CommandFailure) -> Value {
        do {
            return try work()
        } catch let fault as JournalFault {
            throw .failed("The journal \(folder.file) \(fault.words).", hint: fault.hint)
        } catch {
            throw .failed(SignerError(error).sentence)
        }
    }
}
