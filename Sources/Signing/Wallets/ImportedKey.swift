// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Networks
package import SecretMemory
import TextFormats

extension Network {
    /// The networks whose single keys can be imported. Each has one account for a key.
    package static let importable = all.filter { ["ethereum", "tron", "solana"].contains($0.name) }
}

/// A single private key, and the one network that it signs for.
package final class ImportedKey: Sendable {
    /// A scalar of secp256k1, or a seed of Ed25519.
    package static let byteCount = 32

    package let network: Network
    package let secret: SecretBytes

    init(_ secret: consuming SecretBytes, on network: Network) {
        self.network = network
        self.secret = secret
    }
}

/// The JSON in which a key travels to the enclave and back, inside an envelope. It stays in locked memory.
package enum KeyText {
    private static let key = Field(
        "private_key", Secret(0...2 + 2 * ImportedKey.byteCount).optional, "The private key, in hex.")
    private static let chain = Field("chain", NetworkName(), "The chain that the key signs for.")

    /// Writes the text of a key of ``ImportedKey/byteCount`` bytes.
    package static func write(
        _ key: borrowing Span<UInt8>, on network: Network, memory: SecretSupply
    ) throws(SecretMemoryError) -> SecretBytes {
        let (head, tail) = (Array(#"{"private_key":""#.utf8), Array(#"","chain":"\#(network.name)"}"#.utf8))
        let place = head.count..<head.count + 2 * key.count
        var text = try memory.take(place.upperBound + tail.count)
        text.withMutableBytes { text in
            text.copy(head.span, at: 0)
            text.copy(tail.span, at: place.upperBound)
            var digits = text._mutatingExtracting(place)
            Hex.encode(key, into: &digits)
        }
        return text
    }

    /// Reads a text; nil unless it has a key of a network that can be imported. It does not say why, because the
    /// reader's words would tell about the secret.
    package static func read(_ text: Span<UInt8>, memory: SecretSupply) throws(SecretMemoryError) -> ImportedKey? {
        guard let body = try? JSONBody(locked: text, Fields([key, chain]), .answer),
            let network = try? body[chain], Network.importable.contains(network),
            let digits = try? body.place(ofSecret: key)
        else { return nil }
        var secret = try memory.take(ImportedKey.byteCount)
        guard secret.withMutableBytes({ Hex.decode(text.extracting(digits.range), into: &$0) }) else { return nil }
        return ImportedKey(secret, on: network)
    }
}
