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
    /// Money that leaves the accounts of the inputs, or moves between them.
    package struct Payment: Sendable {
        package let script: [UInt8]
        package let amount: UInt64
    }

    /// An output, divided into what it pays and what returns as change.
    private struct Output {
        let script: [UInt8]
        /// The wallet's key, if the output can be change.
        let origin: KeyOrigin?
        let change: UInt64
        let paid: UInt64

        var isPayment: Bool { origin == nil || paid > 0 }
    }

    /// Limits the work: each input without a witness hashes the whole transaction. Nodes relay no larger ones.
    private static let most = (inputs: 1000, outputs: 2500, bytes: 100_000)
    /// Wallet apps would not find change at a higher index.
    private static let lastChangeIndex: UInt32 = 100_000

    let psbt: PSBT
    private let chain: Chain
    private let coins: [Coin]
    private let outputs: [Output]
    /// In satoshis.
    package let fee: UInt64

    /// Everything except change and the fee.
    package var payments: [Payment] { outputs.filter(\.isPayment).map { Payment(script: $0.script, amount: $0.paid) } }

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
        outputs = try Self.outputs(of: psbt, spending: coins)
        let (spent, paid) = (coins.map(\.output.amount).reduce(0, +), transaction.outputs.map(\.amount).reduce(0, +))
        guard paid <= spent else { throw WalletRefusal.malformed("pays more than its inputs hold") }
        fee = spent - paid
        self.psbt = psbt
        self.chain = chain
        self.coins = coins
    }

    /// Change never moves money between accounts: what an account receives beyond its own inputs is a payment.
    /// Otherwise one tiny input would let a caller send everything to an account that no one else can find.
    private static func outputs(of psbt: PSBT, spending coins: [Coin]) throws -> [Output] {
        var brought: [BitcoinAccount: UInt64] = [:]
        for coin in coins { brought[BitcoinAccount(coin.origin.path), default: 0] += coin.output.amount }
        return try psbt.transaction.outputs.enumerated().map { index, output in
            let origins = try changeOrigins(of: index, in: psbt, fingerprint: coins[0].origin.fingerprint)
            guard let origin = origins.first(where: { brought[BitcoinAccount($0.path)] != nil }) else {
                return Output(script: output.script, origin: nil, change: 0, paid: output.amount)
            }
            let account = BitcoinAccount(origin.path)
            let change = min(output.amount, brought[account, default: 0])
            brought[account, default: 0] -= change
            return Output(script: output.script, origin: origin, change: change, paid: output.amount - change)
        }
    }

    /// The claims that an output is at a place of this wallet where wallet apps look for money.
    private static func changeOrigins(of index: Int, in psbt: PSBT, fingerprint: [UInt8]) throws -> [KeyOrigin] {
        try KeyOrigin.all(
            in: psbt.outputs[index], plain: PSBT.OutputKey.derivation.rawValue,
            taproot: PSBT.OutputKey.taprootDerivation.rawValue, field: "transaction.outputs[\(index)]"
        ).filter { origin in
            let steps = origin.path.steps
            return origin.fingerprint == fingerprint && steps.count == 5 && steps[3] <= 1 && steps[4] <= lastChangeIndex
                && ScriptKind(origin.path).script(for: origin.key) == psbt.transaction.outputs[index].script
        }
    }

    var words: [Statement] {
        func text(_ amount: UInt64) -> String {
            "\(Amount(amount).text(decimals: 8)) \(chain == .bitcoin ? "BTC" : "test BTC")"
        }
        let transaction = psbt.transaction
        var words: [Statement] = []
        for output in outputs {
            let address = BitcoinNetwork(chain).address(of: output.script) ?? "the script \(Hex.encode(output.script))"
            let receiver = address + (output.origin.map { " (\($0.path))" } ?? "")
            if output.isPayment { words.append(("Pay", "\(text(output.paid)) to \(receiver)")) }
            if output.change > 0 || !output.isPayment {
                words.append(("Change", "\(text(output.change)) to \(receiver)"))
            }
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
            _ = try output.origin?.key(of: wallet, field: "transaction.outputs[\(index)]")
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

/// The keys that a wallet app shows as one balance.
private enum BitcoinAccount: Hashable {
    /// The four kinds of address (BIP44, 49, 84 and 86) with one coin type and one account number.
    case standard(coinType: UInt32, number: UInt32)
    case other(DerivationPath)

    init(_ path: DerivationPath) {
        if let purpose = path.purpose, [44, 49, 84, 86].contains(purpose), let coinType = path.coinType,
            let number = path.accountNumber
        {
            self = .standard(coinType: coinType, number: number)
        } else {
            self = .other(path.account)
        }
    }
}
