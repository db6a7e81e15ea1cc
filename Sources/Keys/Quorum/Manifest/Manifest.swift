// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import TextFormats

/// What the members of a quorum sign: which application may have the quorum key, in which enclave, and who decides.
///
/// A value keeps the version in which it was read, because its hash depends on it. Thresholds, keys and the lengths of
/// measurements are not checked here.
package struct Manifest: Equatable, Sendable {
    package let version: ManifestVersion
    package var namespace: Namespace
    package let pivot: Pivot
    /// The members who approve manifests.
    package var manifestSet: MemberSet
    /// The members who hold the shares of the quorum key.
    package var shareSet: MemberSet
    package var enclave: NitroConfig
    /// Only in versions 0 and 1, which require it.
    package let patchSet: PatchSet?
    /// The addresses of name servers, in the text form of RFC 5952, if a manifest of version 2 has `dns`.
    package let resolvers: [String]?

    /// Creates a manifest from its parts. Sorts the environment by name and normalizes the spelling of resolvers.
    ///
    /// - Throws: ``QuorumError/malformedManifest`` if a part is missing or not allowed in this version, the pivot's
    ///   hash is not 32 bytes, or a resolver is not an address; ``QuorumError/badPivotEnvironment``.
    package init(
        version: ManifestVersion, namespace: Namespace, pivot: Pivot, manifestSet: MemberSet, shareSet: MemberSet,
        enclave: NitroConfig, patchSet: PatchSet? = nil, resolvers: [String]? = nil
    ) throws(QuorumError) {
        guard pivot.fits(version), (patchSet == nil) == (version == .v2), resolvers == nil || version == .v2 else {
            throw .malformedManifest
        }
        var pivot = pivot
        pivot.environment = try pivot.environment.byName()
        self.version = version
        self.namespace = namespace
        self.pivot = pivot
        self.manifestSet = manifestSet
        self.shareSet = shareSet
        self.enclave = enclave
        self.patchSet = patchSet
        self.resolvers = try resolvers?.map { (text) throws(QuorumError) in
            guard let address = ResolverAddress(text) else { throw .malformedManifest }
            return address.text
        }
    }
}

// MARK: - Encodings

extension Manifest {
    /// The manifest's hash, 32 bytes, which approvals sign and attestation documents name. It is the SHA-256 of the
    /// Borsh in versions 0 and 1, and of the canonical JSON in version 2.
    package func hash() -> [UInt8] {
        SHA256.digest(hashedBytes())
    }

    func hashedBytes() -> [UInt8] {
        version == .v2 ? json.canonical() : borsh()
    }

    /// Reads a manifest in JSON or Borsh.
    ///
    /// JSON with a member `version` can only be version 2. Other JSON is tried as version 1, then version 0. Everything
    /// else is tried as the Borsh of these two.
    ///
    /// - Throws: ``QuorumError/ambiguousManifest`` for Borsh that fits both versions; the specific error for version 2;
    ///   otherwise ``QuorumError/malformedManifest``.
    package static func decode(_ bytes: [UInt8]) throws(QuorumError) -> Manifest {
        try detected(in: bytes)
    }

    /// The form in which QuorumOS stores a manifest: canonical JSON for version 2, compact JSON with numbers for the
    /// others.
    package func encoded() -> [UInt8] {
        version == .v2 ? json.canonical() : json.compact()
    }
}

extension Pivot {
    /// The bytes of a SHA-256.
    static let hashBytes = 32

    /// Whether a manifest of `version` can represent all of it.
    fileprivate func fits(_ version: ManifestVersion) -> Bool {
        hash.count == Self.hashBytes
            && (version != .v0 || bridges.isEmpty && !debugMode)
            && (version == .v2 || environment.isEmpty)
    }
}
