// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// Addresses of 20 bytes, prepared once as the topics of `eth_getLogs`. Each takes about 130 bytes, which copies share.
package struct AddressFilter: Sendable {
    fileprivate static let addressLength = 20

    /// The topics of each call.
    private(set) var groups: [[JSONValue]] = []

    /// - Parameter addresses: each once. Those of another length, such as Solana's, are ignored.
    package init(_ addresses: [[UInt8]] = []) {
        for address in addresses { append(address) }
    }

    /// Adds an address that it doesn't have yet.
    package mutating func append(_ address: [UInt8]) {
        guard address.count == Self.addressLength else { return }
        if groups.isEmpty || groups[groups.count - 1].count == PageSize.mostAddresses { groups.append([]) }
        groups[groups.count - 1].append(TransferEvent.topic(of: address))
    }

    /// The last address takes its place, so that all calls but the last stay full.
    fileprivate mutating func remove(at place: Int) {
        let (group, offset) = place.quotientAndRemainder(dividingBy: PageSize.mostAddresses)
        let last = groups[groups.count - 1].removeLast()
        if offset < groups[group].count { groups[group][offset] = last }
        if groups[groups.count - 1].isEmpty { groups.removeLast() }
    }
}

/// An ``AddressFilter`` whose addresses come and go. No change costs more in a larger one.
package struct AddressSet: Sendable {
    /// Has each address once.
    package private(set) var filter = AddressFilter()
    /// In the filter's order.
    private var addresses: [[UInt8]] = []
    private var places: [[UInt8]: Int] = [:]

    package init() {}

    /// Ignores an address that it has, or that a filter ignores.
    package mutating func insert(_ address: [UInt8]) {
        guard address.count == AddressFilter.addressLength, places[address] == nil else { return }
        places[address] = addresses.count
        addresses.append(address)
        filter.append(address)
    }

    /// Ignores an address that it doesn't have.
    package mutating func remove(_ address: [UInt8]) {
        guard let place = places.removeValue(forKey: address) else { return }
        filter.remove(at: place)
        let last = addresses.removeLast()
        guard place < addresses.count else { return }
        addresses[place] = last
        places[last] = place
    }
}
