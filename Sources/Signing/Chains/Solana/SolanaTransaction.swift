// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

/// A message, and a place for the signature of each signer.
struct SolanaTransaction: Sendable {
    static let noSignature = [UInt8](repeating: 0, count: 64)
    /// The longest transaction in base58. Version 1 is longer, and its clients use base64.
    private static let base58Characters = 1700

    let message: SolanaMessage
    /// Zeros where a signer has not signed.
    var signatures: [[UInt8]]

    /// As the network takes it. Version 1 has its signatures at the end.
    var encoded: [UInt8] {
        let all = signatures.flatMap(\.self)
        return message.version == .one ? message.bytes + all : [UInt8(signatures.count)] + all + message.bytes
    }

    /// Reads base64, hexadecimal digits or base58. A text can be valid in several; the first that holds a transaction
    /// counts.
    init(_ node: JSONNode) throws {
        let text = try node.characters()
        let base64 = Base64.decode(text.span)
        if let base64, let read = try? Self(bytes: base64) {
            self = read
        } else if let bytes = Hex.decode(text.span) {
            try self.init(bytes: bytes)
        } else if let bytes = Base58.usual.decode(String(decoding: text, as: UTF8.self), atMost: Self.base58Characters)
        {
            try self.init(bytes: bytes)
        } else if let base64 {
            try self.init(bytes: base64)
        } else {
            throw node.refusal(.badEncoding, "must be base64")
        }
    }

    /// Reads a message alone, or a whole transaction.
    init(bytes: [UInt8]) throws {
        let version: SolanaMessage.Version = bytes.first == 0x81 ? .one : .legacy
        guard bytes.count <= version.mostBytes else { throw Self.tooLong(version) }
        do {
            self = try TransactionReader.whole(bytes, Self.messageFirst)
        } catch {
            guard let whole = try? TransactionReader.whole(bytes, Self.signaturesFirst) else {
                throw Self.missingVersion(in: bytes) ?? error
            }
            self = whole
        }
        guard encoded.count <= version.mostBytes else { throw Self.tooLong(version) }
    }

    private init(_ message: SolanaMessage, signatures: [[UInt8]]) {
        self.message = message
        self.signatures = signatures
    }

    private static func messageFirst(_ reader: inout TransactionReader) throws -> Self {
        let message = try SolanaMessage(&reader)
        let count = message.signers.count
        guard message.version == .one, reader.rest.count == 64 * count else {
            return Self(message, signatures: Array(repeating: noSignature, count: count))
        }
        return Self(message, signatures: try reader.list(count) { try $0.take(64) })
    }

    private static func signaturesFirst(_ reader: inout TransactionReader) throws -> Self {
        let signatures = try reader.list(Int(reader.byte())) { try $0.take(64) }
        let message = try SolanaMessage(&reader)
        guard message.version != .one, signatures.count == message.signers.count else {
            throw RequestError.malformed("must have exactly one signature slot for each signer")
        }
        return Self(message, signatures: signatures)
    }

    /// `bytes(message)` in solders leaves out the byte that names the version, and that the signature must cover.
    private static func missingVersion(in bytes: [UInt8]) -> RequestError? {
        guard (try? TransactionReader.whole([0x80] + bytes, messageFirst)) != nil else { return nil }
        return RequestError(
            .trailingBytes, "transaction",
            "has unexpected trailing bytes, or is a version 0 message that is missing its first byte, 0x80",
            hint: "in solders, use to_bytes_versioned(message)")
    }

    private static func tooLong(_ version: SolanaMessage.Version) -> RequestError {
        RequestError(
            .outOfRange, "transaction", "must be at most \(version.mostBytes) bytes long, including signatures")
    }
}
