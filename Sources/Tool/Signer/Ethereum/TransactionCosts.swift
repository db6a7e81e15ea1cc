// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import TextFormats

/// Fills in the gas and the prices that a client left out. A node that lies about them is held by the rules' `max_fee`.
extension Node {
    private static let priceBits = 128
    static let gasOfPayment = Amount(21_000)
    /// EIP-7825.
    private static let mostGas = Amount(1 << 24)

    /// - Parameter fields: with a chain id.
    func fillingCosts(of fields: TransactionFields, from sender: EthereumAddress) async throws -> TransactionFields {
        var fields = fields
        try await fillPrices(&fields)
        if fields.hasBlobs, !fields.has("maxFeePerBlobGas", "blobFeeCap") {
            fields.add("maxFeePerBlobGas", try await number("eth_blobBaseFee", bits: Self.priceBits).times(2))
        }
        guard !fields.has("gas", "gasLimit") else { return fields }
        let call = [("from", WrittenJSON.text(sender.description))] + (try fields.draft().call(dataAs: "data"))
        let estimate = try await number("eth_estimateGas", .object(call), bits: 48)
        fields.add("gas", Self.gas(for: estimate))
        return fields
    }

    /// A contract may need more once the transactions before this one have run.
    private static func gas(for estimate: Amount) -> Amount {
        guard estimate != gasOfPayment, estimate < mostGas else { return estimate }
        return min(estimate + estimate.divided(by: 5).quotient, mostGas)
    }

    private func fillPrices(_ fields: inout TransactionFields) async throws {
        let (most, tip) = (try fields["maxFeePerGas"]?.quantity(), try fields["maxPriorityFeePerGas"]?.quantity())
        guard !fields.has("gasPrice"), most == nil || tip == nil else { return }
        guard !fields.namesOldType, let base = try await baseFee() else {
            return fields.add("gasPrice", try await number("eth_gasPrice", bits: Self.priceBits))
        }
        let chosenTip = if let tip { tip } else { try await suggestedTip(over: base) }
        // Twice the base fee outlasts six full blocks.
        let chosenMost = most ?? base.times(2) + chosenTip
        if most == nil { fields.add("maxFeePerGas", chosenMost) }
        if tip == nil { fields.add("maxPriorityFeePerGas", min(chosenTip, chosenMost)) }
    }

    /// nil on a chain without EIP-1559.
    private func baseFee() async throws -> Amount? {
        let method = "eth_getBlockByNumber"
        let block = try await call(method, .list([.text("latest"), WrittenJSON(.bool(false))]))
        guard let fee = try? block?.members(["baseFeePerGas"])["baseFeePerGas"] else { return nil }
        return try number(in: fee, of: method, bits: Self.priceBits)
    }

    private func suggestedTip(over base: Amount) async throws -> Amount {
        do {
            return try await number("eth_maxPriorityFeePerGas", bits: Self.priceBits)
        } catch  where error.isOfNode {
            return try await number("eth_gasPrice", bits: Self.priceBits).reduced(by: base)
        }
    }
}
