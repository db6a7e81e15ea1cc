// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import TextFormats
import Wallets

/// What a PSBT does.
struct SignablePSBT: Signable {
    let intent: Intent
    private let spending: BitcoinSpending
    private let namedPath: DerivationPath?

    init(_ request: SigningRequest, format: BitcoinFormat) throws {
        spending = try BitcoinSpending(PSBT(request.content), on: request.network)
        let transaction = spending.psbt.transaction
        let fee = Fee(Amount(spending.fee), isExact: true, remark: " (\(spending.fee) satoshis)")
        intent = Intent(
            network: request.network, chainID: nil, path: nil, subject: .transaction(fee, .untilUsed),
            actions: spending.outputs.flatMap { $0.actions(format) },
            order: [Detail("Lock time", "\(transaction.lockTime); version \(transaction.version)")],
            details: zip(spending.coins, transaction.inputs).map { coin, input in
                let money = Money(Amount(coin.output.amount), .coin)
                let source = "\(Hex.encode(input.previous.reversed())):\(input.index)"
                return Detail("Spend", "\(money) at \(coin.origin), from \(source), sequence \(input.sequence)")
            })
        namedPath = request.namedPath
    }

    var payload: [UInt8] { spending.psbt.encoded }

    var keyCount: Int {
        let searches = spending.coins.contains(where: \.origin.beginsAtAccount) ? KeyFinder.standardAccounts.count : 0
        return spending.coins.count + spending.outputs.count { $0.own != nil } + searches
    }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> Signed {
        var finder = KeyFinder(keys, coinType: intent.network.coinType, path: namedPath)
        func key(of coin: SpentCoin) throws -> ExtendedKey {
            try finder.key(coin.origin, holding: coin.kind, field: coin.field)
        }
        let first = try key(of: spending.coins[0])
        for (index, output) in spending.outputs.enumerated() {
            guard let own = output.own else { continue }
            _ = try finder.key(own.origin, holding: own.kind, field: "transaction.outputs[\(index)]")
        }
        let hashes = SignatureHashes(spending.psbt.transaction, spent: spending.coins.map(\.output))
        var signed = spending.psbt
        var final = signed.transaction
        for coin in spending.coins {
            let signature = try coin.signature(by: key(of: coin), hashes, entropy)
            coin.add(signature, to: &signed.inputs[coin.index], &final.inputs[coin.index])
        }
        signed.close()
        let texts = SignedTexts(
            psbt: Base64.encode(signed.encoded), transaction: Hex.encode(final.encoded(withWitnesses: true)),
            identifier: Hex.encode(final.hash.reversed()))
        return Signed(by: first, texts)
    }

    func isAnswered(by answer: SignedTexts) -> Bool {
        let own = spending.psbt.transaction.hash
        let digits = Array((answer.psbt ?? "").utf8)
        guard (try? PSBT(Base64.decode(digits.span) ?? []))?.transaction.hash == own,
            var signed = try? BitcoinTransaction(answer.transaction.flatMap(Hex.decode) ?? [], mayHaveWitnesses: true),
            answer.identifier == Hex.encode(signed.hash.reversed())
        else { return false }
        for index in signed.inputs.indices { signed.inputs[index].script = [] }
        return signed.hash == own
    }
}

extension BitcoinSpending.Output {
    fileprivate func actions(_ format: BitcoinFormat) -> [Action] {
        let receiver = Receiver(format.neutral(script), among: nil)
        func transfer(_ satoshis: UInt64) -> Transfer {
            Transfer(Money(Amount(satoshis), .coin), to: receiver, remark: own.map { " (\($0.origin))" } ?? "")
        }
        if own == nil { return [.pay(transfer(paid))] }
        if paid == 0 { return [.change(transfer(change))] }
        return [.pay(transfer(paid))] + (change > 0 ? [.change(transfer(change))] : [])
    }
}
