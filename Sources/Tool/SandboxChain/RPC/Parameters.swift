// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import TextFormats

/// The transaction of `eth_call` and `eth_estimateGas`.
struct CallRequest {
    let from: EthereumAddress
    let to: EthereumAddress?
    let value: Amount
    let data: [UInt8]

    init(_ arguments: Arguments) throws {
        guard arguments.optional(2) == nil else {
            throw NodeError("the sandbox doesn't support state overrides", code: .invalidParameters)
        }
        let fields = try arguments.required(0).object()
        // Refusing these in the estimate keeps the signer from signing what the pool would refuse.
        for name in ["accessList", "authorizationList", "blobVersionedHashes"] {
            if let list = fields[name], (try? list.elements(atMost: 0)) == nil { throw NodeError.noContracts }
        }
        from = try fields["from"].map { try EthereumAddress($0) } ?? EthereumAddress(filledWith: 0)
        to = try fields["to"].map { try EthereumAddress($0) }
        value = try fields["value"]?.amount() ?? .zero
        data = try (fields["input"] ?? fields["data"])?.hex() ?? []
    }
}

/// The addresses and topics of `eth_getLogs`. An empty set matches anything.
struct LogFilter {
    private let addresses: Set<[UInt8]>
    private let topics: [Set<[UInt8]>]

    init(_ fields: JSONBody) throws {
        guard fields["blockHash"] == nil else {
            throw NodeError(
                "the sandbox can't filter by blockHash; use fromBlock and toBlock", code: .invalidParameters)
        }
        addresses = try Self.choices(fields["address"], bytes: 20)
        topics = try fields["topics"]?.elements(atMost: 4).map { try Self.choices($0, bytes: 32) } ?? []
    }

    /// Whether it selects this contract's log with these topics.
    func matches(_ contract: [UInt8], _ logged: [[UInt8]]) -> Bool {
        guard addresses.isEmpty || addresses.contains(contract) else { return false }
        return topics.count <= logged.count && zip(topics, logged).allSatisfy { $0.isEmpty || $0.contains($1) }
    }

    private static func choices(_ node: JSONNode?, bytes: Int) throws -> Set<[UInt8]> {
        guard let node, node.kind != .null else { return [] }
        let nodes = node.kind == .array ? try node.elements(atMost: 1000) : [node]
        return Set(try nodes.map { try $0.hex(count: bytes) })
    }
}

extension FundingOutcome {
    /// Reads the last parameter of `sandbox_fund`.
    init(funding arguments: Arguments) throws {
        guard let outcome = try FundingOutcome(rawValue: arguments.optional(3)?.string() ?? Self.arrives.rawValue)
        else {
            let names = Self.allCases.map(\.rawValue).joined(separator: ", ")
            throw NodeError("The outcome must be one of: \(names).", code: .invalidParameters)
        }
        self = outcome
    }
}

extension TestTransfer {
    /// Reads the address, asset and amount of `sandbox_fund`. The tool shows these errors to people.
    init(funding arguments: Arguments, outcome: FundingOutcome) throws {
        func invalid(_ message: String) -> NodeError { NodeError(message, code: .invalidParameters) }
        let address = try arguments.required(0)
        guard let bytes = try? address.hex(count: 20) else {
            throw invalid("The address must be 0x followed by 40 hex digits.")
        }
        guard let recipient = try? EthereumAddress(address) else {
            throw invalid("The address has an invalid checksum (EIP-55). Copy it again.")
        }
        guard TestAsset.token(at: bytes) == nil else {
            throw invalid("This is the address of the test USDC's contract. Use a wallet's address.")
        }
        let symbol = try arguments.required(1).string()
        guard let asset = [TestAsset.usdc, .eth].first(where: { $0.symbol == symbol }) else {
            throw invalid("The sandbox doesn't have this asset. Use USDC or ETH.")
        }
        guard asset == .usdc || outcome == .arrives else { throw invalid("Only USDC can have this outcome.") }
        let amount = try asset.amount(funding: arguments.required(2).string())
        self.init(asset: outcome == .fakeToken ? .fakeUSDC : asset, recipient: recipient, amount: amount)
    }
}

extension TestAsset {
    fileprivate func amount(funding text: String) throws(NodeError) -> Amount {
        func invalid(_ message: String) -> NodeError { NodeError(message, code: .invalidParameters) }
        guard let amount = Amount(text, decimals: decimals), amount != .zero else {
            throw invalid("The amount must be a positive number such as 12.5, with at most \(decimals) decimals.")
        }
        let most = "\(Faucet.mostPerRequest)"
        guard let limit = Amount(most, decimals: decimals), amount <= limit else {
            throw invalid("The amount is too large. Fund at most \(most.withThousands) \(symbol) at a time.")
        }
        return amount
    }
}

extension SandboxNetwork {
    /// Why the node would refuse to send this many whole USDC; nil if it wouldn't.
    package static func refusal(ofUSDC quantity: String) -> String? {
        do {
            _ = try TestAsset.usdc.amount(funding: quantity)
            return nil
        } catch {
            return error.message
        }
    }
}
