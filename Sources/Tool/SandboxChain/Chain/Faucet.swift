// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Primitives

/// An account that has money from the start. It pays with ordinary transactions, so books show them as income.
struct Faucet {
    /// In whole units. The supply outlasts any number of requests.
    static let mostPerRequest: UInt64 = 1_000_000_000_000
    static let supply = AccountState(eth: .highest, tokens: [.usdc: .highest, .fakeUSDC: .highest])

    /// It is no secret, because anyone may ask the faucet for money.
    private let key: [UInt8]
    let address: EthereumAddress

    init(named name: String) throws {
        let key = ChainHash.keccak256(Array("renclave sandbox \(name)".utf8))
        address = EthereumAddress(ofPoint: try Secp256k1.publicPoint(of: key.span).suffix(64))
        self.key = key
    }

    func transaction(for transfer: TestTransfer, nonce: UInt64) throws -> VerifiedTransaction {
        let call: [[UInt8]] =
            if let contract = transfer.asset.contract {
                [contract, [], TestToken.transfer + transfer.recipient.word + transfer.amount.word]
            } else {
                [transfer.recipient.bytes, transfer.amount.bytes, []]
            }
        let gas = Amount(100_000)
        let terms = [Amount(nonce).bytes, GasSchedule.suggestedPrice.bytes, gas.bytes]
        let chain: [[UInt8]] = [Amount(SandboxNetwork.chainID).bytes, [], []]
        var unsigned: [UInt8] = []
        unsigned.append(rlpList: (terms + call + chain).reduce(into: []) { $0.append(rlp: $1) })
        let signature = try Secp256k1.sign(digest: ChainHash.keccak256(unsigned), scalar: key.span)
        return try VerifiedTransaction(EthereumTransaction(bytes: unsigned).encoded(signature: signature))
    }
}
