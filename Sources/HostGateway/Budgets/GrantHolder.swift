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
        /// The grant probably exists, so the caller must ask again, and no approver is called.
        case unavailable(RequestError)
        case missing(MissingGrant)
    }

    /// The longest wait for a handover or a silent peer.
    private static let patience = Duration.seconds(4)
    /// The pause between two looks doubles.
    private static let pauses = Duration.milliseconds(20)...Duration.milliseconds(320)

    private let peers: Peers
    private let enclave: any EnclaveAccess
    private let timeout: Duration
    /// It keeps the connections to the holder open.
    private let http: HTTPClient
    private let known = Mutex<PeerEndpoint?>(nil)

    init(peers: Peers, enclave: any EnclaveAccess, timeout: Duration) {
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
        if let holder = known.withLock({ $0 }), let answer = await answer(ofHolder: holder, to: received, call) {
            return .answered(answer)
        }
        known.withLock { $0 = nil }
        // The time begins here, because a holder that hangs may have taken longer than all of it.
        let end = ContinuousClock.now + Self.patience
        var pause = Self.pauses.lowerBound
        var misses = 0
        var outcome = Outcome.missing(.lost)
        repeat {
            let identifier = received.requestIdentifier
            guard let own = await enclave.information(requestIdentifier: identifier) else {
                return .unavailable(RequestError(.enclaveUnavailable, message: "The enclave is not responding."))
            }
            let survey = await survey(from: own, identifier)
            let place = survey.grantPlace(seenFrom: own)
            switch place {
            case .here: return mayReturn ? .isHere : .unavailable(.grantMoves)
            case .peer(let holder):
                if let answer = await answer(ofHolder: holder, to: received, call) {
                    known.withLock { $0 = holder }
                    return .answered(answer)
                }
                outcome = .unavailable(.cannotSign(holder: holder))
            case .moving: outcome = .unavailable(.grantMoves)
            case .perhapsAway(let peer): outcome = .unavailable(.grantMayBe(at: peer))
            case .rejoining(let peer): outcome = .unavailable(.grantIsStored(at: peer))
            case .locked(let peer): return .missing(.stored(lockedPeer: peer))
            case .perhapsGone, .ended, .nowhere:
                let missing: MissingGrant =
                    if case .perhapsGone(let peer) = place { .perhapsAt(silentPeer: peer) } else { .lost }
                // The peers are not asked at the same instant, so one round can miss a grant that moves.
                misses += 1
                if misses >= 2, !survey.missesEnclave { return .missing(missing) }
                if case .missing = outcome { outcome = .missing(missing) }
            }
            try? await Task.sleep(for: pause)
            pause = min(pause * 2, Self.pauses.upperBound)
        } while ContinuousClock.now < end
        return outcome
    }

    /// A holder that cannot write its audit log is about to hand the grant over, and one that has just restarted
    /// is about to resume.
    private func answer(ofHolder holder: PeerEndpoint, to received: Received, _ call: Call) async -> Answer? {
        guard let answer = await answer(of: holder, to: received, call) else { return nil }
        guard answer.status == .serviceUnavailable else { return answer }
        let ofTheHolder: [Reason?] = [.auditUnavailable, .floorUnknown, .stateUnwritable]
        let reason = PeerAnswer.reason(Array(buffer: answer.body)).flatMap { Reason(rawValue: $0) }
        return ofTheHolder.contains(reason) ? nil : answer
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

    private func survey(from own: EnclaveInfo, _ requestIdentifier: String) async -> FleetSurvey {
        guard own.run?.custody != .held else { return FleetSurvey() }
        let clients = await peers.endpoints().map { client($0, requestIdentifier) }
        return await FleetSurvey(asking: clients, peers.attendance, key: own.quorum?.fingerprint, endsAtHolder: true)
    }
}
