// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Networks
import Protocol
import TextFormats

/// The steps from a wallet's master key to one of its keys (BIP32).
package struct DerivationPath: Hashable, Sendable, CustomStringConvertible {
    /// The bit that marks a hardened step.
    package static let hardened: UInt32 = 1 << 31
    private static let deepest = 10

    package private(set) var steps: [UInt32]

    package init(hardened first: [UInt32], then rest: [UInt32] = []) {
        steps = first.map { $0 | Self.hardened } + rest
    }

    package init(steps: [UInt32], field: String) throws(RequestError) {
        guard steps.count <= Self.deepest else {
            throw RequestError(.pathTooDeep, field, "has more than \(Self.deepest) derivation steps")
        }
        self.steps = steps
    }

    /// Reads a text such as `m/44'/60'/0'/0/0`; `h` may stand for `'`.
    package init(_ text: String) throws(RequestError) {
        let parts = Array(text.utf8).split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        let steps = parts.dropFirst().compactMap(Self.step)
        guard parts.first == [UInt8(ascii: "m")], steps.count == parts.count - 1 else {
            throw RequestError(
                .badPath, "path", "is not a valid derivation path",
                hint: "use the format m/44'/60'/0'/0/0, with numbers below 2147483648")
        }
        try self.init(steps: steps, field: "path")
    }

    private static func step(_ text: ArraySlice<UInt8>) -> UInt32? {
        let isHardened = text.last == UInt8(ascii: "'") || text.last == UInt8(ascii: "h")
        let digits = text.dropLast(isHardened ? 1 : 0)
        guard (1...10).contains(digits.count), digits.allSatisfy({ $0 &- 0x30 < 10 }) else { return nil }
        let number = digits.reduce(0) { $0 * 10 + Int($1 - 0x30) }
        return number < hardened ? UInt32(number) | (isHardened ? hardened : 0) : nil
    }

    package var description: String {
        var text: [UInt8] = []
        text.append(atMost: 1 + 12 * steps.count) { output in
            output.append(literal: "m")
            for step in steps {
                output.append(literal: "/")
                output.append(digitsOf: UInt64(step % Self.hardened))
                if step >= Self.hardened { output.append(literal: "'") }
            }
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// The first step, if it is hardened (BIP43).
    package var purpose: UInt32? { hardenedStep(0) }
    /// The second step, if it is hardened (BIP44).
    package var coinType: UInt32? { hardenedStep(1) }
    /// The third step, if it is hardened (BIP44).
    package var accountNumber: UInt32? { hardenedStep(2) }

    /// The first three steps.
    package var account: DerivationPath { prefix(3) }
    /// Whether a branch and an index can follow.
    package var hasRoomForAddresses: Bool { steps.count + 2 <= Self.deepest }

    /// nil for the master key.
    package var parent: DerivationPath? { steps.isEmpty ? nil : prefix(steps.count - 1) }

    private func prefix(_ count: Int) -> DerivationPath {
        DerivationPath(hardened: [], then: Array(steps.prefix(count)))
    }

    private func hardenedStep(_ place: Int) -> UInt32? {
        place < steps.count && steps[place] >= Self.hardened ? steps[place] - Self.hardened : nil
    }

    /// This path and the following ones, as wallet apps count them: by the last step, on Ed25519 by the account.
    package func following(_ count: Int, on curve: Curve) throws(RequestError) -> [DerivationPath] {
        guard count > 1 else { return [self] }
        let place = curve == .ed25519 ? 2 : steps.count - 1
        guard steps.indices.contains(place), Int(steps[place] % Self.hardened) + count <= Self.hardened else {
            throw RequestError(
                .outOfRange, "count", "is too high: the path has no step that can be incremented that many times")
        }
        return (0..<count).map { offset in
            var path = self
            path.steps[place] += UInt32(offset)
            return path
        }
    }
}

extension Network {
    /// The path of the first address in the usual wallet apps.
    package var defaultPath: DerivationPath {
        switch firstPath {
        case .addresses(let purpose): DerivationPath(hardened: [purpose, coinType, 0], then: [0, 0])
        case .hardened(let zeros): DerivationPath(hardened: [44, coinType] + repeatElement(0, count: zeros))
        }
    }

    /// Refuses a path of another chain. Otherwise a signature for a test network could spend real money.
    package func requireOwn(_ path: DerivationPath, field: String = "path") throws(RequestError) {
        guard path.coinType != coinType else { return }
        throw RequestError(
            .wrongCoinType, field, "points to a key for a different chain",
            hint: "the second step of a path for \(name) must be \(coinType)', as in \(defaultPath)")
    }
}
