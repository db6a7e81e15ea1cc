// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import TextFormats

// The methods that the node serves.

extension SimulatedChain {
    mutating func result(of method: String, _ arguments: Arguments) throws -> JSONValue {
        switch method {
        case "eth_chainId": .quantity(SandboxNetwork.chainID)
        case "net_version": .string("\(SandboxNetwork.chainID)")
        case "eth_blockNumber": .quantity(history.head)
        case "eth_gasPrice": .quantity(GasSchedule.suggestedPrice)
        case "eth_maxPriorityFeePerGas": .quantity(GasSchedule.suggestedTip)
        case "eth_getBalance": .quantity(try state(of: EthereumAddress(arguments.required(0)), arguments).eth)
        case "eth_getTransactionCount": .quantity(try transactionCount(arguments))
        // A token has no bytecode, so the instruction INVALID marks it as a contract.
        case "eth_getCode": .data(try TestAsset.token(at: arguments.required(0).hex(count: 20)) == nil ? [] : [0xFE])
        case "eth_call": .data(try output(arguments))
        case "eth_estimateGas": .quantity(try gasEstimate(arguments))
        case "eth_sendRawTransaction": .data(try send(arguments.required(0).hex()))
        case "eth_getTransactionByHash": transaction(try arguments.required(0).hex(count: 32))
        case "eth_getTransactionReceipt":
            try history.block(containing: arguments.required(0).hex(count: 32)).flatMap { receipts(in: $0).first }
                ?? .null
        case "eth_getBlockReceipts":
            try history.block(blockNumber(arguments.required(0))).map { .array(receipts(in: $0)) } ?? .null
        case "eth_getBlockByNumber": try block(arguments)
        case "eth_getLogs": .array(try logs(arguments.required(0).object()))
        case "sandbox_fund": .data(try fund(arguments))
        default:
            throw NodeError(
                "the method does not exist/is not available in the sandbox; use a testnet for it", code: .unknownMethod)
        }
    }

    // MARK: Accounts

    /// In the block that the second argument names.
    private func state(of address: EthereumAddress, _ arguments: Arguments) throws -> AccountState {
        let number = try blockNumber(arguments.optional(1))
        guard number <= history.head else { throw NodeError("header not found") }
        return history.state(of: address, at: number)
    }

    private func transactionCount(_ arguments: Arguments) throws -> UInt64 {
        let address = try EthereumAddress(arguments.required(0))
        let mined = try state(of: address, arguments).nonce
        return try arguments.optional(1)?.string() == "pending" ? pool.nextNonce(of: address, from: mined) : mined
    }

    // MARK: Calls

    private mutating func output(_ arguments: Arguments) throws -> [UInt8] {
        let call = try CallRequest(arguments)
        switch (TestAsset.token(at: call.to?.bytes ?? []), Array(call.data.prefix(4))) {
        case (let token?, TestToken.balanceOf):
            let holder = try TestToken.holder(in: call.data)
            let balance = try state(of: holder, arguments)[token]
            let block = try blockNumber(arguments.optional(1))
            recordRead(ofBalanceOf: holder, at: block)
            return balance.word
        case (let token?, TestToken.decimals):
            return Amount(UInt64(token.decimals)).word
        case (let token?, TestToken.symbol):
            let symbol = Array(token.symbol.utf8)
            let padding = [UInt8](repeating: 0, count: 32 - symbol.count)
            return Amount(32).word + Amount(UInt64(symbol.count)).word + symbol + padding
        default:
            return try simulate(call, arguments).asset == .eth ? [] : Amount(1).word
        }
    }

    private func gasEstimate(_ arguments: Arguments) throws -> UInt64 {
        let call = try CallRequest(arguments)
        return try simulate(call, arguments).executionGas + GasSchedule.intrinsic(data: call.data)
    }

    private func simulate(_ call: CallRequest, _ arguments: Arguments) throws -> TestTransfer {
        let transfer = try TestTransfer(to: call.to, value: call.value, data: call.data)
        guard try state(of: call.from, arguments)[transfer.asset] < transfer.amount else { return transfer }
        if transfer.asset == .eth { throw NodeError("insufficient funds for transfer") }
        throw NodeError("execution reverted: ERC20: transfer amount exceeds balance", code: .reverted)
    }

    // MARK: Transactions and blocks

    private mutating func send(_ bytes: [UInt8]) throws -> [UInt8] {
        let transaction = try VerifiedTransaction(bytes)
        try submit(transaction)
        return transaction.hash
    }

    private mutating func fund(_ arguments: Arguments) throws -> [UInt8] {
        let outcome = try FundingOutcome(funding: arguments)
        return try fund(TestTransfer(funding: arguments, outcome: outcome), outcome: outcome)
    }

    private func transaction(_ hash: [UInt8]) -> JSONValue {
        let block = history.block(containing: hash)
        let transaction = block?.receipt?.transaction ?? pool.transaction(hash)
        return transaction?.json(in: block) ?? .null
    }

    private mutating func receipts(in block: Block) -> [JSONValue] {
        recordRead(ofReceiptIn: block.number)
        return block.receipt.map { [$0.json(in: block)] } ?? []
    }

    private func blockNumber(_ tag: JSONNode?) throws -> Int64 {
        guard let tag else { return history.head }
        switch try tag.string() {
        case "latest", "pending": return history.head
        case "finalized", "safe": return finalized
        case "earliest": return 0
        default: return Int64(try tag.amount(bits: 63).low)
        }
    }

    private mutating func block(_ arguments: Arguments) throws -> JSONValue {
        let (tag, isFull) = try (arguments.required(0), arguments.required(1).truth())
        let number = try blockNumber(tag)
        // This is how the signer checks a block. Its quotes ask for "latest", and libraries scan full blocks.
        if try tag.string().hasPrefix("0x"), !isFull { recordRead(ofBlock: number) }
        return history.block(number)?.json(parent: history.block(number - 1), isFull: isFull) ?? .null
    }

    private mutating func logs(_ request: JSONBody) throws -> [JSONValue] {
        let filter = try LogFilter(request)
        let (first, last) = try (blockNumber(request["fromBlock"]), blockNumber(request["toBlock"]))
        guard first <= last else { throw NodeError("invalid block range params", code: .invalidParameters) }
        guard last <= history.head else {
            throw NodeError("block range extends beyond current head block", code: .invalidParameters)
        }
        var logs: [JSONValue] = []
        for block in history.storedBlocks(in: first...last) {
            guard let receipt = block.receipt, let event = receipt.event, filter.matches(event.contract, event.topics)
            else { continue }
            if !omitsEvent(of: receipt.transaction.hash) { logs += receipt.logs(in: block) }
        }
        return logs
    }
}
