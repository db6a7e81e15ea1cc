// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Logging
import NIOPosix
import Synchronization

/// What the signer has asked for, signed and sent. It holds no key.
final class Journal: Sendable {
    private struct State {
        var database: Database?
        /// Of the last use that failed, until ``Journal/recheck()`` finds room for a payment.
        var fault: JournalFault?
    }

    /// nil if the journal is in memory.
    private let folder: JournalFolder?
    private let logger: Logger
    private let state = Mutex(State())
    private let locks = Mutex<Set<String>>([])

    /// A fault does not keep the signer from starting, because signatures need no journal.
    ///
    /// - Parameter directory: nil if there is no place for it.
    init(in directory: String?, logger: Logger) async {
        // A journal that exists holds nonces, so nothing is sent without it.
        folder = directory.map(JournalFolder.init).flatMap { $0.mayHaveFile || $0.prepare() ? $0 : nil }
        self.logger = logger
        if let folder, !folder.mayHaveFile, folder.wasUsed {
            logger.warning("the journal is gone, so a new one begins", metadata: ["file": "\(folder.file)"])
        }
        if folder == nil {
            logger.warning(
                "the journal is only in memory, so ids are refused; give --state a folder that the signer can write",
                metadata: directory.map { ["folder": "\($0)"] })
        }
        try? await write { _ in }
    }

    var isDurable: Bool { folder != nil }
    var isUsable: Bool { state.withLock { $0.fault == nil } }

    func read<Value: Sendable>(_ work: @escaping @Sendable (Records) throws -> Value) async throws -> Value {
        try await use(writes: false, work)
    }

    /// All of the work is on the disk when this returns, and none of it if this throws.
    @discardableResult
    func write<Value: Sendable>(_ work: @escaping @Sendable (Records) throws -> Value) async throws -> Value {
        try await use(writes: true, work)
    }

    /// Ends a fault that has passed. A full journal can still change a row, so this writes new pages.
    func recheck() async {
        guard state.withLock({ $0.fault?.lasts == false }) else { return }
        do {
            for sql in JournalSchema.testOfRoom { try await write { _ = try $0.database.run(sql) } }
        } catch {
            return
        }
        state.withLock { if $0.fault?.lasts == false { $0.fault = nil } }
        logger.info("the journal can be written again")
    }

    func requireDurable() throws(SignerError) {
        guard !isDurable else { return }
        throw SignerError(
            .journalRequired, "The signer has no journal on a disk, so it cannot keep the promise of an id.",
            hint: "start it with --state and a folder that it can write")
    }

    /// Makes this process the only one that sends for an address on a chain from this journal.
    func claim(_ address: Address, on chain: ChainName) throws(SignerError) {
        guard try !lock("\(chain.id)-\(address)"), let folder else { return }
        throw SignerError(
            .addressInUse, "Another signer sends for \(address) on \(chain) from the journal in \(folder.path).",
            hint: "send through that signer, or stop it first")
    }

    /// Takes a lock that ends with this process.
    ///
    /// - Returns: false if another process has it.
    func lock(_ name: String) throws(SignerError) -> Bool {
        guard let folder else { return true }
        do {
            return try locks.withLock { locks throws(JournalFault) in
                if !locks.contains(name), try folder.lock(name) { locks.insert(name) }
                return locks.contains(name)
            }
        } catch {
            throw refusal(for: error)
        }
    }

    /// The disk may be slow, so the work runs on a thread that serves no connections. It is never cancelled.
    private func use<Value: Sendable>(
        writes: Bool, _ work: @escaping @Sendable (Records) throws -> Value
    ) async throws -> Value {
        try await withCheckedThrowingContinuation { caller in
            NIOThreadPool.singleton.submit { _ in
                caller.resume(with: Result { try self.useNow(writes: writes, work) })
            }
        }
    }

    private func useNow<Value: Sendable>(writes: Bool, _ work: @Sendable (Records) throws -> Value) throws -> Value {
        try state.withLock { state in
            do {
                if let fault = state.fault, fault.lasts { throw fault }
                let database = try state.database ?? open()
                state.database = database
                return try database.transaction(writes: writes) { try work(Records(database: database)) }
            } catch let fault as JournalFault {
                let error = refusal(for: fault)
                if state.fault != fault {
                    logger.error("the journal is unusable", metadata: ["error": "\(error.sentence)"])
                }
                state.fault = fault
                throw error
            }
        }
    }

    private func open() throws(JournalFault) -> Database {
        try folder?.createFileIfMissing()
        let database = try Database(folder?.file)
        try folder == nil ? JournalSchema.create(in: database) : JournalSchema.prepareToSend(database)
        return database
    }

    private func refusal(for fault: JournalFault) -> SignerError {
        SignerError(
            .journalUnavailable, "The journal \(folder?.file ?? "in memory") \(fault.words), so sending has stopped.",
            hint: fault.hint)
    }
}
