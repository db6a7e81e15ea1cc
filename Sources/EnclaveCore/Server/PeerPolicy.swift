// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux

/// Which users may connect, based on the kernel's information about the peer.
package struct PeerPolicy: Sendable {
    /// The uid that an unmapped user of another namespace appears to have; never admitted.
    static let unmappedUser: UInt32 = 65534

    private let admitted: Set<UInt32>

    /// - Parameters:
    ///   - ownUser: the enclave's uid; nil on a server, where that user can read the machine's identity.
    ///   - others: `ENCLAVE_ALLOWED_UIDS`.
    package init(ownUser: UInt32?, others: Set<UInt32>) {
        var users = others
        if let ownUser { users.insert(ownUser) }
        admitted = users.subtracting([Self.unmappedUser])
    }

    func admits(_ user: UInt32) -> Bool {
        admitted.contains(user)
    }

    /// The peer's uid and pid; `nil` if the kernel does not report them.
    static func peer(of descriptor: Int32) -> (user: UInt32, process: Int32)? {
        var peer = renclave_peer()
        guard unsafe renclave_peer_credentials(descriptor, &peer) == 0 else { return nil }
        return (peer.uid, peer.pid)
    }
}
