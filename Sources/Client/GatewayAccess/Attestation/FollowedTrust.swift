// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
package import Quorum
import QuotedText
package import Rules
package import Session
import Synchronization

/// Finds later manifests that the members stand behind.
package protocol ManifestFollower: Sendable {
    /// The machines whose removal it has seen, even if it can't advance that far yet.
    var removedMachines: [Machine] { get }

    /// Looks for removed machines.
    func refresh(at gateway: GatewayClient) async

    /// Trust in the enclaves of the newest wanted manifest that follows the present one; nil if there is none.
    func trust(
        after present: CheckedManifest, at gateway: GatewayClient, where isWanted: (CheckedManifest) -> Bool
    ) async -> LaterTrust?
}

/// Trust under a later manifest, which is adopted only once the enclave has shown that it is that far.
package struct LaterTrust: Sendable {
    let trust: EnclaveTrust
    let predecessor: CheckedManifest
    let record: @Sendable () -> Void

    /// - Parameter record: called when it is adopted.
    package init(_ trust: EnclaveTrust, after predecessor: CheckedManifest, record: @escaping @Sendable () -> Void) {
        self.trust = trust
        self.predecessor = predecessor
        self.record = record
    }
}

/// An ``EnclaveTrust`` that advances when the enclave shows a later release or later members. It never goes back.
package final class FollowedTrust: Sendable {
    private let trust: Mutex<EnclaveTrust>
    /// The root certificate behind each verified live key.
    private let roots = Mutex<[[UInt8]: [UInt8]]>([:])
    private let follower: (any ManifestFollower)?

    /// - Parameter follower: nil to stay with this manifest.
    package init(_ trust: EnclaveTrust, follower: (any ManifestFollower)? = nil) {
        self.trust = Mutex(trust)
        self.follower = follower
    }

    /// The user's present manifest.
    package var manifest: CheckedManifest { current.manifest }

    private var current: EnclaveTrust { trust.withLock { $0 } }

    /// The key with which the enclave proves its answers, from a fresh document.
    package func liveKey(from gateway: GatewayClient) async throws(CommandFailure) -> VouchedKey {
        let nonce = try AttestationNonce.fresh()
        let document = try await gateway.attestation(nonce: nonce)
        if manifest.level.isServer { await follower?.refresh(at: gateway) }
        let vouched = try await liveKey(in: document, nonce: nonce, from: gateway)
        guard let root = try? AttestationDocument(parsing: document).certificateBundle.first else { throw .forged }
        roots.withLock { $0[vouched.key.bytes] = root }
        if let machine = removedMachine(behind: vouched.key) {
            throw .failed(
                "The members have removed this machine, \(machine.name.quoted), so it's no longer trusted.",
                hint: "Use the gateway of another machine.")
        }
        return vouched
    }

    /// The machine of a key from ``liveKey(from:)``, if it has been removed since.
    func removedMachine(behind key: QuorumPublicKey) -> Machine? {
        let root = roots.withLock { $0[key.bytes] }
        return follower?.removedMachines.first { $0.certificate == root }
    }

    private func liveKey(
        in document: [UInt8], nonce: [UInt8], from gateway: GatewayClient
    ) async throws(CommandFailure) -> VouchedKey {
        do {
            return try await current.liveKey(in: document, nonce: nonce)
        } catch {
            let claimed = (try? AttestationDocument(parsing: document))?.userData
            guard let later = await follower?.trust(after: manifest, at: gateway, where: { $0.hash == claimed }) else {
                // Another call may have advanced meanwhile.
                return try await current.liveKey(in: document, nonce: nonce)
            }
            let key = try await later.trust.liveKey(in: document, nonce: nonce)
            adopt(later)
            return key
        }
    }

    /// Reads the response of `GET /rules`, and verifies its approvals with the newest members who have given them.
    package func rules(in answer: [UInt8], from gateway: GatewayClient) async throws(HeldRulesFlaw) -> SigningRules {
        func isApproved(under manifest: CheckedManifest) -> Bool {
            (try? SigningRules.held(in: answer, under: manifest)) != nil
        }
        let present = manifest
        // First without a change of release, which may not be installed yet.
        await advance(at: gateway) { $0.hasBuild(of: present) && isApproved(under: $0) }
        if !isApproved(under: manifest) { await advance(at: gateway, to: isApproved) }
        return try SigningRules.held(in: answer, under: manifest)
    }

    private func advance(at gateway: GatewayClient, to isWanted: (CheckedManifest) -> Bool) async {
        if let later = await follower?.trust(after: manifest, at: gateway, where: isWanted) { adopt(later) }
    }

    private func adopt(_ later: LaterTrust) {
        trust.withLock { trust in
            guard trust.manifest.hash == later.predecessor.hash else { return }
            trust = later.trust
            later.record()
        }
    }
}
