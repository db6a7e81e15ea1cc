// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Crypto
import FoundationEssentials
import TextFormats

/// The keys that sign events as Standard Webhooks describes: one, or two while a secret is being replaced.
package struct WebhookSecret: Sendable, CustomReflectable {
    /// Completes a sentence about the file.
    package static let rule =
        """
        must contain whsec_ followed by 24 to 64 bytes in base64 (for example, from openssl rand -base64 32), or \
        two such lines
        """

    /// Completes a sentence about a file that isn't ``isStandardBase64``.
    package static let wrongAlphabet =
        """
        is in URL-safe or unpadded base64, so the Standard Webhooks libraries would reject every event. Replace - \
        with + and _ with /, and pad it with = to a multiple of four characters after whsec_. The key stays the same
        """

    private let keys: [[UInt8]]
    /// False for URL-safe or unpadded base64, which the libraries of Standard Webhooks refuse or read as another key.
    package let isStandardBase64: Bool

    /// nil if the file breaks ``rule``.
    package init?(file: [UInt8]) {
        let words = file.dropFirst(SavedText.markLength(file.span)).split(whereSeparator: SavedText.isWhiteSpace)
        keys = words.compactMap { word -> [UInt8]? in
            let digits = Array(word.trimmingPrefix("whsec_".utf8))
            return Base64.decode(digits.span)
        }
        guard keys.count == words.count, (1...2).contains(keys.count), keys.allSatisfy({ (24...64).contains($0.count) })
        else { return nil }
        isStandardBase64 = zip(words, keys).allSatisfy {
            $0.trimmingPrefix("whsec_".utf8).elementsEqual(Base64.encode($1).utf8)
        }
    }

    /// The value of the header `webhook-signature`.
    package func signature(of body: [UInt8], id: String, timestamp: String) -> String {
        let message = Array("\(id).\(timestamp).".utf8) + body
        let codes = keys.map { HMAC<SHA256>.authenticationCode(for: message, using: SymmetricKey(data: $0)) }
        return codes.map { "v1,\(Base64.encode(Array($0)))" }.joined(separator: " ")
    }

    /// Without the keys.
    package var customMirror: Mirror { Mirror(self, children: []) }
}
