// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import NodeAccess
import NodeCache
import PaymentEngine
import SignerAPI

/// What a rollup of the OP Stack charges beside gas: a data fee and an operator fee. No transaction shows or limits
/// them, but a node refuses one whose sender can't pay them. Arbitrum's data fee is part of the gas.
struct RollupFee: Sendable {
    /// The predeployed `GasPriceOracle`.
    fileprivate static let oracle: [UInt8] = [0x42] + [UInt8](repeating: 0, count: 18) + [0x0F]
    /// Of `getL1Fee(bytes)`, which takes the unsigned transaction.
    fileprivate static let dataSelector: [UInt8] = [0x49, 0x94, 0x8E, 0x0E]
    /// Of `getOperatorFee(uint256)`, which takes the gas. It reverts before the Isthmus upgrade.
    fileprivate static let operatorSelector: [UInt8] = [0x27, 0x5A, 0xED, 0xD2]

    /// 0.01 coins. No rule's `max_fee` sees this fee, so a node could otherwise make a top-up of any size.
    fileprivate static let limit = Amount(10_000_000_000_000_000)

    let current: Amount

    /// The data fee follows Ethereum's base fees, so it gets the same room to rise as the gas price.
    var highest: Amount { current.times(2) }
}

extension Node {
    /// Zero on a chain without the oracle.
    func rollupFee(
        of transaction: EthereumTransaction, from sender: EthereumAddress, isOfDeposit: Bool
    ) async throws(SignerError) -> RollupFee {
        let hasOracle = try await shared.read(.existence(RollupFee.oracle), youngerThan: .settled) {
            () throws(SignerError) -> Bool in
            guard let oracle = try? EthereumAddress(RollupFee.oracle) else { return false }
            return try await hasCode(oracle, at: .latest)
        }
        guard hasOracle else { return RollupFee(current: .zero) }
        // The moves of a sweep differ only in their amounts, which changes the fee far less than its room to rise.
        let age = isOfDeposit && shared.hasManyQuotes ? Duration.seconds(2) : .zero
        return try await shared.read(.rollupFee(forDataSize: transaction.data.count), youngerThan: age) {
            () throws(SignerError) -> RollupFee in try await askOracle(about: transaction, from: sender)
        }
    }

    private func askOracle(
        about transaction: EthereumTransaction, from sender: EthereumAddress
    ) async throws(SignerError) -> RollupFee {
        let bytes = transaction.encoded()
        let head = Amount(32).word + Amount(UInt64(bytes.count)).word
        let padding = [UInt8](repeating: 0, count: (32 - bytes.count % 32) % 32)
        let ofData: [UInt8] = RollupFee.dataSelector + head + bytes + padding
        let ofOperator: [UInt8] = RollupFee.operatorSelector + transaction.gas.word
        let fees = try await [ofData, ofOperator].concurrentMap { data throws(SignerError) -> Amount in
            try await self.number(calling: RollupFee.oracle, data: data, from: sender.bytes, at: .latest) ?? .zero
        }
        return RollupFee(current: min(fees.reduce(Amount.zero, +), RollupFee.limit))
    }
}
