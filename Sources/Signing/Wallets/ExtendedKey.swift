// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Networks
import Primitives
import Protocol
import SecretMemory
import Synchronization

/// A private key and its chain code, in locked memory: BIP32 on secp256k1, SLIP-10 on Ed25519.
package final class ExtendedKey: Sendable {
    let curve: Curve
    package let path: DerivationPath
    /// The key, then the chain code, 32 bytes each.
    let material: SecretBytes
    /// The public key is computed at most once, and only if needed.
    private let knownPoint = Mutex<[UInt8]?>(nil)

    /// The bytes of ``material``.
    static let materialBytes = 64

    /// A key that was derived before.
    init(
        material: borrowing Span<UInt8>, at path: DerivationPath, on curve: Curve, point: [UInt8]?, memory: SecretSupply
    ) throws {
        var copy = try memory.take(Self.materialBytes)
        copy.withMutableBytes { $0.copy(material, at: 0) }
        self.material = copy
        self.path = path
        self.curve = curve
        knownPoint.withLock { $0 = point }
    }

    /// The public key, if it has been computed.
    var pointIfKnown: [UInt8]? { knownPoint.withLock { $0 } }

    /// The master key of a seed.
    init(seed: borrowing Span<UInt8>, curve: Curve, memory: SecretSupply) throws {
        let name = Array((curve == .secp256k1 ? "Bitcoin seed" : "ed25519 seed").utf8)
        var material = try memory.take(Self.materialBytes)
        material.withMutableBytes { HMACSHA512.authenticate(seed, key: name.span, into: &$0) }
        self.material = material
        self.curve = curve
        path = DerivationPath(hardened: [])
    }

    /// The key at a path that is one step below its parent. One in 2¹²⁷ keys is invalid, and throws.
    init(at path: DerivationPath, below parent: ExtendedKey, memory: SecretSupply) throws {
        let step = path.steps.last ?? 0
        let isHardened = step >= DerivationPath.hardened
        guard isHardened || parent.curve == .secp256k1 else {
            throw RequestError(
                .pathNotHardened, "path", "has a step that is not hardened, which Ed25519 does not allow",
                hint: "add ' after each number")
        }
        let (point, number) = (isHardened ? [] : try parent.publicKey(), step.byteSwapped.littleEndianBytes)
        var message = try memory.take(37)
        var material = try memory.take(Self.materialBytes)
        try parent.material.withBytes { above in
            message.withMutableBytes { message in
                if isHardened { message.copy(above.extracting(0..<32), at: 1) } else { message.copy(point.span, at: 0) }
                message.copy(number.span, at: 33)
            }
            try material.withMutableBytes { own in
                message.withBytes { HMACSHA512.authenticate($0, key: above.extracting(32..<64), into: &own) }
                if parent.curve == .secp256k1 { try Secp256k1.add(above.extracting(0..<32), to: &own) }
            }
        }
        self.material = material
        self.path = path
        curve = parent.curve
    }

    /// Lends the private key.
    private func withSecret(_ body: (borrowing Span<UInt8>) throws -> [UInt8]) throws -> [UInt8] {
        try material.withBytes { try body($0.extracting(0..<32)) }
    }

    /// Only for an extended public key, which publishes it.
    package var chainCode: [UInt8] { material.withBytes { bytes in (32..<64).map { bytes[$0] } } }

    /// The public key: 04 ‖ X ‖ Y on secp256k1.
    package func point() throws -> [UInt8] {
        if let point = pointIfKnown { return point }
        let point = try withSecret { try curve == .ed25519 ? Ed25519.publicKey(of: $0) : Secp256k1.publicPoint(of: $0) }
        knownPoint.withLock { $0 = point }
        return point
    }

    /// The public key: 33 bytes on secp256k1, 32 on Ed25519.
    package func publicKey() throws -> [UInt8] {
        let point = try point()
        guard curve == .secp256k1 else { return point }
        var short = Array(point[..<33])
        short[0] = 2 + point[64] & 1
        return short
    }

    /// The four bytes by which BIP32 names a key.
    package func fingerprint() throws -> [UInt8] { Array(ChainHash.hash160(try publicKey()).prefix(4)) }

    /// Signs a digest with ECDSA, or any bytes with Ed25519.
    package func sign(_ bytes: [UInt8]) throws -> [UInt8] {
        try withSecret {
            try curve == .ed25519 ? Ed25519.sign(bytes, secret: $0) : Secp256k1.sign(digest: bytes, scalar: $0)
        }
    }

    /// Signs a digest as BIP340 says, with this key plus a tweak.
    package func signSchnorr(_ digest: [UInt8], tweak: [UInt8], randomness: [UInt8]) throws -> [UInt8] {
        try withSecret { try Secp256k1.schnorr(digest: digest, scalar: $0, tweak: tweak, randomness: randomness) }
    }
}
