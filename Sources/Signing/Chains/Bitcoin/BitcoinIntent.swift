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
    /// As it came.
    private let original: PSBT
    /// Without the derivations of other wallets' inputs.
    private let spending: BitcoinSpending
    private let namedPath: DerivationPath?

    init(_ request: SigningRequest, format: BitcoinFormat) throws {
        let original = try PSBT(request.content, refusingMWEB: format.hasMWEB)
        let psbt = try request.foreignInputs.fingerprint.map(original.withoutOthers) ?? original
        let foreign = request.foreignInputs == .refused ? [] : psbt.foreignInputs
        let spending = try BitcoinSpending(psbt, foreignInputs: Set(foreign), on: request.network, format: format)
        let transaction = original.transaction
        let lowest = transaction.inputs.map(\.outpoint).min { $0.lexicographicallyPrecedes($1) } ?? []
        let claim: Intent.Claim = spending.shared.map { .sharedCoin(lowest, $0) } ?? .coin(lowest)
        let fee = Fee(Amount(spending.fee), isExact: true, remark: " (\(spending.fee) \(ScreenPhrase.satoshis))")
        intent = Intent(
            network: request.network, chainID: nil, path: nil, payer: format.neutral(spending.coins[0].output.script),
            subject: .transaction(fee, .untilUsed, claim),
            actions: spending.outputs.enumerated().flatMap { $1.actions(format, place: "outputs[\($0)]") },
            features: spending.foreignCoins.isEmpty ? [] : [.foreignInputs],
            order: [Detail(.lockTime, "\(transaction.lockTime); version \(transaction.version)")],
            details: spending.details + spending.longScripts)
        self.original = original
        self.spending = spending
        namedPath = request.namedPath
    }

    var payload: [UInt8] { spending.psbt.encoded }

    var contentForMembers: String? { spending.psbt.inputs == original.inputs ? nil : Base64.encode(payload) }

    var keyCount: Int {
        let lacksAccount = spending.coins.contains { ($0 as? SpentCoin)?.origin.beginsAtAccount == true }
        let searches = lacksAccount ? KeyFinder.standardAccounts.count : 0
        return spending.coins.count + spending.outputs.count { $0.own != nil } + searches
    }

    func key(in keys: Keychain) throws -> ExtendedKey {
        var finder = try checkedChange(keys)
        for coin in spending.coins.dropFirst() { _ = try coin.key(by: &finder) }
        return try spending.coins[0].key(by: &finder)
    }

    func address(of key: ExtendedKey) throws -> Address {
        try spending.shared?.inputs.first?.address ?? intent.network.address(of: key)
    }

    /// The first input comes first, because a PSBT of another wallet should be refused for that.
    private func checkedChange(_ keys: Keychain) throws -> KeyFinder {
        var finder = KeyFinder(keys, coinType: intent.network.coinType, path: namedPath)
        _ = try spending.coins[0].key(by: &finder)
        for (index, output) in spending.outputs.enumerated() {
            guard let own = output.own else { continue }
            _ = try finder.key(own.origin, holding: own.kind, field: "transaction.outputs[\(index)]")
        }
        return finder
    }

    /// The answer has the final transaction unless another wallet must still sign.
    func sign(with keys: Keychain, entropy: EntropySource) throws -> SignedTexts {
        var finder = try checkedChange(keys)
        let hashes = SignatureHashes(original.transaction, spent: spending.spentOutputs)
        var signed = original
        var final = original.transaction
        let areComplete = try spending.coins.map { coin in
            try coin.sign(
                with: coin.key(by: &finder), hashes, entropy, into: &signed.inputs[coin.index],
                &final.inputs[coin.index])
        }
        signed.close()
        let psbt = Base64.encode(signed.encoded)
        guard !areComplete.contains(false) else { return SignedTexts(psbt: psbt) }
        for coin in spending.foreignCoins {
            guard let unlocking = coin.unlocking else { return SignedTexts(psbt: psbt) }
            final.inputs[coin.index].script = unlocking.script
            final.inputs[coin.index].witness = unlocking.witness
        }
        let texts = SignedTexts(
            psbt: psbt, transaction: Hex.encode(final.encoded(withWitnesses: true)),
            identifier: Hex.encode(final.hash.reversed()))
        return texts
    }

    func isAnswered(by answer: SignedTexts) -> Bool {
        let own = original.transaction.hash
        let digits = Array((answer.psbt ?? "").utf8)
        guard (try? PSBT(Base64.decode(digits.span) ?? []))?.transaction.hash == own else { return false }
        guard let text = answer.transaction else { return answer.identifier == nil }
        guard var signed = try? BitcoinTransaction(Hex.decode(text) ?? [], mayHaveWitnesses: true),
            answer.identifier == Hex.encode(signed.hash.reversed())
        else { return false }
        for index in signed.inputs.indices { signed.inputs[index].script = [] }
        return signed.hash == own
    }
}

extension BitcoinSpending {
    /// The scripts of which the line of their payment shows only the start.
    fileprivate var longScripts: [Detail] {
        outputs.enumerated().filter { !$1.isMemo && $1.script.count > BitcoinFormat.shownScriptBytes }
            .map { Detail("Script of outputs[\($0)]", data: $1.script) }
    }

    fileprivate var details: [Detail] {
        func source(_ index: Int) -> Wording {
            let input = psbt.transaction.inputs[index]
            return "from \(Hex.encode(input.previous.reversed())):\(input.index), sequence \(input.sequence)"
        }
        let own = coins.map {
            Detail(.spend, "\(Money(Amount($0.output.amount), .coin)) at \($0.place), \(source($0.index))")
        }
        return own
            + foreignCoins.map {
                Detail("Others spend", "\(Money(Amount($0.output.amount), .coin)), \(source($0.index))")
            }
    }
}

extension BitcoinSpending.Output {
    private static let opReturn: UInt8 = 0x6A

    fileprivate var isMemo: Bool { script.first == Self.opReturn && paid == 0 }

    fileprivate func actions(_ format: BitcoinFormat, place: String) -> [Action] {
        if isMemo { return [.memo(Memo(data, in: .output))] }
        let receiver = Receiver(format.neutral(script))
        func transfer(_ satoshis: UInt64) -> Transfer {
            Transfer(
                Money(Amount(satoshis), .coin), to: receiver, place: place, remark: own.map { " (\($0.origin))" } ?? "")
        }
        if own == nil { return [.pay(transfer(paid))] }
        if paid == 0 { return [.change(transfer(change))] }
        return [.pay(transfer(paid))] + (change > 0 ? [.change(transfer(change))] : [])
    }

    /// What follows OP_RETURN: the bytes of a single push, or else the rest of the script.
    private var data: [UInt8] {
        let rest = Array(script.dropFirst())
        if let length = rest.first, length <= 75, rest.count == 1 + Int(length) { return Array(rest.dropFirst()) }
        if rest.first == 0x4C, rest.count >= 2, rest.count == 2 + Int(rest[1]) { return Array(rest.dropFirst(2)) }
        return rest
    }
}
