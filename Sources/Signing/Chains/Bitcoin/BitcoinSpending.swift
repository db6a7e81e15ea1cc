// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// The money in a PSBT: the coins that it spends, who gets them, and the fee.
///
/// It believes the PSBT's claims about keys. The signer checks each one, also those that make an output change.
///
/// What other wallets bring is not set against the payments, and their part of the fee counts too. Otherwise a caller
/// could have the same transaction signed twice, each time calling the other input foreign.
struct BitcoinSpending: Sendable {
    /// An output, divided into what it pays and what returns as change.
    struct Output {
        let script: [UInt8]
        /// The wallet's key and its kind of script, if the output can be change.
        let own: (origin: KeyOrigin, kind: ScriptKind)?
        let change: UInt64
        let paid: UInt64
    }

    /// Limits the work: each input without a witness hashes the whole transaction. Nodes relay no larger ones.
    private static let most = (inputs: 1000, outputs: 2500, bytes: 100_000)
    /// Each costs a derivation of every key of the multisig wallet. Further outputs are payments.
    private static let mostSharedChange = 100

    let psbt: PSBT
    /// At least one.
    let coins: [any OwnCoin]
    let foreignCoins: [ForeignCoin]
    let outputs: [Output]
    /// nil unless the coins are those of a multisig wallet.
    let shared: SharedWallet.Spending?
    /// In satoshis.
    let fee: UInt64

    init(_ psbt: PSBT, foreignInputs foreign: Set<Int>, on network: Network, format: BitcoinFormat) throws {
        try Self.requireRelayable(psbt.transaction)
        let paid = try Self.sum(psbt.transaction.outputs, format)
        let coins = try psbt.inputs.indices.filter { !foreign.contains($0) }.map { index -> any OwnCoin in
            try SharedCoin(index, of: psbt, format: format) ?? SpentCoin(index, of: psbt, on: network, format: format)
        }
        let (singles, sharedCoins) = (coins.compactMap { $0 as? SpentCoin }, coins.compactMap { $0 as? SharedCoin })
        guard singles.isEmpty || sharedCoins.isEmpty else {
            throw RequestError(
                .notSupported, "transaction",
                "spends from both a multisig wallet and single keys, which isn't supported",
                hint: "spend them in two separate transactions")
        }
        foreignCoins = try foreign.sorted().map { try ForeignCoin($0, of: psbt) }
        let spent = try Self.sum(coins.map(\.output) + foreignCoins.map(\.output), format)
        // BIP143 signs only the amount of its own input. Two PSBTs that each lie about the other input would together
        // pay the difference as a fee. A signature for P2PKH covers no amount at all.
        let isAllTaproot = sharedCoins.isEmpty && singles.allSatisfy { $0.kind == .p2tr }
        let signsAllAmounts = isAllTaproot || psbt.inputs.count == 1 && singles.first?.kind != .p2pkh
        let unproven = coins.filter { !$0.isProven }.map(\.field) + foreignCoins.filter { !$0.isProven }.map(\.field)
        if !signsAllAmounts, let field = unproven.first { throw SpentCoin.unproven(field) }
        outputs = try Self.outputs(of: psbt, spending: singles, format)
        shared = sharedCoins.isEmpty ? nil : try Self.spending(of: sharedCoins, in: psbt, format)
        guard paid <= spent else { throw RequestError.malformed("pays out more than the total of its inputs") }
        fee = spent - paid
        self.psbt = psbt
        self.coins = coins
    }

    private static func sum(_ outputs: [BitcoinTransaction.Output], _ format: BitcoinFormat) throws -> UInt64 {
        guard outputs.allSatisfy({ $0.amount <= format.mostMillions * 100_000_000_000_000 }),
            let sum = Int64(exactly: outputs.map { UInt128($0.amount) }.reduce(0, +))
        else {
            throw RequestError(.outOfRange, "transaction", "has an amount above \(format.mostMillions) million coins")
        }
        return UInt64(sum)
    }

    /// Only the rule that names the wallet can confirm its change, so here every output is a payment.
    private static func spending(
        of coins: [SharedCoin], in psbt: PSBT, _ format: BitcoinFormat
    ) throws -> SharedWallet.Spending {
        let change = try psbt.transaction.outputs.enumerated().compactMap { index, output in
            try origins(ofOutput: index, in: psbt).first(where: \.endsWhereWalletsLook)?.place(
                of: format.neutral(output.script))
        }
        return SharedWallet.Spending(
            inputs: coins.map(\.claim), amount: Amount(try sum(coins.map(\.output), format)),
            change: Array(change.prefix(mostSharedChange)))
    }

    private static func origins(ofOutput index: Int, in psbt: PSBT) throws -> [KeyOrigin] {
        try KeyOrigin.all(
            in: psbt.outputs[index], plain: PSBT.OutputKey.derivation.rawValue,
            taproot: PSBT.OutputKey.taprootDerivation.rawValue, field: "transaction.outputs[\(index)]")
    }

    /// The output that each input spends, in their order.
    var spentOutputs: [BitcoinTransaction.Output] {
        (coins.map { ($0.index, $0.output) } + foreignCoins.map { ($0.index, $0.output) }).sorted { $0.0 < $1.0 }.map(
            \.1)
    }

    private static func requireRelayable(_ transaction: BitcoinTransaction) throws {
        guard (1...most.inputs).contains(transaction.inputs.count),
            (1...most.outputs).contains(transaction.outputs.count), transaction.encoded().count <= most.bytes
        else {
            throw RequestError(
                .outOfRange, "transaction",
                """
                must have 1 to \(most.inputs) inputs and 1 to \(most.outputs) outputs, and be at most \
                \(most.bytes) bytes long
                """)
        }
        guard Set(transaction.inputs.map(\.outpoint)).count == transaction.inputs.count else {
            throw RequestError.malformed("spends the same coin twice")
        }
    }

    /// Change never moves money between accounts: what an account receives beyond its own inputs is a payment.
    /// Otherwise one tiny input would let a caller send everything to an account that no one else can find.
    private static func outputs(of psbt: PSBT, spending coins: [SpentCoin], _ format: BitcoinFormat) throws -> [Output]
    {
        var brought: [BitcoinAccount: UInt64] = [:]
        for coin in coins { brought[coin.origin.account(holding: coin.kind), default: 0] += coin.output.amount }
        return try psbt.transaction.outputs.enumerated().map { index, output in
            let claims = try changeClaims(of: index, in: psbt, input: coins.first?.origin)
            for claim in claims where format.scriptKinds.contains(claim.kind) {
                let account = claim.origin.account(holding: claim.kind)
                guard let left = brought[account] else { continue }
                let change = min(output.amount, left)
                brought[account] = left - change
                return Output(script: output.script, own: claim, change: change, paid: output.amount - change)
            }
            return Output(script: output.script, own: nil, change: 0, paid: output.amount)
        }
    }

    /// The claims that an output is at a place of this wallet where wallet apps look for its kind of script.
    private static func changeClaims(
        of index: Int, in psbt: PSBT, input: KeyOrigin?
    ) throws -> [(origin: KeyOrigin, kind: ScriptKind)] {
        let script = psbt.transaction.outputs[index].script
        return try origins(ofOutput: index, in: psbt).compactMap { claim in
            guard let input, let origin = claim.asChange(of: input), origin.isWhereWalletsLook else { return nil }
            // Below an account's key, the signer checks that the kind is that of the account's purpose.
            let kinds = origin.beginsAtAccount ? ScriptKind.allCases : [ScriptKind(origin.path)]
            return kinds.first { $0.script(for: origin.key) == script }.map { (origin, $0) }
        }
    }
}
