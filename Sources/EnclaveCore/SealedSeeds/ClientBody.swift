// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import Quorum
import SecretMemory
import TextFormats
import Wallets

/// The JSON object of a client, which only the enclave reads. It accepts what the gateway accepts in other calls, and
/// the gateway explains what is wrong with a refused field.
///
/// The text stays where it is; it is passed to each call, because a span cannot be stored. `null` counts as absent.
struct ClientBody {
    private let members: [JSONScanner.Member]

    /// Checks the grammar and the names of the fields.
    ///
    /// - Throws: ``EnclaveError/Reason/badBody``, as everything in this type does.
    init(_ text: Span<UInt8>, fields: [String], passesOver: Bool = false) throws(EnclaveError) {
        var scanner = JSONScanner(fields: fields)
        do {
            if !text.isEmpty { try scanner.scan(text) }
        } catch {
            // Some clients send `null` instead of no body.
            guard error.kind == .notAnObject, text[error.offset] == UInt8(ascii: "n") else {
                throw EnclaveError(.badBody)
            }
        }
        guard scanner.unknown == nil || passesOver else { throw EnclaveError(.badBody) }
        members = scanner.members
    }

    private func member(_ field: StaticString) -> JSONScanner.Member? {
        members.first {
            $0.name.utf8.count == field.utf8CodeUnitCount && $0.name == field.description && $0.kind != .null
        }
    }

    func has(_ field: StaticString) -> Bool { member(field) != nil }

    /// Which of these fields is present.
    ///
    /// - Throws: a refusal if two are.
    func one(of fields: [StaticString]) throws(WalletRefusal) -> StaticString? {
        var found: StaticString?
        for field in fields where has(field) {
            if let found { throw WalletRefusal(.unknownField, "\(field)", "cannot be combined with \"\(found)\"") }
            found = field
        }
        return found
    }

    /// A copy of a value that is not secret.
    func node(_ field: StaticString, in text: Span<UInt8>) -> JSONNode? {
        guard let member = member(field) else { return nil }
        // The buffer is copied during the call.
        let copy = unsafe text.extracting(member.value).withUnsafeBufferPointer { unsafe Array($0) }
        return JSONNode(checked: copy, kind: member.kind, name: member.name)
    }

    /// The value of a field, if it has this type.
    func value(_ field: StaticString, _ kind: JSONKind) throws(EnclaveError) -> JSONWalker.Value? {
        guard let member = member(field) else { return nil }
        guard member.kind == kind else { throw EnclaveError(.badBody, field: field) }
        return JSONWalker.Value(kind: kind, range: member.value)
    }

    /// A text that is not secret.
    ///
    /// - Parameter count: the allowed number of bytes in UTF-8.
    func string(
        _ field: StaticString, _ count: ClosedRange<Int>, in text: Span<UInt8>
    ) throws(EnclaveError) -> String? {
        guard let value = try value(field, .string) else { return nil }
        let string = JSONText(string: value.range).string(in: text)
        guard count.contains(string.utf8.count) else { throw EnclaveError(.badBody, field: field) }
        return string
    }

    /// A whole number.
    func number(_ field: StaticString, in text: Span<UInt8>) throws(EnclaveError) -> Int64? {
        guard let value = try value(field, .number) else { return nil }
        guard case .value(let number) = JSONNumber(reading: text.extracting(value.range)) else {
            throw EnclaveError(.badBody, field: field)
        }
        return number
    }

    /// Bytes that are not secret, in any form of the API.
    func bytes(_ field: StaticString, _ count: Int, in text: Span<UInt8>) throws(EnclaveError) -> [UInt8]? {
        guard let member = member(field) else { return nil }
        let value = JSONWalker.Value(kind: member.kind, range: member.value)
        guard let bytes = value.bytes(count, in: text) else { throw EnclaveError(.badBody, field: field) }
        return bytes
    }

