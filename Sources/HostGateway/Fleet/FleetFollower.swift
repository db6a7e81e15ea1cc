// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Logging
import NIOCore
import Protocol
import Synchronization

/// Brings changes of members, freezes and newer rules from peers to this enclave, which checks their signatures itself.
/// So what one instance learns reaches the whole fleet.
final class FleetFollower: EnclaveObserver {
    static let interval = Duration.seconds(2)
    static let identifier = "rules"

    let peers: Peers
    let enclave: any EnclaveAccess
    let freeze: FreezeKeeper
    /// The faults of the last turn, so that one that lasts is logged once.
    private let reported = Mutex<Set<String>>([])

    init(peers: Peers, enclave: any EnclaveAccess, freeze: FreezeKeeper) {
        self.freeze = freeze
        self.peers = peers
        self.enclave = enclave
    }

    func observe(_ info: EnclaveInfo?) async -> Duration {
        if let info, info.phase == .applicationReady { await follow(from: info) }
        return Self.interval
    }

    private func follow(from own: EnclaveInfo) async {
        let before = reported.withLock { exchange(&$0, with: []) }
        await peers.withEach(requestIdentifier: Self.identifier) { [self] peer in
            do {
                try await take(from: peer, beyond: own)
            } catch let cause as JoinFailure.Cause {
                report(cause, of: peer, unlessAmong: before)
            } catch {
                // This instance's enclave has gone, which its link logs.
            }
        }
    }

    /// A peer that is down has an alert of its own. A fault of TLS or tokens would silently keep old rules in force.
    private func report(_ cause: JoinFailure.Cause, of peer: PeerClient, unlessAmong before: Set<String>) {
        switch cause {
        case .tls, .ownFile, .refused(401, _), .refused(403, _):
            let fault = "\(peer.endpoint): \(cause)"
            reported.withLock { _ = $0.insert(fault) }
            guard !before.contains(fault) else { return }
            peers.logger.warning(
                "cannot sync rules and members from a peer",
                metadata: ["peer": "\(peer.endpoint)", "cause": "\(cause)"])
        default: break
        }
    }

    /// The members come first, because they may have approved the rules.
    private func take(from peer: PeerClient, beyond own: EnclaveInfo) async throws {
        let theirs = try await peer.information()
        peers.attendance.note(theirs, of: peer.endpoint)
        guard theirs.phase == .applicationReady, theirs.fingerprint == own.quorum?.fingerprint else { return }
        // A server gets them with the stored manifest, from ``MachineFollower``.
        if own.machine == nil, theirs.memberChanges > own.memberChanges ?? 0 { try await takeMembers(from: peer) }
        // The freeze comes before any rules that the peer has loaded since.
        if theirs.isFrozen, own.freezes?.isFrozen != true {
            _ = await freeze.follow(peer)
            return
        }
        guard let lowest = own.rules?.lowestVersion, let version = theirs.rulesVersion,
            version >= lowest, version > own.rules?.version ?? 0
        else { return }
        // The enclave has already said that it cannot read the rules of its floor.
        if own.rules?.problem == nil || version > lowest { try await takeRules(version, from: peer) }
    }

    private func takeMembers(from peer: PeerClient) async throws {
        // Once the enclave has the new members, an end from before the change no longer counts there.
        _ = await freeze.follow(peer)
        let theirs = try await peer.manifest(PresentMembers.call)
        let news = BootStandardRequest(manifestEnvelope: theirs.manifestEnvelope, commitments: theirs.commitments)
        do {
            _ = try await enclave.ask(.learnMembers, news, requestIdentifier: Self.identifier)
            peers.logger.notice(
                "this instance applied a change of members that it received from another instance",
                metadata: ["peer": "\(peer.endpoint)"])
        } catch let error as EnclaveError {
            peers.logger.warning(
                """
                the enclave rejected a peer's change of members; restart the enclave so that it rejoins with the \
                new members
                """,
                metadata: ["peer": "\(peer.endpoint)", "reason": "\(error.code.reason.rawValue)"])
        }
    }

    private func takeRules(_ version: Int64, from peer: PeerClient) async throws {
        let text = RulesText(json: try await peer.get(RulesCalls.held))
        var metadata: Logger.Metadata = ["peer": "\(peer.endpoint)", "version": "\(version)"]
        do {
            let result = try await enclave.ask(.loadRules, text, requestIdentifier: Self.identifier)
            guard let refusal = result.refusal else {
                return peers.logger.notice("loaded newer rules that came from another instance", metadata: metadata)
            }
            metadata["reason"] = "\(refusal.reason)"
        } catch let error as EnclaveError {
            metadata["reason"] = "\(error.code.reason.rawValue)"
        }
        peers.logger.warning(
            "the enclave rejected a peer's rules; run renclave status on both instances to compare them",
            metadata: metadata)
    }
}
