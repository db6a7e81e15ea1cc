// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import HTTPClient
import HTTPTypes
import NIOCore
import NIOHTTP1
import Protocol
import ServiceLifecycle
import Synchronization

/// Finds the peer whose enclave holds the grant, and passes calls to it. So a fleet has one budget.
final class GrantHolder: ServiceLifecycle.Service {
    /// What became of a call.
    enum Outcome {
        case answered(Answer)
        /// The grant has come to this instance meanwhile.
        case isHere
        case nowhere
    }

    private typealias Report = (endpoint: PeerEndpoint, information: PeerInformation)

    private enum Finding {
        case peer(PeerEndpoint)
        case here
        /// An enclave waits for a handover.
        case moving
        case none
    }

    /// The longest wait for a handover, and the pause between two looks.
    private static let patience = Duration.seconds(4)
    private static let pause = Duration.milliseconds(20)

    private let peers: Peers
    private let enclave: any JoiningEnclave
    private let timeout: Duration
    /// It keeps the connections to the holder open.
    private let http: HTTPClient
    private let known = Mutex<PeerEndpoint?>(nil)

    init(peers: Peers, enclave: any JoiningEnclave, timeout: Duration) {
        self.peers = peers
        self.enclave = enclave
        self.timeout = timeout
        http = PeerClient.http(on: peers.eventLoopGroup, peers.patience)
    }

    func run() async {
        try? await gracefulShutdown()
        http.closeIdleConnections()
    }

    /// Sends a call to the holder. Sending it twice is safe, because the same operation counts once.
    ///
    /// - Parameter mayReturn: whether this instance's enclave may get the call again.
    func pass(_ received: Received, _ call: Call, mayReturn: Bool) async -> Outcome {
        if let holder = known.withLock({ $0 }), let answer = await answer(of: holder, to: received, call) {
            return .answered(answer)
        }
        known.withLock { $0 = nil }
        // The time begins here, because a holder that hangs may have taken longer than all of it.
        let end = ContinuousClock.now + Self.patience
        var misses = 0
        repeat {
            switch await find(received.requestIdentifier) {
            case .peer(let holder):
                if let answer = await answer(of: holder, to: received, call) {
                    known.withLock { $0 = holder }
                    return .answered(answer)
                }
                try? await Task.sleep(for: Self.pause)
            case .here: return mayReturn ? .isHere : .nowhere
            case .moving: try? await Task.sleep(for: Self.pause)
            // The peers are not asked at the same instant, so one round can miss a grant that moves.
            case .none: misses += 1
            }
        } while misses < 2 && ContinuousClock.now < end
        return .nowhere
    }

    private func client(_ endpoint: PeerEndpoint, _ requestIdentifier: String) -> PeerClient {
        PeerClient(endpoint: endpoint, requestIdentifier: requestIdentifier, patience: peers.patience, http: http)
    }

    /// Sends a call to sign to one peer; nil if it does not answer, has no key, or lacks a grant that the call needs.
    func answer(of endpoint: PeerEndpoint, to received: Received, _ call: Call) async -> Answer? {
        let peer = client(endpoint, received.requestIdentifier)
        guard let reply = try? await peer.pass(received, call, within: timeout),
            (200...599).contains(reply.status)
        else { return nil }
        // A peer that has restarted may also lack the rules.
        let elsewhere: [Reason] = [.noGrant, .wrongState, .enclaveUnavailable, .rulesRequired, .badCaller]
        guard reply.status == 200 || !elsewhere.map(\.rawValue).contains(PeerAnswer.reason(reply.body) ?? "") else {
            return nil
        }
        let isProblem = reply.headers.first(name: "Content-Type") == "application/problem+json"
        var answer = Answer(
            status: .init(code: reply.status, reasonPhrase: HTTPResponseStatus(statusCode: reply.status).reasonPhrase),
            contentType: isProblem ? "application/problem+json" : "application/json", body: reply.body)
        answer.retryAfter = reply.headers.first(name: "Retry-After").flatMap { UInt32($0) }.map { "\($0)" }
        return answer
    }

    private func find(_ requestIdentifier: String) async -> Finding {
        guard let own = try? await enclave.ask(.info, NoFields(), requestIdentifier: requestIdentifier) else {
            return .none
        }
        guard own.run?.custody != .held else { return .here }
        let clients = await peers.endpoints().map { client($0, requestIdentifier) }
        let found: [Report] = await clients.collect(until: { $0.information.custody == .held }) { peer -> Report? in
            guard let information = try? await peer.information(), information.fingerprint == own.quorum?.fingerprint
            else { return nil }
            return (peer.endpoint, information)
        }
        if let holder = found.first(where: { $0.information.custody == .held }) {
            return holder.information.enclaveIdentifier == own.enclaveIdentifier ? .here : .peer(holder.endpoint)
        }
        return own.run?.custody == .expected || found.contains { $0.information.custody == .expected } ? .moving : .none
    }
}
