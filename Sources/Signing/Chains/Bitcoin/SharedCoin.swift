// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import Wallets

/// The script that demands the signatures of some of several keys.
struct MultisigScript: Sendable {
    /// As many as one opcode can count.
    static let mostKeys = 16
    private static let beforeOne: UInt8 = 0x50
    private static let checkMultisig: UInt8 = 0xAE

    let threshold: Int
    /// 33 bytes each.
    let keys: [[UInt8]]

    init?(threshold: Int, keys: [[UInt8]]) {
        guard 1 <= threshold, threshold <= keys.count, keys.count <= Self.mostKeys else { return nil }
        self.threshold = threshold
        self.keys = keys
    }

    init?(_ script: [UInt8]) {
        guard script.count % 34 == 3 else { return nil }
        let keys = stride(from: 2, to: script.count - 2, by: 34).map { Array(script[$0..<$0 + 33]) }
        self.init(threshold: Int(script[0]) - Int(Self.beforeOne), keys: keys)
        guard bytes == script else { return nil }
    }

    var bytes: [UInt8] {
        [Self.beforeOne + UInt8(threshold)] + keys.flatMap(\.sized) + [
            Self.beforeOne + UInt8(keys.count), Self.checkMultisig,
        ]
    }
}

/// An input of a multisig wallet (P2WSH), of which the wallet has one key.
struct SharedCoin: OwnCoin {
    let index: Int
    let field: String
    let output: BitcoinTransaction.Output
    let isProven: Bool
    /// Where its derivations say that the multisig wallet has it.
    let claim: SharedWallet.Place
    private let script: MultisigScript
    private let origins: [KeyOrigin]
    /// The keys whose signatures are there.
    private let signers: [[UInt8]]

    /// nil for an input without a multisig script.
    init?(_ index: Int, of psbt: PSBT, format: BitcoinFormat) throws {
        let map = psbt.inputs[index]
        guard let script = map[.witnessScript].flatMap(MultisigScript.init) else {
            return nil
        }
        let field = "transaction.inputs[\(index)]"
        guard format.witnessPrefix != nil else {
            throw RequestError(.notSupported, field, "is a SegWit input, which this network doesn't support")
        }
        guard map[.finalScript] == nil, map[.finalWitness] == nil else { throw RequestError.alreadySigned(field) }
        guard [nil, [1, 0, 0, 0]].contains(map[.sighash]) else { throw SpentCoin.badSighash(field) }
        let output = try SpentCoin.output(of: psbt.transaction.inputs[index], map, field)
        guard output.script == ScriptKind.witnessProgram(ofScript: script.bytes) else { return nil }
        origins = try KeyOrigin.all(
            in: map, plain: PSBT.InputKey.derivation.rawValue, taproot: PSBT.InputKey.taprootDerivation.rawValue,
            field: field, atMost: MultisigScript.mostKeys
        ).filter { script.keys.contains($0.key) }
        guard let claim = origins.lazy.compactMap({ $0.place(of: format.neutral(output.script)) }).first else {
            return nil
        }
        self.index = index
        self.field = field
        self.output = output
        self.claim = claim
        self.script = script
        isProven = map[.previousTransaction] != nil
        signers = map.filter { $0.type == PSBT.InputKey.signature.rawValue }.map(\.key)
    }

    var place: String { "\(claim.branch)/\(claim.index) of a \(script.threshold)-of-\(script.keys.count) wallet" }

    func key(by finder: inout KeyFinder) throws -> ExtendedKey {
        let own = origins.filter { $0.fingerprint == finder.fingerprint && !$0.beginsAtAccount }
        guard !own.isEmpty else {
            throw RequestError(
                .foreignKey, field, "belongs to a multisig wallet, but has no derivation from this wallet's master key",
                hint: "add the origin to each key in the descriptor, such as [fingerprint/48h/0h/0h/2h]")
        }
        guard let origin = own.first(where: { !signers.contains($0.key) }) else {
            throw RequestError.alreadySigned(field)
        }
        return try finder.key(origin, holding: .p2wpkh, field: field)
    }

    /// The signatures of others are not checked: a false one gives a transaction that nodes refuse.
    func sign(
        with key: ExtendedKey, _ hashes: SignatureHashes, _ entropy: EntropySource, into map: inout [PSBT.Entry],
        _ input: inout BitcoinTransaction.Input
    ) throws -> Bool {
        let type = PSBT.InputKey.signature.rawValue
        let own = try key.signAsDER(hashes.segwit(index, script: script.bytes, amount: output.amount)) + [1]
        map.append(PSBT.Entry(type: type, key: try key.publicKey(), value: own))
        let signatures = script.keys.compactMap { key in map.first { $0.type == type && $0.key == key }?.value }
        // The opcode takes one element more than it uses.
        input.witness = [[]] + signatures.prefix(script.threshold) + [script.bytes]
        return signatures.count >= script.threshold
    }
}

extension KeyOrigin {
    /// The last two steps, as the place of an address in a multisig wallet.
    func place(of address: Address) -> SharedWallet.Place? {
        let steps = path.steps
        guard steps.count >= 2 else { return nil }
        return SharedWallet.Place(address, branch: steps[steps.count - 2], index: steps[steps.count - 1])
    }
}
