// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
package import Session
import TextFormats

/// A public key in a file: 260 hexadecimal characters, as QuorumOS writes them.
package enum PublicKeyFile {
    /// Reads a key.
    ///
    /// - Parameters:
    ///   - name: a path, or `-` for standard input.
    ///   - content: whose key it is, such as "public key", for errors.
    package static func read(
        _ name: String,
        _ content: String,
        in session: any ToolSession
    ) throws(CommandFailure) -> QuorumPublicKey {
        let text = try MemberFiles.read(name, content, in: session)
        guard isOne(text.span) else {
            throw .failed("The \(content) is invalid: the file must contain 260 hexadecimal characters.")
        }
        return try key(in: text.span, content)
    }

    /// Whether a text has the length of a public key. Secret keys have other lengths.
    package static func isOne(_ text: borrowing Span<UInt8>) -> Bool {
        SavedHex.digitCount(text) == 2 * QuorumPublicKey.byteCount
    }

    /// The key in a text that has the right length.
    package static func key(in text: borrowing Span<UInt8>, _ content: String) throws(CommandFailure) -> QuorumPublicKey
    {
        guard let bytes = SavedHex.decode(text) else { throw .failed("The \(content) is not hexadecimal.") }
        do {
            return try QuorumPublicKey(bytes)
        } catch {
            throw .failed("The \(content) is damaged: \(error.words). Ask its owner for a new copy.")
        }
    }

    /// The text of a new file: one line.
    package static func text(of key: QuorumPublicKey) -> [UInt8] {
        Array((Hex.encode(key.bytes) + "\n").utf8)
    }
}
