// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent

// The forms in which Aptos's libraries print a transaction.
extension AptosTransaction {
    private static let hint =
        "in TypeScript, send transaction.bcsToHex() from aptos.transaction.build.simple; in Python, send the "
        + "serialized RawTransaction or FeePayerRawTransaction, without secondary signers"

    /// Bytes that fit both forms are a simple transaction. Its sender is then shifted by a byte, so no key signs it
    /// with the other meaning.
    static func read(_ node: JSONNode) throws -> AptosTransaction {
        let bytes = try node.moveTransaction(hint: hint) { try $0.hexTransaction() }
        guard !["RawTransaction", "RawTransactionWithData"].contains(where: { bytes.starts(with: prefix($0)) }) else {
            throw RequestError.malformed("contains the signing message instead of the transaction", hint: hint)
        }
        do {
            return try simple(bytes)
        } catch {
            guard let sponsored = try withData(bytes) else { throw error }
            return sponsored
        }
    }

    /// A `RawTransaction`, or TypeScript's `SimpleTransaction`, which adds an optional fee payer.
    private static func simple(_ bytes: [UInt8]) throws -> AptosTransaction {
        var reader = TransactionReader(bytes)
        var transaction = try AptosTransaction(raw: &reader)
        switch (reader.rest.first, reader.rest.count) {
        case (nil, _): break
        case (0, 1), (1, 33): transaction.feePayer = try reader.option { try $0.moveAddress() }
        // A key and a signature of Ed25519, with their lengths.
        case (0, 99) where reader.rest.starts(with: [0, 32]): throw RequestError.alreadySigned()
        default: throw RequestError(.trailingBytes, "transaction", "has unexpected trailing bytes", hint: hint)
        }
        return transaction
    }

    /// A `RawTransactionWithData`; nil if the bytes have another form.
    private static func withData(_ bytes: [UInt8]) throws -> AptosTransaction? {
        var reader = TransactionReader(bytes)
        guard let kind = try? reader.byte(), kind <= 1, var transaction = try? AptosTransaction(raw: &reader),
            let secondarySigners = try? reader.vector({ try $0.moveAddress() })
        else { return nil }
        let hasFeePayer = kind == 1
        guard reader.rest.count == (hasFeePayer ? 32 : 0) else { return nil }
        guard hasFeePayer, secondarySigners.isEmpty else {
            throw RequestError(
                .notSupported, "transaction", "is a multi-agent transaction, which isn't supported", hint: hint)
        }
        transaction.feePayer = try reader.moveAddress()
        return transaction
    }
}
