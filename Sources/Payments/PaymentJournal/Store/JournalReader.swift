// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Logging
import NIOPosix
import QuotedText
package import Session
package import SignerAPI
package import Timing

/// Reads or copies a journal without a signer and without a node.
package struct JournalReader: Sendable {
    private let location: JournalLocation

    package init(at location: JournalLocation, allowsUnfinishedMove: Bool = false) throws(CommandFailure) {
        self.location = location
        guard case .folder(let path) = location else { return }
        let folder = JournalFolder(path: path)
        if !(allowsUnfinishedMove && folder.isMoving) { try explainingFaults(folder.requireNotMoved) }
        guard !folder.mayHaveFile else { return }
        throw .failed(
            "There is no journal in \(path.quoted).",
            hint: "Specify the signer's directory with --state, or a running signer with --signer.")
    }

    private var name: String {
        switch location {
        case .folder(let path): JournalFolder(path: path).file
        case .postgres(let url): "\(url)"
        }
    }

    /// The response of `GET payments`.
    package func list(_ selection: PaymentSelection) throws(CommandFailure) -> ListedPayments {
        try reading { try $0.list(selection, caller: nil) }
    }

    /// The response of `GET payments/ID`.
    package func show(_ identifier: String) throws(CommandFailure) -> ReportedPayment {
        try reading { try $0.report(on: identifier, caller: nil).reported }
    }

    /// Runs the work on the journal in its current version, without changing what is stored.
    package func reading<Value>(_ work: (Records) throws -> Value) throws(CommandFailure) -> Value {
        try explainingFaults {
            var database = try open()
            // A signer of an earlier release may still use the file, so only a copy is migrated.
            if let file = database as? SQLiteDatabase, try JournalSchema.requireOwn(file) < JournalSchema.version {
                let copy = try file.copied()
                try JournalMigration.run(on: copy)
                database = copy
            }
            return try database.transaction(writes: false) { try work(Records(database: database)) }
        }
    }

    /// Runs the work on a thread that may block.
    ///
    /// - Returns: nil without a journal, or if that is too old to have watched deposits.
    package static func readWatch<Value: Sendable>(
        in folder: JournalFolder, _ work: @escaping @Sendable (Records) throws -> Value?
    ) async throws -> Value? {
        do {
            return try await NIOThreadPool.singleton.runIfActive { () throws -> Value? in
                guard folder.mayHaveFile else { return nil }
                let database = try JournalFile.openToRead(in: folder)
                guard try database.hasTable("deposit_watch") else { return nil }
                return try database.transaction(writes: false) { try work(Records(database: database)) }
            }
        } catch let fault as JournalFault {
            throw SignerError(.journalUnavailable, "The journal \(folder.file) \(fault.words).", hint: fault.hint)
        }
    }

    private func open() throws(JournalFault) -> any Database {
        switch location {
        case .folder(let path):
            return try JournalFile.openToRead(in: JournalFolder(path: path))
        case .postgres(let url):
            let database = try PostgresDatabase.open(url, writes: false)
            try PostgresSchema.requireOwn(database)
            return database
        }
    }

    // MARK: A backup

    /// Writes a checked copy as a SQLite file, which makes a signer wait for a recovery before it signs.
    ///
    /// - Returns: the file, which isn't published yet, and how many payments it has.
    package func backUp(to path: String) throws(CommandFailure) -> (file: StagedFile, count: Int64) {
        var (own, other) = (stat(), stat())
        // The paths are copied for the calls.
        if case .folder = location, unsafe stat(name, &own) == 0, unsafe stat(path, &other) == 0,
            (own.st_dev, own.st_ino) == (other.st_dev, other.st_ino)
        {
            throw .failed("\(path.quoted) is the journal itself.", hint: "Choose a file in a different directory.")
        }
        let target = JournalFolder(path: StagedFile.directory(of: path))
        if target.wasUsed, MemberFiles.exists(path),
            path.split(separator: "/").last == target.file.split(separator: "/").last
        {
            throw .failed(
                "\(path.quoted) is another signer's journal.", hint: "Choose a file in a different directory.")
        }
        if path.hasSuffix("payments.sqlite-wal") || path.hasSuffix("payments.sqlite-shm") {
            throw .failed("SQLite needs the name \(path.quoted) for a journal.", hint: "Choose a different name.")
        }
        let source = try explainingFaults(open)
        do {
            var count: Int64 = 0
            let file = try StagedFile(for: path, mode: 0o600) { draft in
                try Self.copy(source, to: draft)
                let copy = try SQLiteDatabase(draft)
                try JournalSchema.requireIntact(copy)
                try JournalMigration.run(on: copy)
                try copy.transaction(writes: true) { try Records(database: copy).markAsRestored() }
                count = try Records(database: copy).countOfPayments()
            }
            return (file, count)
        } catch let failure as CommandFailure {
            throw failure
        } catch {
            let words = (error as? JournalFault)?.words ?? "cannot be written"
            throw .failed(
                "The backup \(path.quoted) \(words).", hint: "Check the backup's directory and the journal \(name).")
        }
    }

    /// Whether a file starts like a journal. Bytes 68 to 71 of SQLite's header are the application ID.
    package static func isJournal(_ start: ArraySlice<UInt8>) -> Bool {
        let application: Int64 = start.dropFirst(68).prefix(4).reduce(0) { $0 << 8 | Int64($1) }
        return start.starts(with: "SQLite format 3".utf8) && application == JournalSchema.application
    }

    private static func copy(_ source: any Database, to emptyFile: String) throws {
        guard source is PostgresDatabase else {
            // SQLite reads a name that begins with "file:" as a URL.
            try source.run("VACUUM INTO ?", [emptyFile.hasPrefix("/") ? emptyFile : "./\(emptyFile)"])
            return
        }
        let target = try SQLiteDatabase(emptyFile)
        try JournalSchema.create(in: target)
        let copy = JournalCopy(source: Records(database: source), target: Records(database: target))
        let isEarlier = try !source.run("SELECT 1 FROM journal WHERE version <= 10").isEmpty
        try target.transaction(writes: true) {
            _ = try source.transaction(writes: false, copy.run)
            if isEarlier { try copy.target.addStopsOfEarlierRelease() }
        }
    }

    // MARK: A move

    /// Copies a folder's journal into an empty database, and marks the folder as moved. It's marked before the database
    /// commits, so a crash never leaves two journals that both send, and the move can then be repeated. Earlier
    /// releases don't know the marker, so the file is also marked as a backup.
    ///
    /// - Returns: how many payments it has.
    package func move(to url: PostgresURL, clock: any SignerClock) throws(CommandFailure) -> Int64 {
        guard case .folder(let path) = location else {
            throw .misuse("--state must be a journal directory, and --to must be the database URL.")
        }
        let folder = JournalFolder(path: path)
        let file = try explainingFaults { try JournalFile(in: folder) }
        let store = PostgresStore(url, clock: clock, logger: Logger(label: "move") { _ in SwiftLogNoOpLogHandler() })
        let count = try explainingFaults(of: "\(url)") {
            try store.check(afterFault: false)
            guard store.term != nil else { throw Self.inUse("the database") }
            return try store.transaction(writes: true) { target in
                guard try target.isEmpty() else { throw Self.notEmpty(afterUnfinishedMove: folder.isMoving) }
                return try file.transaction(writes: true) {
                    guard try folder.takeAllLocks() else { throw Self.inUse(path.quoted) }
                    let source = Records(database: file.database)
                    let count = try JournalCopy(source: source, target: target).run()
                    try source.markAsRestored()
                    try folder.beginMove()
                    return count
                }
            }
        }
        try explainingFaults(folder.finishMove)
        return count
    }

    private static func notEmpty(afterUnfinishedMove: Bool) -> CommandFailure {
        .failed(
            "The database already contains a journal.",
            hint: afterUnfinishedMove
                ? "The earlier move may have finished. If renclave payments list --state URL shows all of your "
                    + "payments, rename the file moving-to-postgresql to moved-to-postgresql, and start the signer "
                    + "with that database. Otherwise, use an empty one."
                : "Use an empty database.")
    }

    private static func inUse(_ place: String) -> CommandFailure {
        .failed(
            "A signer is using the journal in \(place), so nothing was moved.",
            hint: "Stop that signer, then try again.")
    }

    private func explainingFaults<Value>(
        of journal: String? = nil, _ work: () throws -> Value
    ) throws(CommandFailure) -> Value {
        do {
            return try work()
        } catch let fault as JournalFault {
            throw .failed("The journal \(journal ?? name) \(fault.words).", hint: fault.hint)
        } catch {
            throw error as? CommandFailure ?? .failed(SignerError(error).sentence)
        }
    }
}
