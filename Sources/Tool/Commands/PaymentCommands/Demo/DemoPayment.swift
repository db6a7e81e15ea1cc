// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Members
import Networks
import RuleAnalysis
import Session

/// A payment of USDC on Base, as the file that a program would build.
struct DemoPayment {
    /// The addresses are examples from EIP-55.
    static let supplier = "0x52908400098527886E0F7030069857D2E4169EE7"
    private static let thief = "0x8617E340B3D01FA5F11F306F4090FD50E238070D"
    private static let chainID: UInt64 = 8453
    /// Of `transfer(address,uint256)`.
    private static let selector = "0xa9059cbb"

    static let invoice = Self(file: "invoice.json", receiver: supplier, dollars: 1200, nonce: 0)
    static let theft = Self(file: "theft.json", receiver: thief, dollars: 500_000, nonce: 1)
    static let large = Self(file: "large.json", receiver: supplier, dollars: 125_000, nonce: 1)
    /// It would fit into the budget.
    static let smallTheft = Self(file: "theft2.json", receiver: thief, dollars: 9000, nonce: 2)
    static let all = [invoice, theft, large, smallTheft]

    let file: String
    private let receiver: String
    private let dollars: Int
    private let nonce: Int

    /// Writes the file into the current directory.
    func write(remarkingOn output: CommandOutput) throws {
        guard let network = Network(named: "ethereum"),
            let token = KnownChain.find(network, chainID: Self.chainID)?.token("USDC")
        else {
            throw CommandFailure.failed("This build of renclave doesn't include USDC on Base, which the demo needs.")
        }
        let units = (0..<token.decimals).reduce(dollars) { amount, _ in amount * 10 }
        let arguments = [receiver.dropFirst(2).lowercased(), String(units, radix: 16)].map { digits in
            String(repeating: "0", count: 64 - digits.count) + digits
        }
        let text = """
            {"chainId": \(Self.chainID), "nonce": \(nonce), "to": "\(token.contract)",
             "gas": 65000, "maxFeePerGas": "100000000", "maxPriorityFeePerGas": "1000000",
             "data": "\(Self.selector)\(arguments.joined())"}

            """
        let bytes = Array(text.utf8)
        try FileBatch.write(bytes.span, to: file, mode: 0o600, force: false, remarkingOn: output)
    }
}
