// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CRecovery
import Chains
import Networks
import Primitives

/// A public key on secp256k1.
struct EthereumKey {
    /// x ‖ y.
    let bytes: [UInt8]

    /// Reads 33 bytes, or 64 with or without 4 before them.
    init?(_ written: [UInt8]) {
        var point = [UInt8](repeating: 0, count: 65)
        switch written.count {
        case 33 where unsafe renclave_uncompress_key(written, &point): bytes = point.suffix(64)
        case 64: bytes = written
        case 65 where written[0] == 4: bytes = written.suffix(64)
        default: return nil
        }
    }

    /// The key that made a signature as `POST /sign` gives it; nil if it is no valid signature.
    ///
    /// - Parameter payload: of the ``Signable``.
    init?(signing kind: SigningKind, _ payload: [UInt8], with signature: [UInt8]) {
        guard signature.count == 65 else { return nil }
        var signature = signature
        if kind == .message || kind == .typedData { signature[64] &-= 27 }
        self.init(signing: ChainHash.keccak256(kind == .message ? payload.asEthereumMessage : payload), with: signature)
    }

    /// - Parameter signature: r ‖ s ‖ v, with v as 0 or 1.
    init?(signing digest: [UInt8], with signature: [UInt8]) {
        guard signature.count == 65, digest.count == 32 else { return nil }
        var point = [UInt8](repeating: 0, count: 65)
        guard unsafe renclave_recover_key(signature, digest, &point) else { return nil }
        bytes = point.suffix(64)
    }

    /// The 33 bytes of SEC 1.
    var compressed: [UInt8] { [2 + bytes[63] % 2] + bytes.prefix(32) }

    var address: EthereumAddress { EthereumAddress(ofPoint: bytes) }
}
