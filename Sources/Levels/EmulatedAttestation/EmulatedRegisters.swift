// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives

/// The registers that an enclave without hardware reports instead of a Nitro Security Module's measurements.
///
/// Nothing verifies these values, so they are only as trustworthy as the root that attests them. They give manifests
/// and documents the same form as on hardware.
package struct EmulatedRegisters: Equatable, Sendable {
    /// PCR0 to PCR3, 48 bytes each.
    package let values: [[UInt8]]

    /// Registers with given values, for tests.
    ///
    /// - Parameter values: PCR0 to PCR3, 48 bytes each.
    package init(values: [[UInt8]]) {
        precondition(values.count == 4 && values.allSatisfy { $0.count == SHA384.byteCount }, "not four digests")
        self.values = values
    }

    /// The registers of a running enclave.
    ///
    /// - PCR0: SHA-384 of `executableDigest`, instead of the enclave image.
    /// - PCR1: SHA-384 of `policy`, instead of the kernel and its start-up.
    /// - PCR2: SHA-384 of `version` in UTF-8, instead of the application.
    /// - PCR3: `level`; in a trial zero, as on a machine without an IAM role.
    ///
    /// - Parameters:
    ///   - executableDigest: SHA-256 of the running executable.
    ///   - policy: the active policy as canonical JSON.
    ///   - version: the version of the software.
    ///   - level: a server's level, 48 bytes.
    package init(executableDigest: [UInt8], policy: [UInt8], version: String, level: [UInt8]? = nil) {
        precondition(executableDigest.count == SHA256.byteCount, "a digest of another length")
        values = [
            SHA384.digest(executableDigest),
            SHA384.digest(policy),
            SHA384.digest(Array(version.utf8)),
            level ?? [UInt8](repeating: 0, count: SHA384.byteCount),
        ]
    }
}
