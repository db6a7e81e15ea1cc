// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Logging
import Protocol
import Synchronization

/// Brings the manifests and freezes that peers have stored to this server, whichever of them are locked. The enclave
/// checks their signatures itself. Rules need the key, so ``FleetFollower`` brings those.
final class MachineFollower: Sendable {
    /// What one instance of `PEERS` has said.
    enum Reply: Equatable, Sendable {
        case stored(MachineStatus.Stored)
        case ownInstance
        /// It is silent, or has no state for this key.
        case nothing
    }

    private static let identifier = "machine"

    private let peers: Peers
    private let enclave: any EnclaveAccess
    private let freezes: FreezeKeeper
    /// So that a refusal that lasts is logged once.
    private let refusedManifest = Mutex<[UInt8]?>(nil)

    init(peers: Peers, enclave: any EnclaveAccess, freeze: FreezeKeeper) {
        self.peers = peers
        self.enclave = enclave
        freezes = freeze
    }

    /// Asks all peers, and takes what they have beyond this machine.
    func follow(from own: EnclaveInfo) async -> [Reply] {
        guard let machine = own.machineStatus, let stored = machine.stored else { return [] }
        let replies = await peers.collect(requestIdentifier: Self.identifier) { [self] peer -> Reply? in
            // A gateway also knows the freezes that came while its enclave was down.
            if machine.awaitsFloor, await !freezes.follow(peer) { return .nothing }
            guard let information = try? await peer.information() else { return .nothing }
            guard information.enclaveIdentifier != own.enclaveIdentifier else { return .ownInstance }
            guard let theirs = information.machine?.stored, theirs.quorumKey == stored.quorumKey else {
                return .nothing
            }
            if theirs.manifestNonce > stored.manifestNonce { await takeManifest(theirs.manifestHash, from: peer) }
            if stored.isBehind(theirs) { _ = await freezes.follow(peer) }
            return .stored(theirs)
        }
        return replies
    }

    /// Whether `PEERS` is only this instance. A name proves nothing: an instance that is down may leave the DNS.
    func isAlone(by replies: [Reply]) -> Bool {
        peers.directory.named.isEmpty && !replies.isEmpty && replies.allSatisfy { $0 == .ownInstance }
    }

    private func takeManifest(_ hash: [UInt8], from peer: PeerClient) async {
        // Once the enclave has the new members, an end from before the change no longer counts there.
        _ = await freezes.follow(peer)
        guard let theirs = try? await peer.manifest(MachineCalls.storedManifest) else { return }
        let news = BootStandardRequest(manifestEnvelope: theirs.manifestEnvelope, commitments: theirs.commitments)
        do {
            try await enclave.askMachine(.manifest, news.json, requestIdentifier: Self.identifier)
            peers.logger.notice("stored a peer's manifest", metadata: ["peer": "\(peer.endpoint)"])
        } catch {
            guard refusedManifest.withLock({ exchange(&$0, with: hash) }) != hash else { return }
            peers.logger.warning(
                "the enclave did not store a peer's manifest",
                metadata: ["peer": "\(peer.endpoint)", "reason": "\(Refusal(error).reason)"])
        }
    }
}