    /// A secret text, which goes from locked memory to locked memory.
    ///
    /// - Parameter limit: the most bytes in UTF-8.
    func secret(
        _ field: StaticString, atMost limit: Int, in text: Span<UInt8>, arena: SecretArena
    ) throws(EnclaveError) -> LentSecret? {
        guard let value = try value(field, .string) else { return nil }
        let written = JSONText(string: value.range)
        // An escape takes at most six bytes for each byte of text.
        guard written.range.count <= 6 * limit else { throw EnclaveError(.badBody, field: field) }
        let supply = written.range.count <= limit ? SecretSupply.arena(arena) : .guarded
        do throws(SecretMemoryError) {
            var secret = try supply.take(written.range.count)
            secret.truncate(to: secret.withMutableBytes { written.unescape(in: text, into: &$0) })
            guard secret.count <= limit else { throw SecretMemoryError.tooLarge }
            return LentSecret(try SecretSupply.arena(arena).copied(secret))
        } catch .tooLarge {
            throw EnclaveError(.badBody, field: field)
        } catch {
            throw EnclaveError(lower: error)
        }
    }
}

// MARK: Fields that several calls have

extension ClientBody {
    func strength(in text: Span<UInt8>) throws(EnclaveError) -> SeedStrength {
        guard let bits = try number("strength", in: text) else { return .bits256 }
        guard let strength = UInt16(exactly: bits).flatMap(SeedStrength.init) else {
            throw EnclaveError(.badBody, field: "strength")
        }
        return strength
    }

    func language(in text: Span<UInt8>) throws(EnclaveError) -> SeedLanguage? {
        guard let name = try string("language", 1...64, in: text) else { return nil }
        // Compares bytes, because Swift's `==` treats some different texts as equal.
        guard let language = SeedLanguage.allCases.first(where: { $0.rawValue.utf8.elementsEqual(name.utf8) }) else {
            throw EnclaveError(.badBody, field: "language")
        }
        return language
    }

    func origin(in text: Span<UInt8>) throws(EnclaveError) -> SealedSeedOrder.Origin? {
        let type = try string("seed_type", Limits.seedTypeBytes, in: text)
        let data = try string("seed_data", Limits.seedDataBytes, in: text)
        guard type != nil || data != nil else { return nil }
        guard let type else { throw EnclaveError(.badBody, field: "seed_type") }
        guard let data else { throw EnclaveError(.badBody, field: "seed_data") }
        return .init(type: type, data: data)
    }

    func recipient(
        in text: Span<UInt8>
    ) throws(EnclaveError) -> QuorumPublicKey {
        guard let bytes = try bytes("recipient", Limits.publicKeyBytes, in: text) else {
            throw EnclaveError(.badBody, field: "recipient")
        }
        guard let key = try? QuorumPublicKey(bytes), key.encryptionPoint != key.signingPoint else {
            throw EnclaveError(.badPublicKey, field: "recipient")
        }
        return key
    }
}

extension JSONWalker.Value {
    /// This number of bytes: a list of integers, hexadecimal digits or base64; nil for anything else.
    func bytes(_ count: Int, in text: Span<UInt8>) -> [UInt8]? {
        let bytes: [UInt8]?
        switch kind {
        case .string:
            let digits = JSONText(string: range).unescaped(in: text).filter { !SavedText.isWhiteSpace($0) }
            bytes = ByteText.decode(digits.span, count: count...count)
        case .array: bytes = integers(atMost: count, in: text)
        default: bytes = nil
        }
        return bytes?.count == count ? bytes : nil
    }

    private func integers(atMost count: Int, in text: Span<UInt8>) -> [UInt8]? {
        var walker = JSONWalker(in: range)
        var bytes: [UInt8] = []
        while let element = walker.nextElement(text) {
            guard element.kind == .number, bytes.count < count,
                case .value(let number) = JSONNumber(reading: text.extracting(element.range)),
                let byte = UInt8(exactly: number)
            else { return nil }
            bytes.append(byte)
        }
        return bytes
    }
}

extension SecretSupply {
    fileprivate func copied(_ secret: borrowing SecretBytes) throws(SecretMemoryError) -> SecretBytes {
        var copy = try take(secret.count)
        secret.withBytes { secret in copy.withMutableBytes { $0.copy(secret, at: 0) } }
        return copy
    }
}
