// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// For each chain and address, the position of the last signature with a payment ID that has left a gateway. A journal
/// that hasn't read the log up to there gets no signature, so two journals can't both pay one ID.
///
/// It guards against accidents, not thieves. It's only in memory, because a new process accepts no earlier position.
package struct LogFloors: Sendable {
    private let gateway: String
    private let capacity: Int
    /// Counts the raises.
    private var newest: UInt64 = 0
    private var floorOfAll: UInt64 = 0
    /// By hashes, so that no header can make an entry large. A collision only causes another reading.
    private var floors: [Int: UInt64] = [:]

    /// - Parameter gateway: digits that no other process has.
    package init(gateway: String, capacity: Int = 10_000) {
        self.gateway = gateway
        self.capacity = capacity
    }

    /// It's valid for a reading that begins once all entries so far are on the disk.
    package var position: String { "\(gateway)-\(newest)" }

    /// Whether the claim's reader has seen every such signature of its address.
    package func admits(_ claim: LogClaim) -> Bool {
        let keys = [Self.key(claim.address, on: claim.chain), Self.key(claim.address, on: nil)]
        let floor = keys.compactMap { floors[$0] }.reduce(floorOfAll, max)
        let own = claim.positions.first { LogClaim.gateway(of: $0) == gateway[...] }
        return own.flatMap { UInt64($0.dropFirst(gateway.count + 1)) }.map((floor...newest).contains) ?? false
    }

    /// Records a signature with a payment ID.
    ///
    /// - Parameter claim: nil if the request had none. The floor then rises on every chain.
    /// - Returns: false if it must be withheld, because another signature has overtaken it. Then nothing has changed.
    package mutating func release(by address: String, under claim: LogClaim?) -> Bool {
        if let claim, !admits(LogClaim(chain: claim.chain, address: address, positions: claim.positions)) {
            return false
        }
        if floors.count >= capacity { raiseAll() }
        newest += 1
        floors[Self.key(address, on: claim?.chain)] = newest
        return true
    }

    /// For when another gateway may have signed since the last reading.
    package mutating func raiseAll() {
        newest += 1
        floorOfAll = newest
        floors = [:]
    }

    private static func key(_ address: String, on chain: String?) -> Int { [address.lowercased(), chain].hashValue }
}
