// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SecretMemory

/// Shares of one secret in QuorumOS's layout: x (one byte, 1 to 255), then one byte for each byte of the secret.
///
/// They are in one locked allocation, which is zeroed at the end. It accepts any shares, right or wrong; only
/// combining checks them, all together.
package struct ShareCollection: ~Copyable, Sendable {
    /// Bytes of a share of a master seed, which is 32 bytes.
    package static let seedShareBytes = 33

    /// The largest number of shares of one secret: an x is a non-zero byte.
    package static let maximumCount = 255

    /// Bytes of each share, including its x.
    package let shareBytes: Int

    /// The number of shares in the collection.
    package internal(set) var count = 0

    private let capacity: Int
    private var storage: SecretBytes

    /// Reserves memory for `capacity` shares of `shareBytes` each; the collection starts empty.
    ///
    /// - Throws: ``QuorumError/tooManyShares`` if `capacity` is not 0 to 255, ``QuorumError/badShare`` if `shareBytes`
    ///   is negative, ``QuorumError/memory(_:)``.
    package init(capacity: Int, shareBytes: Int, memory: SecretSupply = .guarded) throws(QuorumError) {
        guard (0...Self.maximumCount).contains(capacity) else { throw .tooManyShares }
        guard shareBytes >= 0 else { throw .badShare }
        let (bytes, overflow) = capacity.multipliedReportingOverflow(by: shareBytes)
        guard !overflow else { throw .memory(.tooLarge) }
        // The arena has few larger slots.
        let storage = try (bytes <= 1024 ? memory : .guarded).secret(max(bytes, 1))
        self.capacity = capacity
        self.shareBytes = shareBytes
        self.storage = storage
    }

    /// Adds a copy of a share.
    ///
    /// - Throws: ``QuorumError/badShare`` if it has another length, ``QuorumError/tooManyShares`` if the collection is
    ///   full. Its x and its values are not checked.
    package mutating func append(_ share: borrowing Span<UInt8>) throws(QuorumError) {
        guard share.count == shareBytes else { throw .badShare }
        guard count < capacity else { throw .tooManyShares }
        let offset = count * shareBytes
        storage.withMutableBytes { $0.copy(share, at: offset) }
        count += 1
    }

    /// Lends one share; they keep the order in which they were added.
    package borrowing func withShare<Result: ~Copyable, Failure: Error>(
        at index: Int,
        _ body: (borrowing Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        precondition((0..<count).contains(index), "a share that is not there")
        return try withShares(index..<index + 1, body)
    }
}

// MARK: All shares as one span

extension ShareCollection {
    /// Lends consecutive shares.
    borrowing func withShares<Result: ~Copyable, Failure: Error>(
        _ range: Range<Int>,
        _ body: (borrowing Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let bytes = range.lowerBound * shareBytes..<range.upperBound * shareBytes
        return try storage.withBytes { (all) throws(Failure) in try body(all.extracting(bytes)) }
    }

    /// Lends the memory of all shares up to the capacity.
    mutating func withMutableShares(_ body: (inout MutableSpan<UInt8>) -> Void) {
        storage.withMutableBytes(body)
    }

    /// The x of each share.
    borrowing func identifiers() -> [UInt8] {
        storage.withBytes { bytes in (0..<count).map { bytes[$0 * shareBytes] } }
    }
}
