// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// One instance behind a peer's name.
struct PeerEndpoint: Hashable, Sendable {
    let peer: PeerAddress
    /// IPv4, or IPv6 without brackets.
    let address: String

    /// The URL with the address, so that the name is not looked up again.
    var url: String {
        // A certificate is for the name. The client then connects to the address.
        peer.isSecure ? "\(peer)" : "http://\(PeerAddress.bracketed(address)):\(peer.port)"
    }
}

extension PeerEndpoint: CustomStringConvertible {
    var description: String {
        peer.isNumeric ? "\(peer)" : "\(peer) at \(address)"
    }
}
