// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import TextFormats

/// What a PSBT does: the coins that it spends, who gets them, and the fee.
///
/// It is read without the wallet, so that the tool shows the same as the enclave sees. ``sign(with:entropy:)`` then
/// checks each claim about a key, also those that make an output change.
package struct BitcoinSpending: Sendable {
    /// An output.
    package struct Payment: Sendable {
        package let script: [UInt8]
        package let amount: UInt64
        /// Set if it returns to an account of the inputs.
        let change: KeyOrigin?
    }

    /// Limits the work: each input without a witness hashes the whole transaction. Nodes relay no larger ones.
    private static let most = (inputs: 1000, outputs: 2500, bytes: 100_000)
    /// Wallet apps would not find change at a higher index.
    private static let lastChangeIndex: UInt32 = 100_000

    let psbt: PSBT
    private let chain: Chain
    private let coins: [Coin]
    private let outputs: [Payment]
    /// In satoshis.
    package let fee: UInt64

    /// All outputs except change.
    package var payments: [Payment] { outputs.filter { $0.change == nil } }

    init(_ psbt: PSBT, on chain: Chain) throws {
        let (transaction, most) = (psbt.transaction, Self.most)
        guard (1...most.inputs).contains(transaction.inputs.count),
            (1...most.outputs).contains(transaction.outputs.count),
            transaction.encoded().count <= most.bytes
        else {
            throw WalletRefusal(
                .outOfRange, "transaction",
                "must have 1 to \(most.inputs) inputs and 1 to \(most.outputs) outputs in at most \(most.bytes) bytes")
        }
        guard Set(transaction.inputs.map(\.outpoint)).count == transaction.inputs.count else {
            throw WalletRefusal.malformed("spends a coin twice")
        }
        let coins = try psbt.inputs.indices.map { try Coin($0, of: psbt, on: chain) }
        // BIP143 signs only the amount of its own input. Two PSBTs that each lie about the other input would together
        // pay the difference as a fee. A signature for P2PKH covers no amount at all.
        let signsAllAmounts = coins.allSatisfy { $0.kind == .p2tr || coins.count == 1 && $0.kind != .p2pkh }
        if !signsAllAmounts, let coin = coins.first(where: { !$0.isProven }) { throw Coin.unproven(coin.field) }
        let accounts = Set(coins.map(\.origin.path.account))
        outputs = try psbt.outputs.indices.map { try Self.payment($0, of: psbt, accounts, coins[0].origin.fingerprint) }
        let (spent, paid) = (coins.map(\.output.amount).reduce(0, +), outputs.map(\.amount).reduce(0, +))
        guard paid <= spent else { throw WalletRefusal.malformed("pays more than its inputs hold") }
        fee = spent - paid
        self.psbt = psbt
        self.chain = chain
        self.coins = coins
    }

    private static func payment(
        _ index: Int, of psbt: PSBT, _ accounts: Set<DerivationPath>, _ fingerprint: [UInt8]
    ) throws -> Payment {
        let output = psbt.transaction.outputs[index]
        let origins = try KeyOrigin.all(
            in: psbt.outputs[index], plain: PSBT.OutputKey.derivation.rawValue,
            taproot: PSBT.OutputKey.taprootDerivation.rawValue, field: "transaction.outputs[\(index)]")
        let change = origins.first { origin in
            let steps = origin.path.steps
            return origin.fingerprint == fingerprint && accounts.contains(origin.path.account) && steps.count == 5
                && steps[3] <= 1 && steps[4] <= lastChangeIndex
                && ScriptKind(origin.path).script(for: origin.key) == output.script
        }
        return Payment(script: output.script, amount: output.amount, change: change)
    }

    var words: [Statement] {
        func text(_ amount: UInt64) -> String {
            "\(Amount(amount).text(decimals: 8)) \(chain == .bitcoin ? "BTC" : "test BTC")"
        }
        let transaction = psbt.transaction
        var words: [Statement] = outputs.map { output in
            let address = BitcoinNetwork(chain).address(of: output.script) ?? "the script \(Hex.encode(output.script))"
            let line = "\(text(output.amount)) to \(address)"
            return output.change.map { ("Change", "\(line) (\($0.path))") } ?? ("Pay", line)
        }
        words.append(("Fee", "\(text(fee)) (\(fee) satoshis)"))
        for (coin, input) in zip(coins, transaction.inputs) {
            let source = "\(Hex.encode(input.previous.reversed())):\(input.index), sequence \(input.sequence)"
            words.append(("Spend", "\(text(coin.output.amount)) at \(coin.origin.path), from \(source)"))
        }
        return words + [("Lock time", "\(transaction.lockTime); version \(transaction.version)")]
    }

    func sign(with wallet: Wallet, entropy: EntropySource) throws -> Signed {
        let first = try coins[0].origin.key(of: wallet, field: coins[0].field)
        for (index, output) in outputs.enumerated() {
            _ = try output.change?.key(of: wallet, field: "transaction.outputs[\(index)]")
        }
        let hashes = SignatureHashes(psbt.transaction, spent: coins.map(\.output))
        var (signed, final) = (psbt, psbt.transaction)
        for coin in coins {
            let key = try coin.origin.key(of: wallet, field: coin.field)
            let signature = try coin.signature(by: key, hashes, entropy)
            coin.add(signature, to: &signed.inputs[coin.index], &final.inputs[coin.index])
        }
        return Signed(
            key: first, psbt: Base64.encode(signed.encoded),
            transaction: Hex.encode(final.encoded(withWitnesses: true)),
            identifier: Hex.encode(final.hash.reversed()))
    }
}
