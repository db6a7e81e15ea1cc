// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import HTTPClient
import Logging
import NIOCore
import Protocol
import ServiceLifecycle
import Synchronization

/// Gives the enclave's grant to a peer when the gateway stops, or cannot write its audit log. So neither a rolling
/// update nor one full disk needs a member.
final class GrantHandover: Sendable {
    /// How long peers get to catch up with the rules, and to take a grant that is already dropped. Both
    /// waits fit into the five seconds that a gateway has to stop.
    private static let patience = Duration.milliseconds(2200)
    private static let pause = Duration.milliseconds(100)
    /// The name of a dead peer can take longer to fail than the gateway has to stop. This wait comes before the
    /// other two, and shortens the time that is left for them.
    private static let lookupLimit = Duration.seconds(2)
    private static let identifier = "handover"

    private let peers: Peers
    private let enclave: any EnclaveAccess
    private let audit: AuditWriter?
    private let fence: LogFence?
    private let stops = Atomic(false)

    init(peers: Peers, enclave: any EnclaveAccess, audit: AuditWriter?, fence: LogFence?) {
        self.peers = peers
        self.enclave = enclave
        self.audit = audit
        self.fence = fence
    }

    /// Refuses a grant that this instance could not spend.
    func requireFitToHold() async throws {
        guard !stops.load(ordering: .relaxed) else {
            throw RequestError(.busy, message: "This gateway is shutting down.")
        }
        guard await !lacksAuditLog() else { throw AuditWriter.unavailable }
        if let obstacle = try? await information(within: .seconds(1)).machineStatus?.obstacle { throw obstacle }
    }

    /// Only development signs without `AUDIT_FILE`.
    private func lacksAuditLog() async -> Bool {
        if let audit { return !audit.isWritable }
        return (try? await information(within: .seconds(1)))?.mode == .production
    }

    /// Hands over whenever the audit log fails, and at the signal to stop. One task does both, so that the signal
    /// cannot interrupt a grant on its way.
    struct WhileServing: ServiceLifecycle.Service {
        let handover: GrantHandover

        func run() async {
            while (try? await cancelWhenGracefulShutdown({ try await Task.sleep(for: .seconds(1)) })) != nil {
                guard await handover.lacksAuditLog(), let own = try? await handover.information(within: .seconds(1))
                else { continue }
                _ = await handover.handOver(from: own)
            }
            guard !Task.isCancelled else { return }
            handover.stops.store(true, ordering: .relaxed)
            // A stalled enclave gets all but the last of the five seconds.
            await handover.handOverAtStop(waiting: .seconds(4))
        }
    }

    /// Tries again after the ports have closed, also for a grant that was already on its way here.
    struct AfterServing: ServiceLifecycle.Service {
        let handover: GrantHandover

        func run() async {
            guard (try? await gracefulShutdown()) != nil else { return }
            await handover.handOverAtStop(waiting: .seconds(1))
        }
    }

    private func information(within limit: Duration) async throws -> EnclaveInfo {
        try await withTimeLimit(limit) { [enclave] in
            try await enclave.ask(.info, NoFields(), requestIdentifier: Self.identifier)
        }
    }

    /// Each try warns, because the time to stop may end before the next one.
    private func handOverAtStop(waiting limit: Duration) async {
        let hint: Logger.Metadata = [
            "hint": "leave the enclave running and restart its gateway, or have members run renclave budget grant"
        ]
        guard let own = try? await information(within: limit) else {
            return peers.logger.warning(
                "the enclave is not responding, so any budget grant it holds cannot be handed over to a peer",
                metadata: hint)
        }
        if own.machine != nil { await waitForExpectedGrant() }
        guard await !handOver(from: own) else { return }
        guard own.machine == nil else {
            return peers.logger.notice(
                "the budget grant stays on this machine; its enclave must be unlocked again within an hour to keep it")
        }
        peers.logger.warning(
            "no peer can take over the budget grant; it will be lost when this enclave stops", metadata: hint)
    }

    /// If a whole fleet of servers stops at once, a grant on its way must still reach a disk.
    private func waitForExpectedGrant() async {
        let end = ContinuousClock.now + .seconds(1)
        while ContinuousClock.now < end, (try? await information(within: .seconds(1)))?.run?.custody == .expected {
            guard (try? await Task.sleep(for: Self.pause)) != nil else { return }
        }
    }

    /// - Returns: false if the enclave still holds a grant.
    private func handOver(from own: EnclaveInfo) async -> Bool {
        guard own.run?.grant != nil else { return true }
        // A server gives only what it can erase from its disk, and a challenge in vain would block the peer's ticket.
        if let machine = own.machineStatus, !machine.isWritable { return false }
        return await peers.withClients(requestIdentifier: Self.identifier, lookupLimit: Self.lookupLimit) { clients in
            for peer in await receivers(among: clients, for: own) {
                guard let challenge = try? await peer.ask(BudgetCalls.challenge),
                    let handover = try? await enclave.perform(.give, challenge, requestIdentifier: Self.identifier)
                else { continue }
                // A signer that the peer refuses from now on must find this enclave's last signatures in its log.
                await fence?.awaitAdmittedRequests()
                try? await audit?.written(nil, on: peers.eventLoopGroup.any()).get()
                await deliver(handover, to: peer)
                return true
            }
            return false
        }
    }

    /// The ready peers with this key, those with the newest rules first. One with older rules would sign nothing until
    /// it has caught up, so this waits for that. A server with a problem, such as its removal, is left out.
    private func receivers(among clients: [PeerClient], for own: EnclaveInfo) async -> [PeerClient] {
        let end = ContinuousClock.now + Self.patience
        let version = Int64(clamping: own.rules?.version ?? 0)
        while true {
            let ready = await clients.collect(until: { _ in false }) { peer -> (peer: PeerClient, version: Int64)? in
                guard let theirs = try? await peer.information(), theirs.phase == .applicationReady,
                    theirs.fingerprint == own.quorum?.fingerprint, theirs.enclaveIdentifier != own.enclaveIdentifier,
                    theirs.machine?.obstacle == nil, theirs.machine?.problem == nil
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
        let start = ContinuousClock.now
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
                "handed over the budget grant to a peer", metadata: ["peer": "\(peer.endpoint)"])
        } while await Self.pauses(since: start)
        peers.logger.error(
            "the budget grant was lost during the handover; members must run renclave budget grant", metadata: metadata)
    }

    /// A gateway that goes on serving tries for as long as the message is valid.
    private static func pauses(since start: ContinuousClock.Instant) async -> Bool {
        let limit = Task.isShuttingDownGracefully ? patience : .milliseconds(Limits.handoverMilliseconds)
        guard ContinuousClock.now < start + limit else { return false }
        return (try? await Task.sleep(for: pause)) != nil
    }
}
