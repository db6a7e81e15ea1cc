// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The requirements for accepting a document, besides a valid form and signature.
public struct AttestationPolicy: Equatable, Sendable {
    /// The accepted roots. If empty, every document is refused.
    public var roots: [RootFingerprint]
    /// The accepted measurements. If empty, measurements are not compared.
    public var measurements: [Measurements]
    /// The nonce that the document must contain; `nil` to accept any.
    public var nonce: [UInt8]?
    /// The maximum age of the document when it is verified, in milliseconds; `nil` for no limit.
    public var maximumAge: UInt64?
    /// SHA-256 of the release's executable, for its manifest; the measurements cover it. Not compared with a document.
    package var applicationHash: [UInt8]?

    /// Creates a policy. By default, it only requires a document under the root of AWS.
    public init(
        roots: [RootFingerprint] = [.awsNitro], measurements: [Measurements] = [], nonce: [UInt8]? = nil,
        maximumAge: UInt64? = nil
    ) {
        self.roots = roots
        self.measurements = measurements
        self.nonce = nonce
        self.maximumAge = maximumAge
    }
}

extension AttestationPolicy {
    /// One accepted set of measurements, as published with a release.
    public struct Measurements: Hashable, Sendable {
        /// The enclave image, 48 bytes.
        public var pcr0: [UInt8]
        /// The kernel and its start-up, 48 bytes.
        public var pcr1: [UInt8]
        /// The application, 48 bytes.
        public var pcr2: [UInt8]
        /// The IAM role of the instance that runs the enclave, 48 bytes; `nil` to accept any.
        public var pcr3: [UInt8]?

        /// Creates a set from the measurements of a release.
        public init(pcr0: [UInt8], pcr1: [UInt8], pcr2: [UInt8], pcr3: [UInt8]? = nil) {
            self.pcr0 = pcr0
            self.pcr1 = pcr1
            self.pcr2 = pcr2
            self.pcr3 = pcr3
        }
    }
}
