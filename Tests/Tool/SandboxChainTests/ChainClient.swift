// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Primitives
import Testing
import TextFormats

@testable import SandboxChain

/// A wallet with 100 USDC and 1 ETH, on a chain whose clock the test moves.
final class ChainClient {
    static let payee = SandboxRecipient.succeeds.address

    private let key: [UInt8]
    let address: String
    var seconds: Int64 = 0
    private(set) var chain: SimulatedChain

    init() throws {
        let key = [UInt8](repeating: 7, count: 32)
        self.key = key
        address = EthereumAddress(ofPoint: try Secp256k1.publicPoint(of: key.span).suffix(64)).description
        chain = try SimulatedChain(at: Moment(milliseconds: 0))
        try text("sandbox_fund", address, "USDC", "100")
        try text("sandbox_fund", address, "ETH", "1")
    }

    func respond(to body: String) -> JSONValue? {
        chain.respond(to: Array(body.utf8), at: Moment(milliseconds: 1000 * seconds))
    }

    /// Returns the result, or the error's message. A parameter is a string unless it's an object or `false`.
    func call(_ method: String, _ parameters: [String]) throws -> JSONValue {
        let list = parameters.map { $0.hasPrefix("{") || $0 == "false" ? $0 : "\"\($0)\"" }.joined(separator: ",")
        let response = respond(to: #"{"jsonrpc":"2.0","id":1,"method":"\#(method)","params":[\#(list)]}"#)
        let outcome = response?.member("result") ?? response?.member("error")?.member("message")
        return try #require(outcome)
    }

    @discardableResult func text(_ method: String, _ parameters: String...) throws -> String {
        guard case .string(let text) = try call(method, parameters) else { throw NodeError("not a string") }
        return text
    }

    func signed(
        _ units: UInt64 = 5, _ asset: TestAsset = .usdc, to recipient: SandboxRecipient = .succeeds, nonce: Int = 0,
        percent: Int = 100, gas: Int = 80_000, chainID: Int = 31337
    ) throws -> [UInt8] {
        let data = "0xa9059cbb" + Self.word(recipient.address) + Hex.encode(Amount(units).word)
        let call =
            asset == .eth
            ? #""to":"\#(recipient.address)","value":"\#(units)""#
            : #""to":"\#(SandboxNetwork.usdc)","data":"\#(data)""#
        let json = """
            {\(call),"chainId":\(chainID),"nonce":\(nonce),"gas":\(gas),"maxFeePerGas":\(20_000_000 * percent),
            "maxPriorityFeePerGas":\(percent)}
            """
        let fields = try EthereumTransaction(JSONNode(parsing: Array(json.utf8)))
        let key = key
        return fields.encoded(
            signature: try Secp256k1.sign(digest: ChainHash.keccak256(fields.encoded()), scalar: key.span))
    }

    @discardableResult func send(_ bytes: [UInt8]) throws -> String {
        try text("eth_sendRawTransaction", "0x" + Hex.encode(bytes))
    }

    func receipt(_ hash: String) throws -> JSONValue { try call("eth_getTransactionReceipt", [hash]) }

    func block(_ tag: String) throws -> JSONValue { try call("eth_getBlockByNumber", [tag, "false"]) }

    func count(at tag: String = "latest") throws -> String { try text("eth_getTransactionCount", address, tag) }

    func balance(of holder: String, _ asset: TestAsset = .usdc, at tag: String = "latest") throws -> UInt64? {
        let call = #"{"to":"0x\#(Hex.encode(asset.contract ?? []))","data":"0x70a08231\#(Self.word(holder))"}"#
        let digits = try asset == .eth ? text("eth_getBalance", holder, tag) : text("eth_call", call, tag)
        return UInt64(digits.dropFirst(2), radix: 16)
    }

    static func word(_ address: String) -> String { String(repeating: "0", count: 24) + address.dropFirst(2) }
}
