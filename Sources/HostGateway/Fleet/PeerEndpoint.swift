// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPClient

/// One instance behind a peer's name.
struct PeerEndpoint: Hashable, Sendable {
    let peer: PeerAddress
    /// IPv4, or IPv6 without brackets. It is nil if the name doesn't resolve: such a peer is unreachable, not removed.
    let address: String?

    /// A certificate is for the name. The client connects to the address, so the name is not looked up again.
    var origin: HTTPOrigin? {
        address.map { HTTPOrigin(host: peer.host, address: $0, port: peer.port, isEncrypted: peer.isSecure) }
    }

    /// With the address. It is the same for all names of one instance.
    var url: String {
        "\(peer.isSecure ? "https" : "http")://\(PeerAddress.bracketed(address ?? peer.host)):\(peer.port)"
    }
}

extension PeerEndpoint: CustomStringConvertible {
    var description: String {
        guard let address, !peer.isNumeric else { return "\(peer)" }
        return "\(peer) at \(address)"
    }
}
