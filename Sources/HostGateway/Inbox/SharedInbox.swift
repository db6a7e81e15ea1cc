// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Logging
import NIOPosix
import Protocol
import ServiceLifecycle
import Synchronization
import TextFormats

/// The fleet's one inbox: this gateway's copy, its file, and the copies of its peers. Each change goes to all peers,
/// and each look asks them, so a peer that was down catches up.
final class SharedInbox: ServiceLifecycle.Service {
    /// What the fleet knows now.
    struct View: Sendable {
        var entries: [InboxEntry]
        /// The run of this instance; nil without rules.
        let ownRun: [UInt8]?
        /// Those of the peers that have answered.
        var peerRuns: [[UInt8]: PeerEndpoint] = [:]

        var runs: Set<[UInt8]> { Set(peerRuns.keys).union([ownRun].compactMap(\.self)) }
    }

    private static let identifier = "inbox"

    let own: Inbox
    private let peers: Peers?
    private let enclave: any JoiningEnclave
    private let file: InboxFile?
    private let logger: Logger
    private let saved = Mutex<[InboxEntry]?>(nil)
    private let disk = NIOThreadPool(numberOfThreads: 1)
    private let later = AsyncStream.makeStream(
        of: InboxEntry.self, bufferingPolicy: .bufferingNewest(Inbox.mostEntries))

    init(file: InboxFile?, enclave: any JoiningEnclave, peers: Peers?, logger: Logger) {
        own = Inbox(file?.entries ?? [])
        self.file = file
        self.enclave = enclave
        self.peers = peers
        self.logger = logger
        if file != nil { disk.start() }
    }

    /// - Parameters:
    ///   - key: of the entries that matter; nil for all.
    ///   - asksPeers: false for the question of a peer.
    func view(key: [UInt8]? = nil, asksPeers: Bool = true, requestIdentifier: String) async -> View {
        let info = try? await enclave.ask(.info, NoFields(), requestIdentifier: requestIdentifier)
        var view = View(entries: [], ownRun: info?.rules?.approving?.run)
        let query = key.map { "key=\(Hex.encode($0))" } ?? ""
        let copies = await (asksPeers ? peers : nil)?.collect(requestIdentifier: requestIdentifier) { peer in
            try? PeerCopy(await peer.ask(InboxCalls.list, query: query[...]), from: peer.endpoint)
        }
        for copy in copies ?? [] {
            if let run = copy.run { view.peerRuns[run] = copy.peer }
        }
        if asksPeers { own.note(runs: view.runs) }
        let news = (copies ?? []).flatMap(\.entries).count { own.merge($0) }
        if news > 0 { await save() }
        view.entries = own.entries { key == nil || $0.key == key }.markingStale(runs: view.runs)
        return view
    }

    /// How many requests wait for people. It asks no peer, so it counts those of a run that has ended, but each only
    /// once.
    var waitingCount: Int {
        Dictionary(grouping: own.entries, by: \.key).values.count { $0.last?.state == .waiting }
    }

    /// Returns when a changed entry is on the disk, and with all peers that answer.
    func publish(_ entry: InboxEntry) async { await publish([entry]) }

    /// The same for several. A peer that fails to take one is not asked for the rest, and catches up later.
    func publish(_ entries: [InboxEntry]) async {
        guard !entries.isEmpty else { return }
        await save()
        let bodies = entries.map(\.json)
        await peers?.withEach(requestIdentifier: Self.identifier) { peer in
            for body in bodies {
                guard (try? await peer.ask(InboxCalls.copy, body: body)) != nil else { return }
            }
        }
    }

    /// The same without waiting, because nothing may delay a signature.
    func publishLater(_ entry: InboxEntry) { later.continuation.yield(entry) }

    /// Takes a peer's copy.
    func take(_ entry: InboxEntry) async {
        if own.merge(entry) { await save() }
    }

    private func save() async {
        guard let file else { return }
        do {
            try await disk.runIfActive { [self] in
                // One write serves all who have waited for it.
                let entries = own.entries
                guard saved.withLock({ $0 }) != entries else { return }
                try file.write(entries)
                saved.withLock { $0 = entries }
            }
        } catch {
            logger.error("\(error)")
        }
    }

    func run() async {
        await withGracefulShutdownHandler {
            for await entry in later.stream { await publish(entry) }
        } onGracefulShutdown: {
            self.later.continuation.finish()
        }
        try? await disk.shutdownGracefully()
    }
}

/// A peer's answer to `GET /inbox`.
private struct PeerCopy: Sendable {
    let peer: PeerEndpoint
    let run: [UInt8]?
    let entries: [InboxEntry]

    init(_ answer: [UInt8], from peer: PeerEndpoint) throws {
        let body = try JSONBody(answer: answer, InboxCalls.list)
        self.peer = peer
        run = try body[InboxCalls.run]
        entries = try body[InboxCalls.entries].prefix(Inbox.mostEntries).compactMap { try? InboxEntry($0) }
    }
}
