// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Primitives
import Protocol
import TextFormats

// Writes a generated request as a client would.
extension Deed {
    var request: [UInt8] {
        let content: String =
            switch form {
            case .payment: transaction(to: person, data: "")
            case .transfer: transaction(to: contract, data: transferData)
            case .supply: transaction(to: contract, data: supplyData)
            case .unknownCall: transaction(to: contract, data: "deadbeef")
            case .deployment: transaction(to: nil, data: "00")
            case .authorization: #""authorization":{"chainId":\#(chainID),"address":"\#(person)","nonce":0}"#
            case .permit: permit
            case .order: order
            case .safePayment: safe(to: person, data: "")
            case .safeTransfer: safe(to: contract, data: transferData)
            case .safeDelegateCall: safe(to: person, data: "", operation: 1)
            case .bitcoin: #""transaction":"\#(Base64.encode(psbt))""#
            case .solana: #""transaction":"\#(Base64.encode(message))""#
            }
        return Array(#"{"seed_type":"hot","seed_data":"1","chain":"\#(chain)",\#(content)}"#.utf8)
    }

    // MARK: Ethereum

    var person: String { Cast.text(Cast.person(receivers[0]), on: chain) }
    var contract: String { Cast.text(Cast.token(token), on: chain) }

    func call(_ selector: [UInt8], more: [UInt8] = []) -> String {
        let receiver = Amount(bytes: Cast.bytes(Cast.person(receivers[0]), on: chain)).word
        return Hex.encode(selector + receiver + Amount(UInt64(tokens)).word + more + Array((memo ?? "").utf8))
    }

    var transferData: String { call([0xA9, 0x05, 0x9C, 0xBB]) }

    var supplyData: String {
        call(Array(ChainHash.keccak256(Array("supply(address,(uint256,bool))".utf8)).prefix(4)), more: Amount(1).word)
    }

    func transaction(to: String?, data: String) -> String {
        let blob = #","maxFeePerBlobGas":1,"blobVersionedHashes":["0x01\#(String(repeating: "00", count: 31))"]"#
        return """
            "transaction":{"chainId":\(chainID),"nonce":0,"to":\(to.map { "\"\($0)\"" } ?? "null"),"value":\(coins),
            "gas":\(feature == nil ? fee : fee - 131_072),"maxFeePerGas":1,"maxPriorityFeePerGas":0,
            "data":"0x\(data)"\(feature == nil ? "" : blob)}
            """
    }

    private func typed(_ name: String, for contract: String, _ fields: [(String, String, String)]) -> String {
        """
        "typed_data":{"primaryType":"\(name)","domain":{"chainId":\(chainID),"verifyingContract":"\(contract)"},
        "types":{"\(name)":[\(fields.map { #"{"type":"\#($0.0)","name":"\#($0.1)"}"# }.joined(separator: ","))]},
        "message":{\(fields.map { #""\#($0.1)":\#($0.2)"# }.joined(separator: ","))}}
        """
    }

    private var permit: String {
        typed(
            "Permit", for: contract,
            [
                ("address", "owner", "\"\(Cast.safe)\""), ("address", "spender", "\"\(person)\""),
                ("uint256", "value", "\(tokens)"),
                ("uint256", "nonce", "0"), ("uint256", "deadline", "0"),
            ])
    }

    private var order: String {
        typed(
            "Order", for: contract, [("address", "taker", "\"\(person)\""), ("uint256[]", "amounts", "[1,\(tokens)]")])
    }

    func safe(to: String, data: String, operation: Int = 0) -> String {
        let nobody = "\"\(Cast.text(0, on: chain))\""
        return typed(
            "SafeTx", for: Cast.safe,
            [
                ("address", "to", "\"\(to)\""), ("uint256", "value", "\(coins)"), ("bytes", "data", "\"0x\(data)\""),
                ("uint8", "operation", "\(operation)"), ("uint256", "safeTxGas", "0"), ("uint256", "baseGas", "0"),
                ("uint256", "gasPrice", "0"), ("address", "gasToken", nobody), ("address", "refundReceiver", nobody),
                ("uint256", "nonce", "0"),
            ])
    }

    // MARK: Bitcoin

    /// The coins of each receiver.
    private var shares: [UInt64] {
        receivers.count == 1 ? [UInt64(coins)] : [UInt64(coins / 2), UInt64(coins - coins / 2)]
    }

    private func sized(_ bytes: [UInt8]) -> [UInt8] { [UInt8(bytes.count)] + bytes }

    /// Another wallet's input brings one satoshi.
    private var psbt: [UInt8] {
        let key = Hex.decode("0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798") ?? []
        let own: [UInt8] = [0, 20] + ChainHash.hash160(key)
        let values: [UInt64] = feature == nil ? [UInt64(coins + fee)] : [UInt64(coins + fee - 1), 1]
        let previous = values.map { value -> [UInt8] in
            let parts: [[UInt8]] = [
                [2, 0, 0, 0, 1], Array(repeating: 9, count: 36), [0, 0, 0, 0, 0, 1], value.littleEndianBytes,
                sized(own), [0, 0, 0, 0],
            ]
            return parts.flatMap(\.self)
        }
        var outputs = zip(receivers, shares).map { place, share -> [UInt8] in
            share.littleEndianBytes
                + sized([0x76, 0xA9, 20] + Cast.bytes(Cast.person(place), on: chain) + [0x88, 0xAC])
        }
        if let memo { outputs.append(UInt64(0).littleEndianBytes + sized([0x6A] + sized(Array(memo.utf8)))) }
        let inputs = previous.map { ChainHash.hash256($0) + [UInt8](repeating: 0, count: 9) }
        let unsigned: [[UInt8]] =
            [[2, 0, 0, 0, UInt8(inputs.count)]] + inputs + [[UInt8(outputs.count)]] + outputs + [[0, 0, 0, 0]]
        let origin = ([1, 0x8000_0054, 0x8000_0000, 0x8000_0000, 0, 0] as [UInt32]).flatMap(\.littleEndianBytes)
        var bytes = Array("psbt".utf8) + [0xFF, 1, 0] + sized(unsigned.flatMap(\.self)) + [0]
        for (index, transaction) in previous.enumerated() {
            bytes += [1, 0] + sized(transaction)
            if index == 0 { bytes += sized([6] + key) + sized(origin) }
            bytes.append(0)
        }
        return bytes + [UInt8](repeating: 0, count: outputs.count)
    }

    // MARK: Solana

    private var message: [UInt8] {
        func key(_ byte: UInt8) -> [UInt8] { Cast.bytes(byte, on: chain) }
        func program(_ text: String) -> [UInt8] { Base58.usual.decode(text) ?? [] }
        let (payer, system, token) = (key(1), key(0), program("TokenkegQfeZyiNwAJbNbGKPFXCWuBvf9Ss623VQ5DA"))
        let budget = program("ComputeBudget111111111111111111111111111111")
        var steps: [(accounts: [[UInt8]], data: [UInt8])] =
            isDurable ? [([system, key(2), key(3), payer], [4, 0, 0, 0])] : []
        steps.append(([budget], [2] + UInt32(1_000_000).littleEndianBytes))
        steps.append(([budget], [3] + UInt64(fee - 5000).littleEndianBytes))
        for (place, share) in zip(receivers, shares) {
            steps.append(([system, payer, key(Cast.person(place))], [2, 0, 0, 0] + share.littleEndianBytes))
        }
        if tokens > 0 {
            let accounts = [token, key(4), key(Cast.token(self.token)), key(Cast.person(receivers[0])), payer]
            steps.append((accounts, [12] + UInt64(tokens).littleEndianBytes + [1]))
        }
        if let memo { steps.append(([program("MemoSq4gqABAXKb96qnH8TysNcWxMyWCqXgDLGmfcHr")], Array(memo.utf8))) }
        if feature != nil { steps.append(([token, key(5), payer, payer], [9])) }
        if callsProgram { steps.append(([program(Cast.program), payer], [1])) }
        var accounts = [payer]
        for account in steps.flatMap(\.accounts) where !accounts.contains(account) { accounts.append(account) }
        let instructions = steps.map { step -> [UInt8] in
            let places = step.accounts.map { UInt8(accounts.firstIndex(of: $0) ?? 0) }
            return [places[0]] + sized(Array(places.dropFirst())) + sized(step.data)
        }
        let head: [[UInt8]] = [[1, 0, 0, UInt8(accounts.count)]] + accounts
        return (head + [key(6), [UInt8(steps.count)]] + instructions).flatMap(\.self)
    }
}
