// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// Addresses of 20 bytes, prepared once as the topics of `eth_getLogs`. Each takes about 130 bytes, which copies share.
package struct AddressFilter: Sendable {
    /// The topics of each call.
    private(set) var groups: [[JSONValue]] = []

    /// - Parameter addresses: each once. Those of another length, such as Solana's, are ignored.
    package init(_ addresses: [[UInt8]] = []) {
        for address in addresses { append(address) }
    }

    /// Adds an address that it doesn't have yet.
    package mutating func append(_ address: [UInt8]) {
        guard address.count == 20 else { return }
        if groups.isEmpty || groups[groups.count - 1].count == PageSize.mostAddresses { groups.append([]) }
        groups[groups.count - 1].append(TransferEvent.topic(of: address))
    }
}
