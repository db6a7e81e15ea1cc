// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import HTTPClient
import Logging
import Protocol
import ServiceLifecycle
import Synchronization

/// Gives the enclave's grant to a peer when the gateway stops, so that a rolling update needs no member.
final class GrantHandover: Sendable {
    /// How long peers get to catch up with the rules, and to take a grant that is already dropped. Both
    /// waits fit into the five seconds that a gateway has to stop.
    private static let patience = Duration.milliseconds(2200)
    private static let pause = Duration.milliseconds(100)
    private static let identifier = "handover"

    private let peers: Peers
    private let enclave: any JoiningEnclave
    private let stops = Atomic(false)

    init(peers: Peers, enclave: any JoiningEnclave) {
        self.peers = peers
        self.enclave = enclave
    }

    /// A gateway that stops takes no grant.
    var isStopping: Bool { stops.load(ordering: .relaxed) }

    /// Hands over when its turn to stop comes. It runs twice: at the signal, and after the ports have closed, for a
    /// grant that was already on its way here.
    struct AtShutdown: ServiceLifecycle.Service {
        let handover: GrantHandover
        let isLastChance: Bool

        func run() async {
            guard (try? await gracefulShutdown()) != nil else { return }
            handover.stops.store(true, ordering: .relaxed)
            guard await !handover.handOver(), isLastChance else { return }
            handover.peers.logger.warning("no peer can take the grant for the budgets; it ends with this enclave")
        }
    }

    /// - Returns: false if the enclave still holds a grant.
    private func handOver() async -> Bool {
        let own = try? await withTimeLimit(.seconds(1)) { [enclave] in
            try await enclave.ask(.info, NoFields(), requestIdentifier: Self.identifier)
        }
        guard let own, own.run?.grant != nil else { return true }
        return await peers.withClients(requestIdentifier: Self.identifier) { clients in
            for peer in await receivers(among: clients, for: own) {
                guard let challenge = try? await peer.ask(BudgetCalls.challenge),
                    let handover = try? await enclave.perform(.give, challenge, requestIdentifier: Self.identifier)
                else { continue }
                await deliver(handover, to: peer)
                return true
            }
            return false
        }
    }

    /// The ready peers with this key, those with the newest rules first. One with older rules would sign nothing until
    /// it has caught up, so this waits for that.
    private func receivers(among clients: [PeerClient], for own: EnclaveInfo) async -> [PeerClient] {
        let end = ContinuousClock.now + Self.patience
        let version = Int64(clamping: own.rules?.version ?? 0)
        while true {
            let ready = await clients.collect(until: { _ in false }) { peer -> (peer: PeerClient, version: Int64)? in
                guard let theirs = try? await peer.information(), theirs.phase == .applicationReady,
                    theirs.fingerprint == own.quorum?.fingerprint, theirs.enclaveIdentifier != own.enclaveIdentifier
                else { return nil }
                return (peer, theirs.rulesVersion ?? 0)
            }.sorted { $0.version > $1.version }
            guard ready.first?.version ?? version < version, ContinuousClock.now < end,
                (try? await Task.sleep(for: Self.pause)) != nil
            else { return ready.map(\.peer) }
        }
    }

    /// The grant now exists only in this message.
    private func deliver(_ handover: SignedText, to peer: PeerClient) async {
        let end = ContinuousClock.now + Self.patience
        var metadata: Logger.Metadata = ["peer": "\(peer.endpoint)"]
        repeat {
            do throws(JoinFailure.Cause) {
                _ = try await peer.ask(BudgetCalls.handover, body: handover.json)
            } catch .refused(_, Reason.handoverUsed.rawValue) {
                // An earlier try has arrived.
            } catch {
                metadata["cause"] = "\(error)"
                continue
            }
            return peers.logger.notice(
                "handed the grant for the budgets to a peer", metadata: ["peer": "\(peer.endpoint)"])
        } while await Self.pauses(before: end)
        peers.logger.error(
            "the grant for the budgets was lost on its way; members run renclave budget grant", metadata: metadata)
    }

    private static func pauses(before end: ContinuousClock.Instant) async -> Bool {
        guard ContinuousClock.now < end else { return false }
        return (try? await Task.sleep(for: pause)) != nil
    }
}
