// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// An input of a PSBT that another wallet signs. It has no derivation.
struct ForeignCoin: Sendable {
    let index: Int
    let field: String
    let output: BitcoinTransaction.Output
    /// Whether the previous transaction proves the amount.
    let isProven: Bool
    /// nil until its owner has finalized it.
    let unlocking: (script: [UInt8], witness: [[UInt8]])?

    init(_ index: Int, of psbt: PSBT) throws {
        let map = psbt.inputs[index]
        self.index = index
        field = "transaction.inputs[\(index)]"
        output = try SpentCoin.output(of: psbt.transaction.inputs[index], map, field)
        isProven = map[.previousTransaction] != nil
        let witness = try map[.finalWitness].map { bytes in
            try TransactionReader.whole(bytes) { reader in try reader.list(reader.size()) { try $0.sized() } }
        }
        unlocking = map[.finalScript] == nil && witness == nil ? nil : (map[.finalScript] ?? [], witness ?? [])
    }
}

extension PSBT {
    /// The places of the inputs without any derivation; none if no input has one, because then nothing can be signed.
    var foreignInputs: [Int] {
        let places = inputs.indices.filter { !inputs[$0].contains(where: \.isDerivationOfInput) }
        return places.count == inputs.count ? [] : places
    }

    /// The same PSBT without the derivations of inputs that name only other wallets. Anyone can tell from it which
    /// inputs this wallet signs. If it would sign none, the PSBT stays as it is, and is refused.
    func withoutOthers(than fingerprint: [UInt8]) throws -> PSBT {
        var narrowed = self
        for index in inputs.indices {
            let origins = try KeyOrigin.all(
                in: inputs[index], plain: InputKey.derivation.rawValue, taproot: InputKey.taprootDerivation.rawValue,
                field: "transaction.inputs[\(index)]", atMost: MultisigScript.mostKeys)
            guard !origins.contains(where: { $0.mayBelong(toWallet: fingerprint) }) else { continue }
            narrowed.inputs[index].removeAll(where: \.isDerivationOfInput)
        }
        return narrowed.inputs.contains { $0.contains(where: \.isDerivationOfInput) } ? narrowed : self
    }
}

extension PSBT.Entry {
    fileprivate var isDerivationOfInput: Bool {
        [.derivation, .taprootDerivation].contains(PSBT.InputKey(rawValue: type))
    }
}
