// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// Brings what the gateways of peers keep about freezes to this one, whichever of their enclaves are locked or down.
struct FreezeFollower: EnclaveObserver {
    static let identifier = "freeze"
    static let interval = Duration.seconds(2)

    let peers: Peers
    let keeper: FreezeKeeper

    func observe(_ info: EnclaveInfo?) async -> Duration {
        await peers.withEach(requestIdentifier: Self.identifier) { _ = await follow($0) }
        return Self.interval
    }

    /// - Returns: whether the peer has responded.
    func follow(_ peer: PeerClient) async -> Bool {
        guard let theirs = try? await GrantOfferRoutes.freezes(of: peer) else { return false }
        await keeper.receive(theirs)
        return true
    }
}
