// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The version of this build and of the protocols it speaks.
package enum Version {
    /// The product's version, as both processes report it.
    package static let product = "0.5.0"

    /// What an enclave of this build can do, with the names of the REST API.
    package static let capabilities = [
        "seed_generation", "seed_validation", "genesis_boot", "share_injection", "attestation", "manifest_sharing",
        "key_export", "key_injection", "sealed_seeds", "wallets",
    ]

    /// The protocol versions that this build speaks.
    package static let spoken: ClosedRange<UInt16> = 2...2

    /// The newest version that both ranges contain.
    package static func common(_ one: ClosedRange<UInt16>, _ other: ClosedRange<UInt16>) -> UInt16? {
        let newest = min(one.upperBound, other.upperBound)
        return newest >= max(one.lowerBound, other.lowerBound) ? newest : nil
    }
}
