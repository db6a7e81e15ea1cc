// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks
import Primitives
package import SecretMemory
import Synchronization

/// 32 bytes that name something, without a block of memory of their own. Small blocks that outlive their call would
/// break up the heap, and slow every allocation of a signature.
package struct InlineDigest: Hashable, Sendable {
    private var words = SIMD4<UInt64>.zero

    /// Any other length is hashed, so the digest of ``bytes`` is this digest again.
    package init(_ digest: [UInt8]) {
        let bytes = digest.count == 32 ? digest : SHA256.digest(digest)
        for word in 0..<4 {
            words[word] = (0..<8).reduce(0) { $0 | UInt64(bytes[8 * word + $1]) << (8 * $1) }
        }
    }

    package var bytes: [UInt8] { (0..<32).map { UInt8(truncatingIfNeeded: words[$0 / 8] >> ($0 % 8 * 8)) } }
}

/// Many wallets in little memory, all of which is locked at the start. Of each wallet it keeps the two master keys, and
/// the key that was used last.
package final class WalletShelf: Sendable {
    /// The locked memory for one wallet.
    package static let bytesPerWallet = 3 * ExtendedKey.materialBytes

    /// What is not secret of a wallet.
    private struct Label {
        let name: InlineDigest
        let identifier: InlineBytes<32>
        let fingerprint: InlineBytes<4>
        let lastUsed: KeyLabel?
    }

    private struct KeyLabel {
        typealias Steps = InlineList<10, UInt32>

        let curve: Curve
        let steps: Steps
        /// Empty if it has not been computed.
        let point: InlineBytes<65>
    }

    /// A wallet has the same place in the keys and in both lists.
    private struct State: ~Copyable {
        var keys: SecretBuffer
        var labels: [Label] = []
        /// The values of ``clock`` when the wallets were last used.
        var usedAt: [UInt64] = []
        var places: [InlineDigest: Int] = [:]
        var clock: UInt64 = 0

        mutating func touch(_ place: Int) {
            clock += 1
            usedAt[place] = clock
        }

        /// Gives a label its old place, a free one, or that of the wallet that was not used for the longest time.
        mutating func place(_ label: Label, capacity: Int) -> Int {
            if places[label.name] == nil, labels.count < capacity {
                places[label.name] = labels.count
                labels.append(label)
                usedAt.append(0)
            }
            let place = places[label.name] ?? usedAt.indices.min { usedAt[$0] < usedAt[$1] } ?? 0
            if labels[place].name != label.name {
                places[labels[place].name] = nil
                places[label.name] = place
            }
            labels[place] = label
            touch(place)
            return place
        }
    }

    /// How many wallets it holds at most.
    package let capacity: Int
    private let state: Mutex<State>

    /// - Parameter capacity: at least 1.
    package init(capacity: Int) throws(SecretMemoryError) {
        self.capacity = capacity
        var state = State(keys: try SecretBuffer(count: capacity * Self.bytesPerWallet))
        // Lists that grow leave their earlier blocks in the heap.
        state.labels.reserveCapacity(capacity)
        state.usedAt.reserveCapacity(capacity)
        state.places.reserveCapacity(capacity)
        self.state = Mutex(state)
    }

    /// Keeps a wallet's keys. They overwrite those of the wallet that has to leave. An imported key is quick to open
    /// again, and is not kept.
    package func put(_ wallet: Wallet, as name: InlineDigest) {
        guard case .tree(let secp256k1, let ed25519) = wallet.keys else { return }
        let key = wallet.lastUsed.flatMap { $0.path.steps.count <= KeyLabel.Steps.capacity ? $0 : nil }
        let label = Label(
            name: name, identifier: InlineBytes(wallet.names.identifier),
            fingerprint: InlineBytes(wallet.names.fingerprint),
            lastUsed: key.map {
                KeyLabel(curve: $0.curve, steps: InlineList($0.path.steps), point: InlineBytes($0.pointIfKnown ?? []))
            })
        state.withLock { state in
            let start = state.place(label, capacity: capacity) * Self.bytesPerWallet
            state.keys.wipe(start..<start + Self.bytesPerWallet)
            for (index, key) in [secp256k1, ed25519, key].enumerated() {
                key?.material.withBytes { material in
                    state.keys.withMutableBytes { $0.copy(material, at: start + index * ExtendedKey.materialBytes) }
                }
            }
        }
    }

    /// A copy of a wallet; nil if it is not here.
    ///
    /// - Throws: `SecretMemoryError` if `memory` has no room for its keys.
    package func wallet(named name: InlineDigest, memory: SecretSupply) throws -> Wallet? {
        try state.withLock { state in
            guard let place = state.places[name] else { return nil }
            state.touch(place)
            let (label, start) = (state.labels[place], place * Self.bytesPerWallet)
            return try state.keys.withBytes {
                try Self.wallet(label, $0.extracting(start..<start + Self.bytesPerWallet), memory)
            }
        }
    }

    /// Zeroes all keys.
    package func clear() {
        state.withLock { state in
            state.keys.wipe(0..<state.labels.count * Self.bytesPerWallet)
            state.labels.removeAll(keepingCapacity: true)
            state.usedAt.removeAll(keepingCapacity: true)
            state.places.removeAll(keepingCapacity: true)
        }
    }

    private static func wallet(_ label: Label, _ keys: Span<UInt8>, _ memory: SecretSupply) throws -> Wallet {
        func key(_ index: Int, on curve: Curve, steps: [UInt32] = [], point: [UInt8] = []) throws -> ExtendedKey {
            let start = index * ExtendedKey.materialBytes
            return try ExtendedKey(
                material: keys.extracting(start..<start + ExtendedKey.materialBytes),
                at: DerivationPath(hardened: [], then: steps), on: curve, point: point.isEmpty ? nil : point,
                memory: memory)
        }
        var lastUsed: ExtendedKey?
        if let last = label.lastUsed {
            lastUsed = try key(2, on: last.curve, steps: last.steps.elements, point: last.point.elements)
        }
        return Wallet(
            names: WalletNames(identifier: label.identifier.elements, fingerprint: label.fingerprint.elements),
            masters: (try key(0, on: .secp256k1), try key(1, on: .ed25519)), lastUsed: lastUsed, memory: memory)
    }
}

private typealias InlineBytes<let capacity: Int> = InlineList<capacity, UInt8>

/// A few numbers, without a block of memory of their own.
private struct InlineList<let capacity: Int, Number: FixedWidthInteger & Sendable>: Sendable {
    private var storage = InlineArray<capacity, Number>(repeating: 0)
    private let count: UInt8

    /// - Parameter elements: at most the capacity.
    init(_ elements: [Number]) {
        for place in elements.indices { storage[place] = elements[place] }
        count = UInt8(elements.count)
    }

    var elements: [Number] { (0..<Int(count)).map { storage[$0] } }
}
