// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// Says which manifest a change of release or machines follows. It's the end of `qosCommit`, as in
/// `renclave 0.2.0 / 5 after 4 HASH`, so every approval covers it and the manifest keeps QuorumOS's format.
///
/// A change of members copies that field unchanged. Its own base is in ``Succession``.
package struct ManifestLink: Equatable, Sendable {
    /// The text before the link.
    package let release: String
    /// The nonce of the manifest for which the link was written.
    package let nonce: UInt32
    package let baseNonce: UInt32
    package let baseHash: [UInt8]

    /// Returns nil if the manifest has no link.
    package init?(in manifest: Manifest) {
        let all = manifest.enclave.qosCommit.split(separator: " ", omittingEmptySubsequences: false)
        let words = Array(all.suffix(5))
        guard all.count > 5, words[0] == "/", words[2] == "after", let nonce = UInt32(words[1]),
            let baseNonce = UInt32(words[3]), let baseHash = Hex.decode(String(words[4]))
        else { return nil }
        release = all.dropLast(5).joined(separator: " ")
        self.nonce = nonce
        self.baseNonce = baseNonce
        self.baseHash = baseHash
    }

    /// The `qosCommit` of a manifest that follows another one.
    package static func text(release: String, nonce: UInt32, after base: CheckedManifest) -> String {
        "\(release) / \(nonce) after \(base.manifest.namespace.nonce) \(Hex.encode(base.hash))"
    }
}

extension CheckedManifest {
    /// Whether it lists another machine than `held`, although it was proposed without the last change in `held`. That
    /// change may have removed the machine.
    package func mayRestoreMachine(after held: CheckedManifest) -> Bool {
        guard held.manifest.enclave.serverLevel != nil, let last = ManifestLink(in: held.manifest),
            !manifest.enclave.roots.allSatisfy(held.manifest.enclave.roots.contains)
        else { return false }
        guard let link = ManifestLink(in: manifest), link.baseNonce >= last.nonce else { return true }
        return link.baseNonce == held.manifest.namespace.nonce && link.baseHash != held.hash
    }
}
