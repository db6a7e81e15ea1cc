// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import HTTPClient
import Logging
import Protocol

/// One round through the fleet. All instances are asked for their information, several at a time. Those that hold the
/// key are tried one after the other, the one with the latest members first, until one has made this instance's enclave
/// ready.
struct JoinRound: Sendable {
    /// The outcome of a round.
    enum Outcome: Equatable, Sendable {
        case joined(PeerEndpoint)
        /// No peer holds the expected key: the cause for each, sorted by name.
        case noReadyPeer([Passed])
        /// The last peer that was tried, and why it failed.
        case failed(PeerEndpoint, JoinFailure)
    }

    /// A peer that cannot help.
    struct Passed: Equatable, Sendable, CustomStringConvertible {
        let endpoint: PeerEndpoint
        let cause: JoinFailure.Cause

        var description: String { "\(endpoint): \(cause)" }
    }

    private enum Event: Sendable {
        case found([PeerEndpoint])
        /// The instance can join through the peer.
        case ready(Candidate)
        case passed(PeerEndpoint, JoinFailure)
        /// The time to compare candidates is over.
        case compared
    }

    private struct Candidate: Sendable {
        let endpoint: PeerEndpoint
        let information: PeerInformation

        /// Higher for later members, and on servers for later machines.
        var rank: (UInt32, UInt32) { (information.memberChanges, information.machine?.stored?.manifestNonce ?? 0) }
    }

    let directory: PeerDirectory
    let enclave: any EnclaveAccess
    let expectedKey: [UInt8]?
    let patience: PeerClient.Patience
    /// How many peers are asked at a time.
    let width: Int
    let metrics: JoinMetrics
    let logger: Logger
    let http: HTTPClient
    /// Appears in the log lines of both enclaves and both gateways.
    let requestIdentifier: String

    /// - Parameter own: the identifier of this instance's enclave.
    func run(own: [UInt8]) async -> Outcome {
        await withTaskGroup(of: Event.self) { group in
            for peers in directory.named {
                group.addTask { .found(await directory.endpoints(of: peers)) }
            }
            var waiting = directory.numbered
            var known = Set(waiting.map(\.url))
            var asking = 0
            var passed: [Passed] = []
            var candidates: [Candidate] = []
            var hasCompared = false
            var outcome: Outcome?
            while outcome?.isFinal != true, !Task.isCancelled {
                if asking == 0 || hasCompared, let latest = candidates.max(by: { $0.rank < $1.rank }) {
                    candidates.removeAll { $0.endpoint == latest.endpoint }
                    outcome = await attempt(latest)
                    continue
                }
                while asking < width, candidates.isEmpty, !waiting.isEmpty {
                    let endpoint = waiting.removeFirst()
                    asking += 1
                    group.addTask { await ask(endpoint, own) }
                }
                switch await group.next() {
                case .found(let endpoints):
                    waiting += endpoints.filter { known.insert($0.url).inserted }
                case .ready(let candidate):
                    asking -= 1
                    candidates.append(candidate)
                    if asking > 0 { group.addTask { await timeToCompare() } }
                case .compared: hasCompared = true
                case .passed(let endpoint, let failure):
                    asking -= 1
                    passed.append(Passed(endpoint: endpoint, cause: failure.cause))
                    if failure.cause == .otherKey { metrics.attempted(.otherKey) }
                    note(endpoint, failure)
                case nil:
                    if outcome == nil, !passed.contains(where: { $0.cause == .otherKey }) {
                        metrics.attempted(.noReadyPeer)
                    }
                    return outcome ?? .noReadyPeer(passed.sorted { $0.description < $1.description })
                }
            }
            group.cancelAll()
            return outcome ?? .noReadyPeer([])
        }
    }

    private func exchange(_ endpoint: PeerEndpoint) -> JoinExchange {
        JoinExchange(
            peer: PeerClient(
                endpoint: endpoint, requestIdentifier: requestIdentifier, patience: patience, http: http),
            enclave: enclave,
            expectedKey: expectedKey
        )
    }

    private func ask(_ endpoint: PeerEndpoint, _ own: [UInt8]) async -> Event {
        do throws(JoinFailure) {
            return .ready(Candidate(endpoint: endpoint, information: try await exchange(endpoint).check(own: own)))
        } catch {
            return .passed(endpoint, error)
        }
    }

    private func timeToCompare() async -> Event {
        try? await Task.sleep(for: patience.comparing)
        return .compared
    }

    private func attempt(_ candidate: Candidate) async -> Outcome {
        let endpoint = candidate.endpoint
        do throws(JoinFailure) {
            try await exchange(endpoint).run(with: candidate.information)
            metrics.attempted(.joined)
            return .joined(endpoint)
        } catch {
            if !Task.isCancelled { metrics.attempted(JoinMetrics.Outcome(error.cause)) }
            note(endpoint, error)
            return .failed(endpoint, error)
        }
    }

    /// Logs each failure at level debug. The outcome of the round is logged once, by ``JoiningService``.
    private func note(_ endpoint: PeerEndpoint, _ failure: JoinFailure) {
        logger.debug(
            "could not get the quorum key from a peer",
            metadata: [
                "request_id": "\(requestIdentifier)", "peer": "\(endpoint)", "step": "\(failure.step.rawValue)",
                "cause": "\(failure.cause)",
            ])
    }
}

extension JoinRound.Outcome {
    /// Whether to stop without asking other peers.
    fileprivate var isFinal: Bool {
        switch self {
        case .joined: true
        case .noReadyPeer: false
        case .failed(_, let failure): !failure.isOfThePeer
        }
    }
}
