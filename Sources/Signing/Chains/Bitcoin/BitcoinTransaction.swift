// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Primitives
import Protocol
import TextFormats

/// A transaction in the network's format (BIP144).
struct BitcoinTransaction: Sendable {
    struct Input {
        /// The hash of the previous transaction, and the number of its output.
        let previous: [UInt8]
        let index: UInt32
        var script: [UInt8]
        let sequence: UInt32
        var witness: [[UInt8]] = []

        var outpoint: [UInt8] { previous + index.littleEndianBytes }
        var bytes: [UInt8] { outpoint + script.sized + sequence.littleEndianBytes }
    }

    struct Output: Equatable {
        /// In satoshis.
        let amount: UInt64
        let script: [UInt8]

        init(amount: UInt64, script: [UInt8]) {
            self.amount = amount
            self.script = script
        }

        init(_ reader: inout TransactionReader) throws {
            try self.init(amount: reader.number(), script: reader.sized())
        }

        var bytes: [UInt8] { amount.littleEndianBytes + script.sized }
    }

    let version: UInt32
    var inputs: [Input]
    let outputs: [Output]
    let lockTime: UInt32

    init(version: UInt32, inputs: [Input], outputs: [Output], lockTime: UInt32) {
        self.version = version
        self.inputs = inputs
        self.outputs = outputs
        self.lockTime = lockTime
    }

    /// Reads a transaction without its witnesses, which neither its id nor a signature covers.
    ///
    /// - Parameter mayHaveWitnesses: their mark could also be read as a transaction without inputs.
    init(_ bytes: [UInt8], mayHaveWitnesses: Bool = false) throws {
        self = try TransactionReader.whole(bytes) { reader in
            let version = try reader.number(UInt32.self)
            let hasWitnesses = mayHaveWitnesses && reader.rest.starts(with: [0, 1])
            if hasWitnesses { _ = try reader.take(2) }
            let inputs = try reader.list(reader.size()) {
                try Input(previous: $0.take(32), index: $0.number(), script: $0.sized(), sequence: $0.number())
            }
            let outputs = try reader.list(reader.size()) { try Output(&$0) }
            for _ in inputs where hasWitnesses {
                for _ in 0..<(try reader.size()) { _ = try reader.sized() }
            }
            return Self(version: version, inputs: inputs, outputs: outputs, lockTime: try reader.number())
        }
    }

    func encoded(withWitnesses: Bool = false) -> [UInt8] {
        let hasWitnesses = withWitnesses && inputs.contains { !$0.witness.isEmpty }
        var bytes = version.littleEndianBytes + (hasWitnesses ? [0, 1] : [])
        bytes += .size(inputs.count) + inputs.flatMap(\.bytes)
        bytes += .size(outputs.count) + outputs.flatMap(\.bytes)
        for input in inputs where hasWitnesses { bytes += .size(input.witness.count) + input.witness.flatMap(\.sized) }
        return bytes + lockTime.littleEndianBytes
    }

    var hash: [UInt8] { ChainHash.hash256(encoded()) }
}

/// The digests that the inputs of an unsigned transaction sign. Each covers all inputs and outputs.
struct SignatureHashes {
    private static let all: [UInt8] = [1, 0, 0, 0]

    private let transaction: BitcoinTransaction
    private let unsigned: [UInt8]
    /// SHA-256 of each of these, concatenated.
    private let hashes: (outpoints: [UInt8], amounts: [UInt8], scripts: [UInt8], sequences: [UInt8], outputs: [UInt8])

    /// - Parameter spent: the output that each input spends.
    init(_ transaction: BitcoinTransaction, spent: [BitcoinTransaction.Output]) {
        self.transaction = transaction
        unsigned = transaction.encoded()
        hashes = (
            SHA256.digest(transaction.inputs.flatMap(\.outpoint)),
            SHA256.digest(spent.flatMap(\.amount.littleEndianBytes)),
            SHA256.digest(spent.flatMap(\.script.sized)),
            SHA256.digest(transaction.inputs.flatMap(\.sequence.littleEndianBytes)),
            SHA256.digest(transaction.outputs.flatMap(\.bytes))
        )
    }

    /// The original form: the transaction, with the spent script in this input.
    func legacy(_ index: Int, script: [UInt8]) -> [UInt8] {
        // Each unsigned input has 41 bytes, of which the 37th is its empty script.
        let place = 4 + [UInt8].size(transaction.inputs.count).count + 41 * index + 36
        var bytes = unsigned + Self.all
        bytes.replaceSubrange(place...place, with: script.sized)
        return ChainHash.hash256(bytes)
    }

    /// BIP143.
    func segwit(_ index: Int, script: [UInt8], amount: UInt64) -> [UInt8] {
        let input = transaction.inputs[index]
        let parts: [[UInt8]] = [
            transaction.version.littleEndianBytes, SHA256.digest(hashes.outpoints), SHA256.digest(hashes.sequences),
            input.outpoint, script.sized, amount.littleEndianBytes, input.sequence.littleEndianBytes,
            SHA256.digest(hashes.outputs), transaction.lockTime.littleEndianBytes, Self.all,
        ]
        return ChainHash.hash256(parts.flatMap(\.self))
    }

    /// BIP341 for the key path, with the type 0 (DEFAULT) or 1 (ALL).
    func taproot(_ index: Int, type: UInt8) -> [UInt8] {
        let parts: [[UInt8]] = [
            [0, type], transaction.version.littleEndianBytes, transaction.lockTime.littleEndianBytes, hashes.outpoints,
            hashes.amounts, hashes.scripts, hashes.sequences, hashes.outputs, [0], UInt32(index).littleEndianBytes,
        ]
        return ChainHash.tagged("TapSighash", parts.flatMap(\.self))
    }
}

// MARK: Bitcoin's lengths

extension TransactionReader {
    mutating func size() throws -> Int {
        let first = try byte()
        guard first >= 0xFD else { return Int(first) }
        let size = first == 0xFD ? Int(try number(UInt16.self)) : Int(try number(UInt32.self))
        guard [UInt8].size(size).first == first else { throw RequestError.notShortest }
        return size
    }

    /// Bytes after their length.
    mutating func sized() throws -> [UInt8] { try take(size()) }
}

extension [UInt8] {
    static func size(_ count: Int) -> [UInt8] {
        if count < 0xFD { return [UInt8(count)] }
        return count <= 0xFFFF ? [0xFD] + UInt16(count).littleEndianBytes : [0xFE] + UInt32(count).littleEndianBytes
    }

    /// The bytes after their length, as Bitcoin writes it.
    package var sized: [UInt8] { Self.size(count) + self }
}
