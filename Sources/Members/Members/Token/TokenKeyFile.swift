// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
package import Session
import TextFormats

/// The IDs (`CKA_ID`) of a member's two keys on a token.
package struct TokenKeyIDs: Equatable, Sendable, CustomStringConvertible {
    let signing: [UInt8]
    let encryption: [UInt8]

    package var description: String { "\(Hex.encode(signing)) and \(Hex.encode(encryption))" }
}

extension TokenKeyIDs {
    /// - Returns: nil unless they are two different hexadecimal texts of 1 to 64 bytes.
    package init?(hexSigning: String, hexEncryption: String) {
        guard let signing = Hex.decode(hexSigning), let encryption = Hex.decode(hexEncryption), signing != encryption,
            (1...64).contains(signing.count), (1...64).contains(encryption.count)
        else { return nil }
        self.init(signing: signing, encryption: encryption)
    }
}

/// The file that takes the place of a secret key on a token. It says where the key is, and holds no secret.
package struct TokenKeyFile: Equatable, Sendable {
    private static let format = VersionedFormat(
        noun: "token_key", fields: ["module", "label", "serial", "signing_id", "encryption_id", "public_key"])

    /// The absolute path of the token's PKCS#11 module.
    package let module: String
    package let token: TokenName
    package let ids: TokenKeyIDs
    package let publicKey: QuorumPublicKey

    /// The text of a new file.
    package var text: [UInt8] {
        JSONValue.fields([
            Self.format.mark: .number(Self.format.version), "module": .string(module), "label": .string(token.label),
            "serial": .string(token.serial), "signing_id": .hex(ids.signing), "encryption_id": .hex(ids.encryption),
            "public_key": .hex(publicKey.bytes),
        ]).compact() + [UInt8(ascii: "\n")]
    }

    /// Whether this is an absolute path. For any other, the system would search for a library.
    package static func isModulePath(_ path: String) -> Bool {
        path.utf8.first == UInt8(ascii: "/") && !path.utf8.contains(0)
    }

    /// Reads the text of a key file, without loading the module.
    ///
    /// - Returns: nil for another kind of file, which may be secret and is not copied.
    package static func read(_ text: borrowing Span<UInt8>) throws(CommandFailure) -> TokenKeyFile? {
        guard hasMark(text) else { return nil }
        let bytes = text.indices.map { text[$0] }
        do {
            return try decode(bytes)
        } catch {
            throw .failed("Can't read the key file for the hardware token. \(error.sentence)")
        }
    }

    private static func hasMark(_ text: borrowing Span<UInt8>) -> Bool {
        let mark = Array(format.mark.utf8)
        return text.indices.dropLast(mark.count - 1).contains { start in
            mark.indices.allSatisfy { text[start + $0] == mark[$0] }
        }
    }

    private static func decode(_ bytes: [UInt8]) throws(CommandFailure) -> TokenKeyFile {
        let json = try VersionedFormat.json(in: bytes)
        try format.check(json)
        let module = try json.requiredText("module")
        guard isModulePath(module) else { throw .failed("The field \"module\" must be an absolute path.") }
        let (signing, encryption) = (try json.requiredText("signing_id"), try json.requiredText("encryption_id"))
        guard let ids = TokenKeyIDs(hexSigning: signing, hexEncryption: encryption) else {
            throw .failed("The key IDs must be two different hexadecimal strings.")
        }
        guard let keyBytes = Hex.decode(try json.requiredText("public_key")), let key = try? QuorumPublicKey(keyBytes)
        else { throw .failed("The field \"public_key\" is not a public key.") }
        let token = TokenName(label: try json.requiredText("label"), serial: try json.requiredText("serial"))
        return TokenKeyFile(module: module, token: token, ids: ids, publicKey: key)
    }
}
