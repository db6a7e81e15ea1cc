// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import Intent
package import Logging
import NIOPosix
package import SignerAPI
import Synchronization
package import Timing

/// What the signer has asked for, signed and sent. It holds no key.
package final class Journal: Sendable {
    /// Apart from the store, so that reading it never waits for a disk or a server.
    private struct Status {
        /// Of the last use that failed, until ``Journal/recheck()`` finds that it has passed.
        var fault: JournalFault?
        var term: Term?
        var mark: JournalMark?
        var isChecking = false
        var reachesGateway = true
    }

    private struct SharedWrite: Sendable {
        let term: Term?
        let work: @Sendable (Records, _ isRepeat: Bool) throws -> Void
        let caller: CheckedContinuation<Void, any Error>
    }

    private static let standby = SignerError(
        .addressInUse, "This signer is a standby. Another signer is sending payments from the PostgreSQL journal.",
        hint: "send through the signer whose GET /ready succeeds; if that one has stopped, try again in a few seconds")

    package let isDurable: Bool
    package let unusedIDs = UnusedIDs()
    /// Follows "The journal".
    private let name: String
    /// nil unless the journal is a file.
    private let folder: JournalFolder?
    private let logger: Logger
    private let store: Mutex<any JournalStore>
    private let status = Mutex(Status())
    private let sharedWrites = Mutex<[SharedWrite]>([])
    private let locks = Mutex<[String: CInt]>([:])

    /// A fault does not keep the signer from starting, because signatures need no journal.
    ///
    /// - Parameters:
    ///   - location: nil if there is no place for it.
    ///   - addresses: the signer's, by which signers that share a database recognize each other.
    package init(
        at location: JournalLocation?, for addresses: [Address] = [], clock: any SignerClock, logger: Logger
    ) async {
        self.logger = logger
        switch location {
        case .postgres(let url):
            (folder, name, isDurable) = (nil, "\(url)", true)
            store = Mutex(PostgresStore(url, for: addresses.map(\.bytes), clock: clock, logger: logger))
        case .folder(let path):
            let folder = Self.usableFolder(at: path, logger: logger)
            (self.folder, name, isDurable) = (folder, folder?.file ?? "in memory", folder != nil)
            store = Mutex(SQLiteStore(in: folder))
        case nil:
            (folder, name, isDurable) = (nil, "in memory", false)
            store = Mutex(SQLiteStore(in: nil))
        }
        if !isDurable {
            var metadata: Logger.Metadata = [:]
            if case .folder(let path) = location { metadata["folder"] = "\(path)" }
            logger.warning(
                """
                the journal is only in memory, so payments with an ID are refused; pass --state with a writable \
                directory to fix this
                """,
                metadata: metadata)
        }
        await recheck()
    }

    private static func usableFolder(at path: String, logger: Logger) -> JournalFolder? {
        let folder = JournalFolder(path: path)
        // A journal that exists holds nonces, so nothing is sent without it.
        guard folder.mayHaveFile || folder.prepare() else { return nil }
        if !folder.mayHaveFile, folder.wasUsed {
            logger.warning(
                "the journal is missing, so the signer is starting a new one", metadata: ["file": "\(folder.file)"])
        }
        return folder
    }

    package var isUsable: Bool { status.withLock { $0.fault == nil } }
    /// nil on a standby.
    package var term: Term? { status.withLock { $0.term } }

    /// nil unless this signer is the only one that writes.
    package var mark: JournalMark? { status.withLock { $0.mark } }

    /// False if a reading would find what one found that began at this mark.
    package func mayHaveChanged(since earlier: JournalMark?) -> Bool { earlier == nil || earlier != mark }

    /// Fails if the database belongs to a signer for other wallets.
    package func requireOwnDatabase() throws(SignerError) {
        if status.withLock({ $0.fault }) == .otherWallets { throw refusalToSend }
    }

    /// The present term, in which this signer may send.
    ///
    /// - Parameter expected: the term in which a recovery began. A later one can have lost its imports.
    package func requireTerm(_ expected: Term? = nil) throws(SignerError) -> Term {
        guard let term else { throw refusalToSend }
        guard expected ?? term == term else {
            throw SignerError(
                .journalUnavailable, "The signer lost its connection to the journal during the recovery.",
                hint: "run renclave payments recover again")
        }
        return term
    }

    /// A sender that can't reach its gateway yields to a standby that can.
    package func record(reachesGateway: Bool) { status.withLock { $0.reachesGateway = reachesGateway } }

    /// Runs the work in one read-only transaction.
    package func read<Value: Sendable>(_ work: @escaping @Sendable (Records) throws -> Value) async throws -> Value {
        try await use { try $0.transaction(writes: false, work) }
    }

    /// All of the work is on the disk when this returns. If it throws, the journal has all of it or none.
    ///
    /// - Parameter term: the term in which the writer has read the journal, if its changes rest on that.
    @discardableResult
    package func write<Value: Sendable>(
        in term: Term? = nil, _ work: @escaping @Sendable (Records) throws -> Value
    ) async throws -> Value {
        try await use { [self] in try write(in: term, to: $0, work) }
    }

    /// Like ``write(in:_:)``, but it shares its commit with the others that are waiting for the journal. None waits
    /// for one that is still to come.
    ///
    /// - Parameter work: it runs again if another one's ``IDTaken`` has ended their transaction.
    package func writeSharing(
        in term: Term?, _ work: @escaping @Sendable (Records, _ isRepeat: Bool) throws -> Void
    ) async throws {
        try await withCheckedThrowingContinuation { caller in
            sharedWrites.withLock { $0.append(SharedWrite(term: term, work: work, caller: caller)) }
            NIOThreadPool.singleton.submit { _ in self.commitSharedWrites() }
        }
    }

    private func commitSharedWrites() {
        store.withLock { store in
            let all = sharedWrites.withLock { exchange(&$0, with: []) }
            for term in Set(all.map(\.term)) { commit(all.filter { $0.term == term }, in: term, to: store) }
        }
    }

    private func commit(_ writes: [SharedWrite], in term: Term?, to store: any JournalStore, isRepeat: Bool = false) {
        let result = Result {
            try useNow(store) { store in
                try write(in: term, to: store) { records in for each in writes { try each.work(records, isRepeat) } }
            }
        }
        if case .failure(is IDTaken) = result, writes.count > 1 {
            for each in writes { commit([each], in: term, to: store, isRepeat: true) }
        } else {
            for each in writes { each.caller.resume(with: result) }
        }
    }

    private func write<Value>(
        in term: Term?, to store: any JournalStore, _ work: (Records) throws -> Value
    ) throws -> Value {
        guard let present = store.term, term ?? present == present else { throw refusalToSend }
        return try store.transaction(writes: true, work)
    }

    /// Ends a fault that has passed. With a database server, it also keeps the lock, or takes it over.
    package func recheck() async {
        guard status.withLock({ !exchange(&$0.isChecking, with: true) }) else { return }
        defer { status.withLock { $0.isChecking = false } }
        try? await use { [self] store in
            let hasFault = !isUsable
            store.reachesGateway = status.withLock { $0.reachesGateway }
            try store.check(afterFault: hasFault)
            guard hasFault else { return }
            status.withLock { $0.fault = nil }
            logger.info("the journal is writable again")
        }
    }

    /// Call it every second. It copies the write-ahead log into the journal's file, if that is due.
    package func checkpointIfDue() async { await useFile { try $0.checkpointIfDue() } }

    /// Call it last. It leaves everything in the journal's one file.
    package func finish() async { await useFile { try $0.finish() } }

    /// A failure loses nothing, because the log stays. It's logged as any other fault.
    private func useFile(_ work: @escaping @Sendable (JournalFile) throws -> Void) async {
        guard folder != nil else { return }
        try? await use { store in
            if let file = (store as? SQLiteStore)?.file { try work(file) }
        }
    }

    /// nil unless the journal is a file.
    package var freeBytes: Int64? { folder?.freeBytes }

    /// Fails if the journal is only in memory.
    package func requireDurable() throws(SignerError) {
        guard !isDurable else { return }
        throw SignerError(
            .journalRequired,
            "The signer has no journal on disk, so it can't guarantee that an ID is paid at most once.",
            hint: "start the signer with --state and a directory that it can write to")
    }

    /// Makes this process the only one that sends for an address on a chain from this journal.
    @discardableResult
    package func claim(_ address: Address, on chain: ChainName) throws(SignerError) -> Term {
        let term = try requireTerm()
        guard try !lock(Self.lockName(of: address, on: chain)), let folder else { return term }
        throw SignerError(
            .addressInUse,
            "Another signer is already sending for \(address) on \(chain), using the journal in \(folder.path).",
            hint: "send through that signer, or stop it first")
    }

    /// Gives up a claim. The signer that made it must have stopped.
    package func release(_ address: Address, on chain: ChainName) {
        let descriptor = locks.withLock { $0.removeValue(forKey: Self.lockName(of: address, on: chain)) }
        if let descriptor { folder?.unlock(descriptor) }
    }

    /// Gives up all claims, so that another journal in this process can make them.
    package func releaseAll() {
        for descriptor in locks.withLock({ exchange(&$0, with: [:]) }).values { folder?.unlock(descriptor) }
    }

    private static func lockName(of address: Address, on chain: ChainName) -> String { "\(chain.id)-\(address)" }

    /// Takes a lock that ends with the present term.
    ///
    /// - Returns: false if another process has it.
    package func lock(_ name: String) throws(SignerError) -> Bool {
        guard let folder else { return term != nil }
        do {
            return try locks.withLock { locks throws(JournalFault) in
                if locks[name] == nil { locks[name] = try folder.lock(name) }
                return locks[name] != nil
            }
        } catch {
            throw refusal(for: error)
        }
    }

    /// The disk may be slow, so the work runs on a thread that serves no connections. It is never cancelled.
    private func use<Value: Sendable>(
        _ work: @escaping @Sendable (any JournalStore) throws -> Value
    ) async throws -> Value {
        try await withCheckedThrowingContinuation { caller in
            NIOThreadPool.singleton.submit { _ in
                caller.resume(with: self.store.withLock { store in Result { try self.useNow(store, work) } })
            }
        }
    }

    private func useNow<Value>(_ store: any JournalStore, _ work: (any JournalStore) throws -> Value) throws -> Value {
        let termBefore = store.term
        defer { if store.term != termBefore { unusedIDs.removeAll() } }
        defer { status.withLock { [term = store.term, mark = store.mark] in ($0.term, $0.mark) = (term, mark) } }
        do {
            if let fault = status.withLock({ $0.fault }), fault.lasts { throw fault }
            return try work(store)
        } catch let fault as JournalFault {
            let error = refusal(for: fault)
            if status.withLock({ exchange(&$0.fault, with: fault) }) != fault {
                logger.error("the journal is unusable", metadata: ["error": "\(error.sentence)"])
            }
            throw error
        }
    }

    private var refusalToSend: SignerError { status.withLock { $0.fault }.map(refusal(for:)) ?? Self.standby }

    private func refusal(for fault: JournalFault) -> SignerError {
        SignerError(
            .journalUnavailable, "The journal \(name) \(fault.words), so sending has stopped.", hint: fault.hint)
    }
}
