// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import TextFormats

/// The chain's coin, its token, and an imitation of that.
enum TestAsset: CaseIterable {
    case eth, usdc, fakeUSDC

    var symbol: String { self == .eth ? "ETH" : "USDC" }
    var decimals: Int { self == .eth ? 18 : 6 }

    /// nil for the coin.
    var contract: [UInt8]? {
        switch self {
        case .eth: nil
        case .usdc: Hex.decode(SandboxNetwork.usdc)
        case .fakeUSDC: Hex.decode(SandboxNetwork.fakeUSDC)
        }
    }

    /// nil if the address has no contract.
    static func token(at address: [UInt8]) -> TestAsset? { allCases.first { $0.contract == address } }
}

/// The part of ERC-20 that the tokens have.
enum TestToken {
    static let transfer: [UInt8] = [0xA9, 0x05, 0x9C, 0xBB]
    static let balanceOf: [UInt8] = [0x70, 0xA0, 0x82, 0x31]
    static let decimals: [UInt8] = [0x31, 0x3C, 0xE5, 0x67]
    static let symbol: [UInt8] = [0x95, 0xD8, 0x9B, 0x41]
    static let transferTopic = Hex.decode("ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef") ?? []

    /// The first argument of a call.
    static func holder(in data: [UInt8]) throws -> EthereumAddress {
        guard data.count >= 36, data[4..<16].allSatisfy({ $0 == 0 }) else { throw NodeError.noContracts }
        return try EthereumAddress(Array(data[16..<36]))
    }
}

/// The only thing that a transaction can do on this chain.
struct TestTransfer {
    let asset: TestAsset
    let recipient: EthereumAddress
    let amount: Amount

    /// What it uses beyond the intrinsic gas.
    var executionGas: UInt64 { asset == .eth ? 0 : 30_000 }

    var namedRecipient: SandboxRecipient? {
        SandboxRecipient.allCases.first { Hex.decode($0.address) == recipient.bytes }
    }
}

extension TestTransfer {
    /// Refuses any other call.
    init(to: EthereumAddress?, value: Amount, data: [UInt8]) throws {
        guard let to else { throw NodeError.noContracts }
        if let token = TestAsset.token(at: to.bytes) {
            guard value == .zero, data.count == 68, data.starts(with: TestToken.transfer) else {
                throw NodeError.noContracts
            }
            self.init(asset: token, recipient: try TestToken.holder(in: data), amount: Amount(bytes: data.suffix(32)))
        } else {
            guard data.isEmpty else { throw NodeError.noContracts }
            self.init(asset: .eth, recipient: to, amount: value)
        }
    }
}

/// The chain's prices, in wei, and its limits. They never change.
enum GasSchedule {
    static let baseFee = Amount(1_000_000_000)
    static let suggestedTip = Amount(100_000_000)
    static let suggestedPrice = baseFee + suggestedTip
    static let blockLimit: UInt64 = 30_000_000

    static func intrinsic(data: [UInt8]) -> UInt64 { data.reduce(21_000) { $0 + ($1 == 0 ? 4 : 16) } }
}

extension EthereumAddress {
    /// As an argument or a topic.
    var word: [UInt8] { Amount(bytes: bytes).word }
}
