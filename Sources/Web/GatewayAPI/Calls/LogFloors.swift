// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// For each chain and address, the position of the last stop, or the last signature with a payment ID that has left a
/// gateway. A journal that hasn't read the log up to there gets no signature, so it can't pay an ID that another one
/// has paid or stopped.
///
/// Requests for one chain and address take turns, and are judged before the enclave gets them. So no signature is ever
/// withheld for its position: the log couldn't tell it from one that was released.
///
/// It guards against accidents, not thieves. It's only in memory, because a new process accepts no earlier position.
package struct LogFloors: Sendable {
    /// A hash of a chain and an address, so that no header can make an entry large. A collision only causes a delay.
    package struct Key: Hashable, Sendable {
        private let digest: Int

        /// - Parameter chain: nil for every chain.
        fileprivate init(_ address: String, on chain: String?) { digest = [address.lowercased(), chain].hashValue }
    }

    /// What happens to a request with a claim.
    package enum Verdict: Equatable, Sendable {
        /// It has this turn, and must end it.
        case admitted(Key)
        /// It must ask again once another request has ended this turn.
        case waits(Key)
        case unread
    }

    private static let millisecondsPerDay: Int64 = 86_400_000

    private let gateway: String
    private let capacity: Int
    /// Counts the raises.
    private var newest: UInt64 = 0
    private var floorOfAll: UInt64 = 0
    private var floors: [Key: UInt64] = [:]
    /// In milliseconds since 1970; nil before the first request.
    private var outdatedAt: Int64?
    /// Of the admitted requests.
    package private(set) var turns: Set<Key> = []

    /// - Parameter gateway: digits that no other process has.
    package init(gateway: String, capacity: Int = 10_000) {
        self.gateway = gateway
        self.capacity = capacity
    }

    /// It's valid for a reading that begins once all entries so far are on the disk.
    package var position: String { "\(gateway)-\(newest)" }

    /// Whether the claim's reader has seen every such signature of its address.
    package func accepts(_ claim: LogClaim) -> Bool {
        let keys = [Key(claim.address, on: claim.chain), Key(claim.address, on: nil)]
        let floor = keys.compactMap { floors[$0] }.reduce(floorOfAll, max)
        let number = ownPosition(in: claim).flatMap { UInt64($0.dropFirst(gateway.count + 1)) }
        return number.map((floor...newest).contains) ?? false
    }

    /// Call it each time before the enclave gets a request. One that is below the floor waits too, so that the
    /// position in its refusal covers the admitted one.
    package mutating func admit(_ claim: LogClaim) -> Verdict {
        let key = Key(claim.address, on: claim.chain)
        guard !turns.contains(key) else { return .waits(key) }
        guard accepts(claim) else { return .unread }
        turns.insert(key)
        return .admitted(key)
    }

    /// Raises the floor for a signature with a payment ID or for stops, before its turn ends.
    ///
    /// - Parameter claim: nil if the request had none. The floor then rises on every chain, as it does if the claim
    ///   names another address.
    /// - Returns: the claim's next position; nil in those two cases. It stays below the floor if that has risen during
    ///   the turn.
    package mutating func raise(for address: String, under claim: LogClaim?) -> String? {
        guard let claim, claim.address.lowercased() == address.lowercased() else {
            raise(Key(address, on: nil))
            return nil
        }
        let hasReadAll = accepts(claim)
        raise(Key(address, on: claim.chain))
        return hasReadAll ? position : ownPosition(in: claim)
    }

    /// A turn can end before its entry is on the disk, because no one gets a position that reaches the new floor until
    /// then.
    ///
    /// - Parameter isUnanswered: whether the enclave may have signed without responding.
    package mutating func endTurn(_ key: Key, isUnanswered: Bool) {
        if isUnanswered { raise(key) }
        turns.remove(key)
    }

    /// For when another gateway may have signed since the last reading.
    package mutating func raiseAll() {
        newest += 1
        floorOfAll = newest
        floors = [:]
    }

    /// Raises all floors once a day. Holds and rejections raise none, and the inbox reports them for only three days,
    /// so a journal must have read them in the log by then.
    package mutating func outdateOldPositions(at now: Int64) {
        guard let last = outdatedAt else { return outdatedAt = now }
        guard now - last >= Self.millisecondsPerDay else { return }
        outdatedAt = now
        raiseAll()
    }

    private mutating func raise(_ key: Key) {
        if floors.count >= capacity { raiseAll() }
        newest += 1
        floors[key] = newest
    }

    private func ownPosition(in claim: LogClaim) -> String? {
        claim.positions.first { LogClaim.gateway(of: $0) == gateway[...] }
    }
}
