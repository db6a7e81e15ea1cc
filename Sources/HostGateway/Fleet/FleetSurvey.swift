// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// What the peers say at one moment, and which of them say nothing.
struct FleetSurvey: Sendable {
    /// Where the grant for the budgets is.
    enum GrantPlace: Equatable, Sendable {
        case here
        case peer(PeerEndpoint)
        /// An enclave waits for a handover.
        case moving
        /// This peer may hold it, and is expected back.
        case perhapsAway(PeerEndpoint)
        /// This peer may hold it, and has been silent for longer than ``PeerAttendance/grace``.
        case perhapsGone(PeerEndpoint)
        /// This server has it on its disk, and is expected to get the key from a peer.
        case rejoining(PeerEndpoint)
        /// The same after ``PeerAttendance/grace``.
        case locked(PeerEndpoint)
        case ended
        case nowhere
    }

    private enum Reply: Sendable {
        case withKey(PeerInformation)
        case withoutKey
        case withStoredGrant
        /// The gateway answers, and has no connection to its enclave.
        case withoutEnclave
        case silence
    }

    /// The peers that hold this fleet's key.
    private(set) var ready: [PeerEndpoint: PeerInformation] = [:]
    /// The silent peers that are expected back.
    private(set) var away: Set<PeerEndpoint> = []
    private var silent: Set<PeerEndpoint> = []
    /// The gateways that lack their enclave. That has ended, unless the gateway is starting.
    private var withoutEnclave: Set<PeerEndpoint> = []
    private var withStoredGrant: PeerEndpoint?
    private var recent: Set<PeerEndpoint> = []

    /// Whether a gateway lacks an enclave that has answered lately.
    var missesEnclave: Bool { !withoutEnclave.isDisjoint(with: recent) }

    /// For an instance without peers.
    init() {}

    /// Asks all peers at the same time.
    ///
    /// - Parameters:
    ///   - key: the fingerprint of the fleet's key; nil for any.
    ///   - endsAtHolder: whether to stop waiting for the others once the holder of the grant has answered.
    init(asking clients: [PeerClient], _ attendance: PeerAttendance, key: [UInt8]?, endsAtHolder: Bool) async {
        func isEnough(_ answer: (peer: PeerEndpoint, reply: Reply)) -> Bool {
            guard endsAtHolder, case .withKey(let information) = answer.reply else { return false }
            return information.custody == .held
        }
        let answers = await clients.collect(until: isEnough) { peer in
            (peer: peer.endpoint, reply: await Self.reply(of: peer, attendance, key: key))
        }
        recent = attendance.recent(with: clients.map(\.endpoint))
        for (peer, reply) in answers {
            switch reply {
            case .withKey(let information): ready[peer] = information
            case .withoutKey: break
            case .withoutEnclave: withoutEnclave.insert(peer)
            case .withStoredGrant: withStoredGrant = peer
            case .silence: silent.insert(peer)
            }
        }
        away = recent.subtracting(Set(clients.map(\.endpoint)).subtracting(silent))
    }

    private static func reply(of peer: PeerClient, _ attendance: PeerAttendance, key: [UInt8]?) async -> Reply {
        do throws(JoinFailure.Cause) {
            let information = try await peer.information()
            attendance.note(information, of: peer.endpoint)
            if let machine = information.machine, machine.grant == .stored, machine.stored?.quorumKey == key {
                return .withStoredGrant
            }
            let hasKey = information.phase == .applicationReady && (key == nil || information.fingerprint == key)
            return hasKey ? .withKey(information) : .withoutKey
        } catch .refused(_, Reason.enclaveUnavailable.rawValue) {
            return .withoutEnclave
        } catch {
            return .silence
        }
    }

    func grantPlace(seenFrom own: EnclaveInfo) -> GrantPlace {
        let ownCustody = own.run?.custody
        if ownCustody == .held { return .here }
        if let holder = ready.first(where: { $0.value.custody == .held }) {
            return holder.value.enclaveIdentifier == own.enclaveIdentifier ? .here : .peer(holder.key)
        }
        let custodies = [ownCustody] + ready.values.map(\.custody)
        if custodies.contains(.expected) { return .moving }
        if custodies.contains(.ended) { return .ended }
        if let peer = withStoredGrant { return recent.contains(peer) ? .rejoining(peer) : .locked(peer) }
        // Only on a server does the grant outlive its enclave.
        let restarting = own.machine == nil ? [] : withoutEnclave
        if let peer = away.union(restarting.intersection(recent)).first { return .perhapsAway(peer) }
        if let peer = silent.union(restarting).first { return .perhapsGone(peer) }
        return .nowhere
    }
}
