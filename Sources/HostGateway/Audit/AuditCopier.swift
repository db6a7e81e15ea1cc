// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import HTTPClient
import Logging
import NIOPosix
import ServiceLifecycle
import Synchronization
import TextFormats

/// Keeps a copy of each peer's audit log, by fetching its new lines. No signature waits for it.
final class AuditCopier: ServiceLifecycle.Service {
    /// How far the copies of one entry of `PEERS` are.
    private struct Progress {
        var completeAt = ContinuousClock.now
        /// The other gateways that were copied then.
        var gateways: Set<String> = []
    }

    private static let interval = Duration.seconds(2)
    /// Copies that were complete this recently count as current.
    private static let currentLag = Duration.seconds(60)

    private let folders: [CopyFolder]
    private let peers: Peers
    private let ownGateway: String
    private let logger: Logger
    private let disk = NIOThreadPool(numberOfThreads: 1)
    private let progress: Mutex<[PeerAddress: Progress]>
    /// Each starts a round for the folder in the same place.
    private let wakes: [(stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation)]
    private let usedShares = Mutex<[PeerAddress: Double]>([:])

    /// - Parameter ownGateway: tells this gateway apart, which `PEERS` can name too.
    init(_ folders: [CopyFolder], peers: Peers, ownGateway: String, logger: Logger) {
        self.folders = folders
        self.peers = peers
        self.ownGateway = ownGateway
        self.logger = logger
        wakes = folders.map { _ in AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1)) }
        progress = Mutex(Dictionary(folders.map { ($0.peer, Progress()) }) { first, _ in first })
    }

    /// The time since the copies of all peers were last complete.
    var lag: Duration { progress.withLock { $0.values.map(\.completeAt).min() }.map { .now - $0 } ?? .zero }

    /// How full the fullest folder is, from 0 to 1.
    var usedShare: Double { usedShares.withLock { $0.values.max() } ?? 0 }

    /// How many other gateways' logs have a current copy here.
    var currentCount: Int {
        progress.withLock { Set($0.values.filter { .now - $0.completeAt < Self.currentLag }.flatMap(\.gateways)).count }
    }

    /// Each peer has its own loop, so one that hangs delays no other.
    func run() async {
        disk.start()
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                for (folder, wake) in zip(self.folders, self.wakes) {
                    group.addTask { await self.follow(folder, onEach: wake.stream) }
                }
                repeat { self.wakeAll() } while (try? await Task.sleep(for: Self.interval)) != nil
            }
        }
        try? await disk.shutdownGracefully()
    }

    /// Returns once the copies have all that the peers have written until now, or the time is over.
    func copyNow(within limit: Duration) async {
        let start = ContinuousClock.now
        wakeAll()
        while .now < start + limit, progress.withLock({ $0.values.contains { $0.completeAt < start } }) {
            guard (try? await Task.sleep(for: .milliseconds(10))) != nil else { return }
        }
    }

    private func wakeAll() {
        for wake in wakes { wake.continuation.yield() }
    }

    private func follow(_ folder: CopyFolder, onEach wakes: AsyncStream<Void>) async {
        let http = PeerClient.http(on: peers.eventLoopGroup, peers.patience)
        defer { http.closeIdleConnections() }
        var logger = logger
        logger[metadataKey: "peer"] = "\(folder.peer)"
        for name in folder.removed {
            logger.notice(
                "removed an old copy of a peer's audit log to stay within AUDIT_COPY_QUOTA_MB",
                metadata: ["file": "\(name)"])
        }
        var copy = PeerLogCopy(folder, disk: disk, logger: logger)
        var since = folder.changedAt ?? Moment.now.milliseconds
        var reported: CopyFolder.Obstacle?
        var isFirstRound = true
        for await _ in wakes {
            let used = copy.folder.usedShare
            usedShares.withLock { $0[folder.peer] = used }
            let (start, time) = (ContinuousClock.now, Moment.now.milliseconds)
            var (gateways, isComplete) = (Set<String>(), true)
            var responding: [String: PeerClient] = [:]
            let endpoints = await peers.directory.endpoints(behind: folder.peer)
            // A name for several instances leaves each to its own name, if `PEERS` has one.
            let isShared = endpoints.count > 1
            if exchange(&isFirstRound, with: false), isShared { continue }
            for endpoint in endpoints {
                let client = PeerClient(
                    endpoint: endpoint, requestIdentifier: "audit-copy", patience: peers.patience, http: http)
                do {
                    let log = try await ListedLog(asking: client, AuditCalls.files, since: since)
                    guard let gateway = log.gateway, gateway != ownGateway, !log.files.isEmpty else { continue }
                    responding[gateway] = client
                    if isShared, isCopied(gateway, apartFrom: folder.peer) { continue }
                    try await copy.catchUp(with: log.files, of: gateway, at: client)
                    gateways.insert(gateway)
                } catch {
                    isComplete = false
                    guard let obstacle = error as? CopyFolder.Obstacle, obstacle != reported else { continue }
                    reported = obstacle
                    logger.error("cannot copy a peer's audit log: \(obstacle.words)")
                }
            }
            await copy.listSpares(at: responding)
            guard isComplete else { continue }
            (since, reported) = (time, nil)
            progress.withLock { $0[folder.peer] = Progress(completeAt: start, gateways: gateways) }
        }
    }

    private func isCopied(_ gateway: String, apartFrom peer: PeerAddress) -> Bool {
        progress.withLock { all in
            all.contains { $0 != peer && $1.gateways.contains(gateway) && .now - $1.completeAt < Self.currentLag }
        }
    }
}
