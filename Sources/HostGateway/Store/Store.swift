// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import NIOPosix
import ServiceLifecycle
import Synchronization

/// Holds one kind of data in memory, and knows the calls by which gateways exchange it.
protocol StoreHolder: Sendable {
    var kind: StoreKind { get }

    /// Passes its present content to ``Store/save(_:_:)``.
    func save() async
    /// Exchanges with the peers what either has missed.
    func catchUp() async
}

/// Saves and copies every ``StoreKind`` as it is declared, and reports what goes wrong.
final class Store: Sendable {
    /// Identifies the background calls in the peers' logs.
    static let identifier = "store"
    private static let retryInterval = Duration.seconds(5)

    /// nil without `AUDIT_FILE`.
    let files: StoreFiles?
    let logger: Logger
    private let peers: Peers?
    /// So that no event loop waits for the disk.
    private let disk = NIOThreadPool(numberOfThreads: 1)
    /// The kinds whose last write has failed.
    private let unsaved = Mutex<Set<StoreKind>>([])

    init(files: StoreFiles?, peers: Peers?, logger: Logger) {
        self.files = files
        self.peers = peers
        self.logger = logger
        for report in files?.reports ?? [] { logger.log(level: report.level, "\(report.message)") }
        if files != nil { disk.start() }
    }

    // MARK: The disk

    /// Returns when the content is on the disk. If that fails, it stays in memory, and the service tries again.
    ///
    /// - Parameter content: called on the writing thread, so that an older state never overwrites a newer one, and one
    ///   write serves all who have waited for it.
    func save<Content>(
        _ file: KeyPath<StoreFiles, MirroredFile<Content>>, _ content: @escaping @Sendable () -> Content
    ) async {
        await update(file) { try $0.write(content()) }
    }

    /// The same for any way of writing.
    func update<File: StoreFile>(
        _ file: KeyPath<StoreFiles, File>, _ work: @escaping @Sendable (File) throws -> Void
    ) async {
        guard let file = files?[keyPath: file] else { return }
        do {
            try await disk.runIfActive { [self] in write(to: file, work) }
        } catch {
            // The task was cancelled before its turn.
            unsaved.withLock { _ = $0.insert(file.kind) }
        }
    }

    /// Writes on the caller's thread, which this blocks. A failure is logged once while it lasts.
    func write<File: StoreFile>(to file: File?, _ work: (File) throws -> Void) {
        guard let file, let saving = file.kind.saving else { return }
        do {
            try work(file)
            unsaved.withLock { _ = $0.remove(file.kind) }
        } catch {
            guard unsaved.withLock({ $0.insert(file.kind).inserted }) else { return }
            let name = "the file AUDIT_FILE\(saving.suffix), which stores \(saving.noun)"
            logger.error("\(name), cannot be written: \(error); check that disk")
        }
    }

    /// Ends the writing thread.
    func close() async { try? await disk.shutdownGracefully() }

    // MARK: Peers

    /// nil if this gateway exchanges the kind with no one.
    func peers(sharing kind: StoreKind) -> Peers? { kind.sharing == .never ? nil : peers }

    /// Calls all peers at once, and returns the results of those that responded.
    ///
    /// - Parameter reader: the request that needs the data, if any. A peer's request is never passed on.
    @discardableResult
    func askPeers<Value: Sendable>(
        about kind: StoreKind, for reader: Received? = nil,
        _ call: @escaping @Sendable (PeerClient) async throws -> Value
    ) async -> [Value] {
        guard reader?.isPassed != true, let peers = peers(sharing: kind) else { return [] }
        return await peers.collect(requestIdentifier: reader?.requestIdentifier ?? Self.identifier) {
            try? await call($0)
        }
    }

    // MARK: In the background

    /// Restores damaged files, repeats failed writes and catches up with peers, until the gateway stops.
    struct Service: ServiceLifecycle.Service {
        let store: Store
        let holders: [any StoreHolder]

        /// Each kind has its own loop, so one that waits for a peer delays no freeze.
        func run() async {
            if store.files?.reports.isEmpty == false { await saveAll() }
            await cancelWhenGracefulShutdown {
                await withDiscardingTaskGroup { group in
                    for holder in holders { group.addTask { await keepUp(holder) } }
                    while (try? await Task.sleep(for: Store.retryInterval)) != nil { await repeatFailedWrites() }
                }
            }
            await repeatFailedWrites()
            await store.close()
        }

        private func keepUp(_ holder: any StoreHolder) async {
            guard store.peers != nil, case .continuously(let interval) = holder.kind.sharing else { return }
            repeat { await holder.catchUp() } while (try? await Task.sleep(for: interval)) != nil
        }

        private func repeatFailedWrites() async {
            if store.unsaved.withLock({ !$0.isEmpty }) { await saveAll() }
        }

        /// A file that is up to date isn't written again.
        func saveAll() async {
            for holder in holders { await holder.save() }
        }
    }
}
