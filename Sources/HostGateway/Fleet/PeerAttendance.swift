// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Synchronization

/// When each peer last answered. A dead peer cannot be told from one that restarts, so the time decides.
final class PeerAttendance: Sendable {
    /// For so long, a silent peer is expected back, and no person is called in its place.
    static let grace = Duration.seconds(30)

    /// For a peer that has never answered, when it was first missed.
    private let lastAnswers = Mutex<[PeerEndpoint: ContinuousClock.Instant]>([:])

    /// A server that has the grant only on its disk is not back yet.
    func note(_ information: PeerInformation, of peer: PeerEndpoint) {
        if information.machine?.grant != .stored { lastAnswers.withLock { $0[peer] = .now } }
    }

    /// The peers whose grace is not over. They need not be listed: a container that restarts may leave the DNS.
    ///
    /// - Parameter listed: all that `PEERS` resolves to.
    func recent(with listed: [PeerEndpoint]) -> Set<PeerEndpoint> {
        lastAnswers.withLock { times in
            let now = ContinuousClock.now
            for peer in listed where times[peer] == nil { times[peer] = now }
            // A name that resolves again stands for its addresses.
            times = times.filter { $0.key.address != nil || listed.contains($0.key) }
            let recent = Set(times.filter { now - $0.value < Self.grace }.keys)
            times = times.filter { recent.contains($0.key) || listed.contains($0.key) }
            return recent
        }
    }
}
