// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// A partially signed Bitcoin transaction of version 0 (BIP174, BIP371). Unknown entries stay as they are.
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

    private static let magic = Array("psbt".utf8) + [0xFF]

    let transaction: BitcoinTransaction
    private let global: [Entry]
    var inputs: [[Entry]]
    let outputs: [[Entry]]

    init(_ bytes: [UInt8]) throws {
        guard bytes.starts(with: Self.magic) else {
            throw WalletRefusal.malformed("is not a PSBT", hint: "a PSBT in base64 begins with cHNidP")
        }
        (global, transaction, inputs, outputs) = try TransactionReader.whole(bytes) { reader in
            _ = try reader.take(Self.magic.count)
            let global = try Self.map(&reader) { $0.type == 1 ? $0.key.count == 78 : $0.type != 0 || $0.key.isEmpty }
            guard let unsigned = global.first(where: { $0.type == 0 }),
                !global.contains(where: { (2...6).contains($0.type) || $0.type == 0xFB && $0.value != [0, 0, 0, 0] })
            else { throw WalletRefusal.malformed("is not a PSBT of version 0 with an unsigned transaction") }
            let transaction = try BitcoinTransaction(unsigned.value)
            guard transaction.inputs.allSatisfy(\.script.isEmpty) else { throw WalletRefusal.alreadySigned() }
            return (
                global, transaction, try reader.list(transaction.inputs.count) { try Self.map(&$0, Self.fitsInput) },
                try reader.list(transaction.outputs.count) { try Self.map(&$0, Self.fitsOutput) }
            )
        }
    }

    var encoded: [UInt8] {
        ([global] + inputs + outputs).reduce(into: Self.magic) { bytes, map in
            for entry in map { bytes += ([entry.type] + entry.key).sized + entry.value.sized }
            bytes.append(0)
        }
    }

    private static func map(_ reader: inout TransactionReader, _ fits: (Entry) -> Bool) throws -> [Entry] {
        var (entries, keys): ([Entry], Set<[UInt8]>) = ([], [])
        while case let key = try reader.sized(), let type = key.first {
            // The type is a number like a length. In a longer form, a known type would pass as unknown.
            var head = TransactionReader(key)
            _ = try head.size()
            let entry = Entry(type: type, key: Array(key.dropFirst()), value: try reader.sized())
            guard keys.insert(key).inserted else { throw WalletRefusal.malformed("has an entry of type \(type) twice") }
            guard fits(entry) else { throw WalletRefusal.malformed("has a malformed entry of type \(type)") }
            guard entries.count < 256 else { throw WalletRefusal.malformed("has more than 256 entries in one map") }
            entries.append(entry)
        }
        return entries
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
        // Version 2 describes the transaction here. Another reader might believe that instead.
        case nil: key > 0 || !(0x0E...0x12).contains(entry.type)
        }
    }

    private static func fitsOutput(_ entry: Entry) -> Bool {
        let key = entry.key.count
        return switch OutputKey(rawValue: entry.type) {
        case .redeemScript, .witnessScript, .tree: key == 0
        case .derivation: key == 33 || key == 65
        case .internalKey: key == 0 && entry.value.count == 32
        case .taprootDerivation: key == 32
        case nil: key > 0 || !(3...4).contains(entry.type)
        }
    }
}

extension [PSBT.Entry] {
    /// The value of an input's entry.
    subscript(type: PSBT.InputKey) -> [UInt8]? { first { $0.type == type.rawValue }?.value }
}

/// A PSBT's claim that a key belongs to a wallet.
struct KeyOrigin: Sendable {
    /// 33 bytes, or 32 for Taproot.
    let key: [UInt8]
    let fingerprint: [UInt8]
    let path: DerivationPath

    /// The claims among the entries with these two types. Scripts of one key need one, so only the first few count.
    static func all(in map: [PSBT.Entry], plain: UInt8, taproot: UInt8, field: String) throws -> [KeyOrigin] {
        try map.filter { $0.type == plain || $0.type == taproot && $0.value.first == 0 }.prefix(4).map { entry in
            // For Taproot, the zero says that the key is in no script.
            try TransactionReader.whole(Array(entry.value.dropFirst(entry.type == taproot ? 1 : 0))) { reader in
                KeyOrigin(
                    key: entry.key, fingerprint: try reader.take(4),
                    path: try DerivationPath(
                        steps: reader.list(reader.rest.count / 4) { try $0.number() }, field: field))
            }
        }
    }

    /// The wallet's key, if the claim is true.
    func key(of wallet: Wallet, field: String) throws -> ExtendedKey {
        let own = try wallet.key(at: path, on: .secp256k1)
        guard fingerprint == wallet.names.fingerprint, try own.publicKey().suffix(key.count) == key else {
            throw WalletRefusal(
                .foreignKey, field, "names a key of another wallet",
                hint: "build the PSBT from the descriptors of POST /derive-account, for the same wallet and passphrase")
        }
        return own
    }
}
