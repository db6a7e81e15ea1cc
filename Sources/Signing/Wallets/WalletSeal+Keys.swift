// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Networks
import Quorum
package import SecretMemory
import TextFormats

// The sealed form of a single key: `rk1_`, its network, `_`, and the encrypted part. The network is in the clear, so
// that members see it in their rules. The encryption covers it.
extension WalletSeal {
    private static let keyMark = "rk1_"

    /// Whether a text begins like a sealed phrase or a sealed key.
    package static func isSealed(_ text: String) -> Bool { text.hasPrefix(mark) || network(ofKey: text) != nil }

    /// The network that a sealed key claims; nil for any other text.
    package static func network(ofKey text: String) -> Network? {
        guard text.utf8.starts(with: keyMark.utf8) else { return nil }
        return Network.importable.first { text.utf8.starts(with: form(ofKeyOn: $0).mark.utf8) }
    }

    private static func form(ofKeyOn network: Network) -> Form {
        Form(
            mark: "\(keyMark)\(network.name)_", purpose: Array("renclave/key/v1\0\(network.name)".utf8),
            derivationSalt: Array("renclave_key_v1".utf8))
    }

    /// The text of a sealed key. A salt must never be used twice.
    ///
    /// - Parameter createdAt: milliseconds since 1970, UTC.
    package func seal(
        _ key: ImportedKey, createdAt: UInt64, label: String, salt: [UInt8], memory: SecretSupply
    ) throws -> String {
        var facts = BorshWriter()
        facts.u64(createdAt)
        facts.string(label)
        let tail = facts.bytes
        var plain = try memory.take(ImportedKey.byteCount + tail.count)
        plain.withMutableBytes { plain in
            key.secret.withBytes { plain.copy($0, at: 0) }
            plain.copy(tail.span, at: ImportedKey.byteCount)
        }
        return try encrypt(plain, as: Self.form(ofKeyOn: key.network), salt: salt, memory)
    }

    /// Opens a sealed key.
    ///
    /// - Throws: ``RequestError`` if the text was changed, or sealed with another quorum key.
    package func openKey(_ text: String, field: String = "wallet", memory: SecretSupply) throws -> ImportedKey {
        guard let network = Self.network(ofKey: text) else { throw Self.refusal(field) }
        let plain = try decrypt(text, as: Self.form(ofKeyOn: network), field: field, memory)
        guard plain.count >= ImportedKey.byteCount else { throw Self.refusal(field) }
        var secret = try memory.take(ImportedKey.byteCount)
        secret.withMutableBytes { secret in
            plain.withBytes { secret.copy($0.extracting(first: ImportedKey.byteCount), at: 0) }
        }
        return ImportedKey(secret, on: network)
    }
}
