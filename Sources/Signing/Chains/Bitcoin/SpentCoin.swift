// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import Protocol
import Wallets

/// An input of a PSBT that the wallet signs.
protocol OwnCoin: Sendable {
    var index: Int { get }
    var field: String { get }
    var output: BitcoinTransaction.Output { get }
    /// Whether the previous transaction proves the amount.
    var isProven: Bool { get }
    /// Where the wallet has it, for a screen.
    var place: String { get }

    /// The wallet's key, if the PSBT's claim is true.
    func key(by finder: inout KeyFinder) throws -> ExtendedKey

    /// Puts a signature into the PSBT and into the final transaction.
    ///
    /// - Returns: false if others must still sign this input.
    func sign(
        with key: ExtendedKey, _ hashes: SignatureHashes, _ entropy: EntropySource, into map: inout [PSBT.Entry],
        _ input: inout BitcoinTransaction.Input
    ) throws -> Bool
}

/// An input that one key can spend.
struct SpentCoin: OwnCoin {
    let index: Int
    let field: String
    let output: BitcoinTransaction.Output
    let isProven: Bool
    let origin: KeyOrigin
    let kind: ScriptKind
    private let tree: [UInt8]
    private let sighash: UInt8

    init(_ index: Int, of psbt: PSBT, on network: Network, format: BitcoinFormat) throws {
        let map = psbt.inputs[index]
        let field = "transaction.inputs[\(index)]"
        let signatures: [PSBT.InputKey] = [.signature, .taprootSignature, .leafSignature, .finalScript, .finalWitness]
        guard signatures.allSatisfy({ map[$0] == nil }) else { throw RequestError.alreadySigned(field) }
        self.index = index
        self.field = field
        output = try Self.output(of: psbt.transaction.inputs[index], map, field)
        isProven = map[.previousTransaction] != nil
        tree = map[.treeRoot] ?? []
        (origin, kind) = try Self.owner(of: output.script, map, field)
        try origin.require(on: network, field: field)
        guard format.scriptKinds.contains(kind) else {
            throw RequestError(.notSupported, field, "is a SegWit input, which \(network.name) doesn't support")
        }
        let redeemScript = kind == .nestedP2WPKH ? ScriptKind.witnessProgram(for: origin.key) : nil
        guard map[.redeemScript] == nil || map[.redeemScript] == redeemScript, map[.witnessScript] == nil else {
            throw RequestError(.wrongUTXO, field, "has a script that doesn't match the coin it spends")
        }
        switch (map[.sighash], kind) {
        case (nil, .p2tr), ([0, 0, 0, 0], .p2tr): sighash = 0
        case (nil, _), ([1, 0, 0, 0], _): sighash = 1
        default: throw Self.badSighash(field)
        }
    }

    var place: String { origin.description }

    func key(by finder: inout KeyFinder) throws -> ExtendedKey { try finder.key(origin, holding: kind, field: field) }

    static func badSighash(_ field: String) -> RequestError {
        RequestError(
            .badSighash, field, "asks for a signature that does not cover the whole transaction",
            hint: "use the sighash type ALL, or DEFAULT for Taproot")
    }

    static func unproven(_ field: String) -> RequestError {
        RequestError(
            .missingUTXO, field, "is missing its previous transaction, so the fee can't be calculated",
            hint: "add the whole previous transaction (non_witness_utxo) to every input")
    }

    static func output(
        of input: BitcoinTransaction.Input, _ map: [PSBT.Entry], _ field: String
    ) throws -> BitcoinTransaction.Output {
        let claimed = try map[.witnessUTXO].map {
            try TransactionReader.whole($0) { try BitcoinTransaction.Output(&$0) }
        }
        guard let bytes = map[.previousTransaction] else {
            guard let claimed else { throw unproven(field) }
            return claimed
        }
        let previous = try BitcoinTransaction(bytes, mayHaveWitnesses: true)
        guard previous.hash == input.previous, let output = previous.outputs.dropFirst(Int(input.index)).first,
            claimed == nil || claimed == output
        else { throw RequestError(.wrongUTXO, field, "has UTXO data that doesn't match the coin it spends") }
        return output
    }

    private static func owner(
        of script: [UInt8], _ map: [PSBT.Entry], _ field: String
    ) throws -> (KeyOrigin, ScriptKind) {
        let origins = try KeyOrigin.all(
            in: map, plain: PSBT.InputKey.derivation.rawValue, taproot: PSBT.InputKey.taprootDerivation.rawValue,
            field: field)
        for origin in origins {
            let kind = ScriptKind.allCases.first { $0.script(for: origin.key, tree: map[.treeRoot] ?? []) == script }
            if let kind { return (origin, kind) }
        }
        throw RequestError(
            .foreignKey, field, "has no derivation for a key that can spend it on its own",
            hint: "add the BIP32 derivation; only P2WPKH, P2SH-P2WPKH, P2PKH, Taproot's key path and P2WSH multisig "
                + "can be signed. Another wallet's input needs a rule with \"also\": [\"foreign_inputs\"]")
    }

    /// The signature as a script needs it, with its type.
    private func signature(by key: ExtendedKey, _ hashes: SignatureHashes, _ entropy: EntropySource) throws -> [UInt8] {
        guard kind == .p2tr else {
            let script = ScriptKind.payToKey(hash: ChainHash.hash160(origin.key))
            let digest =
                kind == .p2pkh
                ? hashes.legacy(index, script: script) : hashes.segwit(index, script: script, amount: output.amount)
            return try key.signAsDER(digest) + [sighash]
        }
        let signature = try key.signSchnorr(
            hashes.taproot(index, type: sighash), tweak: ScriptKind.tweak(for: origin.key, tree: tree),
            randomness: entropy.bytes(32))
        return sighash == 0 ? signature : signature + [sighash]
    }

    func sign(
        with key: ExtendedKey, _ hashes: SignatureHashes, _ entropy: EntropySource, into map: inout [PSBT.Entry],
        _ input: inout BitcoinTransaction.Input
    ) throws -> Bool {
        let signature = try signature(by: key, hashes, entropy)
        let type: PSBT.InputKey = kind == .p2tr ? .taprootSignature : .signature
        map.append(PSBT.Entry(type: type.rawValue, key: kind == .p2tr ? [] : origin.key, value: signature))
        switch kind {
        case .p2tr: input.witness = [signature]
        case .p2pkh: input.script = signature.sized + origin.key.sized
        case .p2wpkh: input.witness = [signature, origin.key]
        case .nestedP2WPKH:
            let program = ScriptKind.witnessProgram(for: origin.key)
            input.script = program.sized
            input.witness = [signature, origin.key]
            if map[.redeemScript] == nil {
                map.append(PSBT.Entry(type: PSBT.InputKey.redeemScript.rawValue, value: program))
            }
        }
        return true
    }
}
