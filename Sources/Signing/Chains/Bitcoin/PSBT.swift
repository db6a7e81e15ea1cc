// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import TextFormats

/// A partially signed Bitcoin transaction of version 0 or 2 (BIP174, BIP370, BIP371). Unknown entries stay as they are.
struct PSBT: Sendable {
    /// The types of an input's entries.
    enum InputKey: UInt8 {
        case previousTransaction, witnessUTXO, signature, sighash, redeemScript, witnessScript, derivation
        case finalScript, finalWitness
        case taprootSignature = 0x13
        case leafSignature, leafScript, taprootDerivation, internalKey, treeRoot
    }

    /// The types of an output's entries.
    enum OutputKey: UInt8 {
        case redeemScript, witnessScript, derivation
        case internalKey = 5
        case tree, taprootDerivation
    }

    struct Entry: Equatable {
        let type: UInt8
        var key: [UInt8] = []
        let value: [UInt8]
    }

    static let magic = Array("psbt".utf8) + [0xFF]

    static let transactionKey: UInt8 = 0
    private static let versionKey: UInt8 = 0xFB

    let transaction: BitcoinTransaction
    private(set) var global: [Entry]
    var inputs: [[Entry]]
    let outputs: [[Entry]]

    /// - Parameter refusingMWEB: on a network that has it.
    init(_ bytes: [UInt8], refusingMWEB: Bool = false) throws {
        guard bytes.starts(with: Self.magic) else {
            throw RequestError.malformed("is not a PSBT", hint: "a PSBT in base64 begins with cHNidP")
        }
        self = try TransactionReader.whole(bytes) { reader in
            _ = try reader.take(Self.magic.count)
            let global = try Self.map(&reader, Self.fitsGlobal)
            if refusingMWEB { try Self.refuseMWEB(in: global) }
            switch global.value(of: Self.versionKey) {
            case nil, [0, 0, 0, 0]: return try PSBT(versionZero: global, &reader)
            case [2, 0, 0, 0]: return try PSBT(versionTwo: global, &reader)
            default: throw RequestError.malformed("must be a version 0 or version 2 PSBT")
            }
        }
        if refusingMWEB { try refuseMWEB() }
    }

    private init(versionZero global: [Entry], _ reader: inout TransactionReader) throws {
        guard let unsigned = global.value(of: Self.transactionKey),
            !global.contains(where: { VersionTwo.globalKeys.contains($0.type) })
        else { throw RequestError.malformed("is not a valid version 0 PSBT with an unsigned transaction") }
        self.global = global
        transaction = try BitcoinTransaction(unsigned)
        guard transaction.inputs.allSatisfy(\.script.isEmpty) else { throw RequestError.alreadySigned() }
        // Version 2 describes the transaction in these entries. Another reader might believe them instead.
        inputs = try reader.list(transaction.inputs.count) { reader in
            try Self.map(&reader) { Self.fitsInput($0) && !($0.key.isEmpty && VersionTwo.inputKeys.contains($0.type)) }
        }
        outputs = try reader.list(transaction.outputs.count) { reader in
            try Self.map(&reader) {
                Self.fitsOutput($0) && !($0.key.isEmpty && VersionTwo.outputKeys.contains($0.type))
            }
        }
    }

    private init(versionTwo global: [Entry], _ reader: inout TransactionReader) throws {
        guard global.value(of: Self.transactionKey) == nil else {
            throw RequestError.malformed("is a version 2 PSBT, but contains a version 0 unsigned transaction")
        }
        let counts = try VersionTwo.counts(in: global)
        self.global = global
        inputs = try reader.list(counts.inputs) { try Self.map(&$0, Self.fitsInput) }
        outputs = try reader.list(counts.outputs) { try Self.map(&$0, Self.fitsOutput) }
        transaction = try VersionTwo.transaction(global: global, inputs: inputs, outputs: outputs)
    }

    /// Marks inputs and outputs as final, as a signer must (BIP370).
    mutating func close() {
        global = global.map { entry in
            guard entry.type == VersionTwo.modifiableKey, entry.key.isEmpty else { return entry }
            return Entry(type: entry.type, value: entry.value.map { $0 & ~0b11 })
        }
    }

    var encoded: [UInt8] {
        ([global] + inputs + outputs).reduce(into: Self.magic) { bytes, map in
            for entry in map { bytes += ([entry.type] + entry.key).sized + entry.value.sized }
            bytes.append(0)
        }
    }

    private static func map(_ reader: inout TransactionReader, _ fits: (Entry) -> Bool) throws -> [Entry] {
        var entries: [Entry] = []
        var keys: Set<[UInt8]> = []
        while case let key = try reader.sized(), let type = key.first {
            // The type is a number like a length. In a longer form, a known type would pass as unknown.
            var head = TransactionReader(key)
            _ = try head.size()
            let entry = Entry(type: type, key: Array(key.dropFirst()), value: try reader.sized())
            guard keys.insert(key).inserted else {
                throw RequestError.malformed("has a duplicate entry of type \(type)")
            }
            guard fits(entry) else { throw RequestError.malformed("has a malformed entry of type \(type)") }
            guard entries.count < 256 else { throw RequestError.malformed("has more than 256 entries in one map") }
            entries.append(entry)
        }
        return entries
    }

    private static func fitsGlobal(_ entry: Entry) -> Bool {
        switch entry.type {
        case transactionKey, versionKey: entry.key.isEmpty
        // An extended public key.
        case 1: entry.key.count == 78
        default: true
        }
    }

    private static func fitsInput(_ entry: Entry) -> Bool {
        let (key, value) = (entry.key.count, entry.value.count)
        return switch InputKey(rawValue: entry.type) {
        case .previousTransaction, .witnessUTXO, .redeemScript, .witnessScript, .finalScript, .finalWitness: key == 0
        case .signature, .derivation: key == 33 || key == 65
        case .sighash: key == 0 && value == 4
        case .taprootSignature: key == 0 && (64...65).contains(value)
        case .leafSignature: key == 64 && (64...65).contains(value)
        case .leafScript: key >= 33 && key % 32 == 1
        case .taprootDerivation: key == 32
        case .internalKey, .treeRoot: key == 0 && value == 32
        case nil: true
        }
    }

    private static func fitsOutput(_ entry: Entry) -> Bool {
        let key = entry.key.count
        return switch OutputKey(rawValue: entry.type) {
        case .redeemScript, .witnessScript, .tree: key == 0
        case .derivation: key == 33 || key == 65
        case .internalKey: key == 0 && entry.value.count == 32
        case .taprootDerivation: key == 32
        case nil: true
        }
    }
}

extension [PSBT.Entry] {
    /// The value of an input's entry.
    subscript(type: PSBT.InputKey) -> [UInt8]? { first { $0.type == type.rawValue }?.value }

    /// The value of the entry that has this type and no further key.
    func value(of type: UInt8) -> [UInt8]? { first { $0.type == type && $0.key.isEmpty }?.value }
}

extension PSBT {
    /// Reads base64 or hexadecimal digits, also in the JSON that Bitcoin Core's `walletcreatefundedpsbt` prints.
    init(_ written: JSONNode, refusingMWEB: Bool) throws {
        var node = try written.unwrapped()
        // Core's other fields, such as the fee, only describe the PSBT.
        if node.kind == .object { node = try node.object(["psbt"]) { _ in }.required("psbt") }
        let text = try node.characters()
        guard let bytes = Hex.decode(text.span) ?? Base64.decode(text.span) else {
            throw node.refusal(.badEncoding, "must be base64")
        }
        try self.init(bytes, refusingMWEB: refusingMWEB)
    }
}
