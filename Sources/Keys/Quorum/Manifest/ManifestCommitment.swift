// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import TextFormats

/// What an enclave writes to one of its registers, so that each attestation document binds its key to a manifest.
package enum ManifestCommitment: Equatable, Sendable {
    /// Commits to the key that receives the shares or the forwarded seed.
    case setup
    /// Commits to the key of an enclave that has the quorum key.
    case live

    /// The index of the register.
    package var register: Int {
        switch self {
        case .setup: 16
        case .live: 17
        }
    }

    /// The canonical JSON that is hashed.
    ///
    /// - Parameters:
    ///   - manifestHash: 32 bytes.
    ///   - ephemeralKey: the public key, 130 bytes.
    package func preimage(manifestHash: [UInt8], ephemeralKey: [UInt8]) -> [UInt8] {
        JSONValue.fields([
            "domain": .string(domain), "ephemeralPublicKey": .hex(ephemeralKey), "manifestHash": .hex(manifestHash),
        ]).canonical()
    }

    /// The value that extends the register: SHA-384 of the preimage, 48 bytes.
    package func commitment(manifestHash: [UInt8], ephemeralKey: [UInt8]) -> [UInt8] {
        SHA384.digest(preimage(manifestHash: manifestHash, ephemeralKey: ephemeralKey))
    }

    /// The resulting value of the register, 48 bytes.
    package func registerValue(manifestHash: [UInt8], ephemeralKey: [UInt8]) -> [UInt8] {
        PCR.extended(by: commitment(manifestHash: manifestHash, ephemeralKey: ephemeralKey))
    }

    private var domain: String {
        switch self {
        case .setup: "qos-setup-manifest-pcr-commitment-v1"
        case .live: "qos-live-manifest-pcr-commitment-v1"
        }
    }
}
