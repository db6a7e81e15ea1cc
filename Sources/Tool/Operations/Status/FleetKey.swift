// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What identifies the quorum key that an enclave holds.
package struct FleetKey: Equatable, Sendable {
    /// SHA-256 of the public key in lower-case hexadecimal.
    package let fingerprint: String
    /// 8 bytes in lower-case hexadecimal, equal only for the same key.
    package let keyCheck: String

    /// Which key all enclaves of a fleet must hold.
    package enum Expectation: Equatable, Sendable {
        /// The key with this fingerprint, in lower case, and the same key check everywhere.
        case pinned(fingerprint: String)
        /// Any key, but the same in every enclave that holds one.
        case any
    }
}

extension FleetKey.Expectation {
    /// Compares the keys of a fleet.
    ///
    /// Without an expected key, they are compared with the first one.
    ///
    /// - Parameter keys: in the order of the gateways; nil if an enclave holds none, or its key is unknown.
    /// - Returns: whether each key is the right one; nil for a missing key.
    func isMet(by keys: [FleetKey?]) -> [Bool?] {
        let reference = reference(of: keys)
        return keys.map { key in
            guard let key else { return nil }
            return key == reference
        }
    }

    /// The key that all are compared with; nil if no enclave holds it.
    private func reference(of keys: [FleetKey?]) -> FleetKey? {
        let held = keys.compactMap { $0 }
        switch self {
        case .any: return held.first
        case .pinned(let fingerprint): return held.first { $0.fingerprint.utf8.elementsEqual(fingerprint.utf8) }
        }
    }
}
