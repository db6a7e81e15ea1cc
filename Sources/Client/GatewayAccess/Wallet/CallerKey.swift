// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAPI
import Primitives
import Quorum
import Rules
package import SecretMemory
package import Session
package import TextFormats

/// The key of a caller. Its file is PEM, which OpenSSL and the libraries of most languages read.
package final class CallerKey: Sendable {
    /// Gives the `Authorization` of a call.
    package typealias Signer = @Sendable (Call, [UInt8]) throws -> String

    /// The environment variable that names the file.
    package static let variable = "RENCLAVE_CALLER"

    /// What precedes the 32 bytes of a key on P-256 in DER: PKCS #8 with and without the public key, and SEC 1.
    private static let prefixes = [
        "308187020100301306072a8648ce3d020106082a8648ce3d030107046d306b0201010420",
        "3041020100301306072a8648ce3d020106082a8648ce3d030107042730250201010420", "30770201010420",
    ].compactMap(Hex.decode)

    package let name: String
    private let scalar: SecretBytes

    /// Creates a key.
    package init(name: String) throws {
        var scalar = try SecretBytes(guardedCount: P256.scalarBytes)
        repeat { try EntropySource().draw(into: &scalar) } while !scalar.withBytes(P256.isScalar)
        self.name = name
        self.scalar = scalar
    }

    /// Reads `NAME.pem`.
    package init(file: String, in session: any ToolSession) throws {
        let refusal = CommandFailure.failed(
            "The caller's key must be a NAME.pem file that contains a P-256 private key.",
            hint: "To create one, run: renclave caller create NAME")
        let text = try MemberFiles.readSecret(file, "caller's key", in: session)
        var digits = try SecretBytes(lockedFor: text.count)
        digits.truncate(
            to: text.withBytes { text in digits.withMutableBytes { Self.copyLastBlock(of: text, to: &$0) } })
        var bytes = try SecretBytes(lockedFor: digits.withBytes(Base64.byteCount) ?? 0)
        let name = String((file.split(separator: "/").last ?? "").dropLast(".pem".count))
        guard file.hasSuffix(".pem"), name.isPlainName,
            digits.withBytes({ digits in bytes.withMutableBytes { Base64.decode(digits, into: &$0) } })
        else { throw refusal }
        scalar = try bytes.withBytes { bytes in
            let start = Self.prefixes.first { prefix in
                bytes.count >= prefix.count + P256.scalarBytes
                    && ConstantTime.equal(prefix.span, bytes.extracting(first: prefix.count))
            }?.count
            guard let start else { throw refusal }
            return try SecretBytes(locking: bytes.extracting(start..<start + P256.scalarBytes))
        }
        self.name = name
    }

    /// A block of PEM has ten hyphens before its digits, and ten after them.
    private static func copyLastBlock(of text: borrowing Span<UInt8>, to digits: inout MutableSpan<UInt8>) -> Int {
        var (hyphens, count) = (0, 0)
        for index in text.indices {
            if text[index] == UInt8(ascii: "-") {
                hyphens += 1
                if hyphens % 20 == 1 { count = 0 }
            } else if hyphens % 20 == 10, !SavedText.isWhiteSpace(text[index]) {
                digits[count] = text[index]
                count += 1
            }
        }
        return count
    }

    /// The public key.
    package func point() throws -> [UInt8] { try scalar.withBytes { try P256.publicPoint(of: $0) } }

    /// The entry for `callers` in the rules.
    package func entry() throws -> JSONValue {
        .fields(["name": .string(name), "public_key": .hex(P256.compressed(try point()))])
    }

    /// The text of the file.
    package func pem() throws -> SecretBytes {
        let frame =
            Self.prefixes[0] + [UInt8](repeating: 0, count: P256.scalarBytes) + [0xA1, 0x44, 0x03, 0x42, 0x00]
            + (try point())
        var bytes = try SecretBytes(locking: frame.span)
        scalar.withBytes { scalar in bytes.withMutableBytes { $0.copy(scalar, at: Self.prefixes[0].count) } }
        // The 138 bytes make three lines, of 48 bytes at most.
        let head = "-----BEGIN PRIVATE KEY-----\n"
        let blank = Array((head + String(repeating: "\n", count: 187) + "-----END PRIVATE KEY-----\n").utf8)
        var text = try SecretBytes(locking: blank.span)
        bytes.withBytes { bytes in
            text.withMutableBytes { text in
                for line in 0..<3 {
                    Base64.encode(
                        bytes.extracting(48 * line..<min(48 * line + 48, bytes.count)), into: &text,
                        at: head.count + 65 * line)
                }
            }
        }
        return text
    }

    /// The value of a `TokenProof`.
    func proof(of token: String) throws -> String {
        let digest = SHA256.digest(TokenProof.message(forToken: SHA256.digest(Array(token.utf8))))
        let signature = try scalar.withBytes { try P256.sign(digest: digest, scalar: $0) }
        return Hex.encode(signature)
    }

    /// The `Authorization` of a call.
    package func authorization(of call: Call, _ body: [UInt8], quorumKey: [UInt8], at time: Moment) throws -> String {
        let digest = CallSignature.digest(
            quorumKey: quorumKey, target: "\(call.method.rawValue) \(call.path)", time: time.milliseconds,
            bodyDigest: SHA256.digest(body))
        let signature = try scalar.withBytes { try P256.sign(digest: digest, scalar: $0) }
        return CallSignature(caller: name, time: time.milliseconds, signature: signature).description
    }
}
