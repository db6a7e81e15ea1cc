// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import Synchronization
import TextFormats

/// Keeps polling cheap. A gateway gives each state of a kind a random revision, and sends the data only to a peer that
/// names another one.
final class PeerRevisions: Sendable {
    private struct Progress {
        var revision: [UInt8] = []
        var nextPoll = ContinuousClock.now
    }

    /// For a peer that refuses this gateway's token, and while there is no room for its data.
    private static let slowInterval = Duration.seconds(60)
    /// The addresses behind a name can keep changing. Forgetting them only costs one more fetch.
    private static let mostPeers = 1024

    private let current = Mutex(PeerRevisions.random())
    private let progress = Mutex<[PeerEndpoint: Progress]>([:])

    private static func random() -> [UInt8] { UInt64.random(in: 0...UInt64.max).littleEndianBytes }

    /// Call it after the data has changed.
    func advance() { current.withLock { $0 = Self.random() } }

    /// This gateway's revision; nil unless the request is a peer's poll. Call it before reading the data.
    func poll(in received: Received) -> (revision: [UInt8], isKnown: Bool)? {
        guard received.isPassed, let known = received.option(AuditCalls.revision.name) else { return nil }
        let revision = current.withLock { $0 }
        return (revision, known == Hex.encode(revision))
    }

    /// Whether to poll a peer although no one is reading.
    func isDue(_ peer: PeerClient) -> Bool {
        progress.withLock { $0[peer.endpoint] }.map { $0.nextPoll <= .now } ?? true
    }

    /// Asks a peer for what has changed since ``record(_:of:)``.
    ///
    /// - Parameter query: further parameters.
    func ask(_ peer: PeerClient, _ call: Call, query: [String] = []) async throws -> [UInt8] {
        let known = progress.withLock { $0[peer.endpoint]?.revision } ?? []
        let query = (query + ["\(AuditCalls.revision.name)=\(Hex.encode(known))"]).joined(separator: "&")
        do throws(JoinFailure.Cause) {
            return try await peer.ask(call, query: query[...])
        } catch {
            if case .refused(let status, _) = error, status == 403 { record(nil, of: peer) }
            throw error
        }
    }

    /// Records that all of a peer's revision has been merged.
    ///
    /// - Parameter revision: nil if there is none to record, which slows the polling down.
    func record(_ revision: [UInt8]?, of peer: PeerClient) {
        progress.withLock { all in
            if all.count >= Self.mostPeers { all = [:] }
            all[peer.endpoint] = revision.map { Progress(revision: $0) } ?? Progress(nextPoll: .now + Self.slowInterval)
        }
    }
}
