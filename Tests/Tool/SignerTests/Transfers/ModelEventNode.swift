// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import Synchronization
import Testing
import TextFormats
import Timing

@testable import ChainTransfers
@testable import NodeAccess

/// One token on a chain with events, behind a node that speaks as geth or as java-tron.
final class ModelEventNode: Sendable {
    /// Holders are numbers, and 0 mints. It is alone in its transaction, whose ID is its place in the list.
    struct Transfer: Sendable {
        let block: Int64
        var from = 0
        let to: Int
        let amount: UInt64
    }

    struct State: Sendable {
        var transfers: [Transfer] = []
        var final: Int64 = 100
        var head: Int64 = 120
        var hasTag = true
        var isDown = false
        var firstState: Int64 = 0
        /// Earlier events are left out without an error.
        var firstReceipts: Int64 = 0
        var mostBlocks: Int64 = .max
        var mostResults = Int.max
        var mostAddresses = 1000
        /// Tron's /jsonrpc ends each range here.
        var logHead: Int64?
        /// How far behind the solid block each next balance on Tron is.
        var balanceLags: [Int64] = []
        var refusedHolder: Int?
        /// Whether the newest blocks get other hashes after each list of events.
        var hasReorgs = false
        var reorgs: Int64 = 0
        var calls: [String] = []
    }

    static let token = 0xFFFFF

    let chain: ChainName
    let state: Mutex<State>

    init(_ name: String = "base", configure: (inout State) -> Void = { _ in }) throws {
        var start = State()
        configure(&start)
        chain = try #require(ChainName(name))
        state = Mutex(start)
    }

    static func bytes(_ number: Int, count: Int = 20) -> [UInt8] { Array(Amount(UInt64(number)).word.suffix(count)) }

    static func source(_ nodes: ModelEventNode..., depth: Int64? = nil) -> NodeSource {
        let readers = nodes.map { node -> any FamilyReader in
            guard node.chain.id != "tron" else {
                return TronReader(TronQueries { try node.written(node.answer($0, at: $1)) }, on: node.chain)
            }
            let queries = EVMQueries { method, parameters in try node.answer(method, parameters).map(node.written) }
            return EVMReader(queries, on: node.chain, depth: depth)
        }
        return NodeSource(readers: readers, clock: SteppedClock())
    }

    func holding(_ holder: Int) -> TokenHolding {
        TokenHolding(
            chain: chain, address: chain.address(Self.bytes(holder)), token: chain.address(Self.bytes(Self.token)))
    }

    /// The calls since the last question.
    func takeCalls() -> [String] { state.withLock { exchange(&$0.calls, with: []) } }

    private func written(_ value: JSONValue) throws -> JSONNode {
        try JSONNode(parsing: JSONValue.array([value]).compact()).list()[0]
    }

    // MARK: As geth

    private func answer(_ method: String, _ parameters: [JSONValue]) throws -> JSONValue? {
        try state.withLock { state -> JSONValue? in
            state.calls.append(method)
            guard !state.isDown else { throw ChainReader.Failure("The node cannot be reached.") }
            switch method {
            case "eth_getBlockByNumber": return try state.block(parameters[0])
            case "eth_getLogs": return try state.logs(parameters[0], through: state.head)
            case "eth_call":
                let block = parameters[1] == "latest" ? state.head : number(in: parameters[1])
                guard block >= state.firstState else { throw ChainReader.Failure.lacksState(of: "that block") }
                return try .data(state.balance(in: parameters[0], at: block))
            default: return state.receipt(Int(number(in: parameters[0])))
            }
        }
    }

    // MARK: As java-tron

    private func answer(_ request: JSONValue, at path: String) throws -> JSONValue {
        try state.withLock { state -> JSONValue in
            state.calls.append(path)
            if case .array(let batch) = request {
                state.calls.append("eth_blockNumber")
                let head: JSONValue = ["id": 1, "result": .quantity(state.logHead ?? state.head)]
                return .array([head, state.reply(toLogs: batch[1])])
            }
            if path == "jsonrpc" { return state.reply(toLogs: request) }
            if path.hasSuffix("triggerconstantcontract") {
                let lag = state.balanceLags.isEmpty ? 0 : state.balanceLags.removeFirst()
                return try ["constant_result": .array([.hex(state.balance(in: request, at: state.final - lag))])]
            }
            if path.hasSuffix("getblockbylimitnext") { return .object([]) }
            let newest = path.hasPrefix("wallet/") ? state.head : state.final
            let block = request.text("id_or_num").flatMap { Int64($0) } ?? newest
            let header: JSONValue = ["number": .number(block), "timestamp": .number(1000 * block)]
            return ["blockID": .hex(Amount(UInt64(block)).word), "block_header": ["raw_data": header]]
        }
    }
}

/// The last digits of a text in hexadecimal.
private func number(in value: JSONValue?) -> Int64 {
    guard case .string(let text)? = value else { return -1 }
    return Int64(text.trimmingPrefix("0x").suffix(12), radix: 16) ?? -1
}

private func word(_ number: some BinaryInteger) -> JSONValue { .data(Amount(UInt64(number)).word) }

private func refusal(_ message: String) -> ChainReader.Failure {
    var failure = ChainReader.Failure(message, code: -32000)
    failure.isRefusal = true
    return failure
}

extension ModelEventNode.State {
    private func hash(of block: Int64) -> JSONValue { word(block + (block > final ? 1_000_000 * reorgs : 0)) }

    fileprivate func block(_ tag: JSONValue) throws -> JSONValue? {
        guard tag != "finalized" || hasTag else { throw refusal("finalized block not found") }
        let block = tag == "finalized" ? final : tag == "latest" ? head : number(in: tag)
        guard block <= head else { return nil }
        // A stranger's transaction makes each block show whether its receipts are there.
        return [
            "number": .quantity(block), "hash": hash(of: block), "timestamp": .quantity(block),
            "transactions": .array([word(1_000_000 + block)]),
        ]
    }

    fileprivate func balance(in call: JSONValue, at block: Int64) throws -> [UInt8] {
        let holder = Int(number(in: call.member("data")))
        guard holder != refusedHolder else { throw refusal("internal error") }
        let past = transfers.filter { $0.block <= block }
        let received: UInt64 = past.reduce(0) { $0 + ($1.to == holder ? $1.amount : 0) }
        let sent: UInt64 = past.reduce(0) { $0 + ($1.from == holder ? $1.amount : 0) }
        return Amount(received - sent).word
    }

    private func log(_ place: Int) -> JSONValue {
        let transfer = transfers[place]
        return [
            "address": .data(ModelEventNode.bytes(ModelEventNode.token)), "data": word(transfer.amount),
            "topics": .array([.data(TransferEvent.topic), word(transfer.from), word(transfer.to)]),
            "transactionHash": word(place), "blockNumber": .quantity(transfer.block), "logIndex": .number(place),
        ]
    }

    fileprivate func receipt(_ place: Int) -> JSONValue? {
        let isKnown = transfers.indices.contains(place)
        let block = isKnown ? transfers[place].block : Int64(place - 1_000_000)
        guard block >= firstReceipts else { return nil }
        return [
            "transactionHash": word(place), "blockNumber": .quantity(block), "blockHash": hash(of: block),
            "status": "0x1", "logs": .array(isKnown ? [log(place)] : []),
        ]
    }

    fileprivate mutating func reply(toLogs call: JSONValue) -> JSONValue {
        let newest = logHead ?? head
        guard case .array(let parameters)? = call.member("params"), let filter = parameters.first,
            let found = try? logs(filter, through: newest)
        else { return ["id": 2, "error": ["code": .number(-32602)]] }
        return ["id": 2, "result": found]
    }

    fileprivate mutating func logs(_ filter: JSONValue, through newest: Int64) throws -> JSONValue {
        let (first, last) = (number(in: filter.member("fromBlock")), number(in: filter.member("toBlock")))
        guard case .array(let topics)? = filter.member("topics"), case .array(let words)? = topics.last else {
            return .array([])
        }
        guard last - first < mostBlocks, words.count <= mostAddresses else { throw refusal("too large") }
        let holders = Set(words.map { Int(number(in: $0)) })
        let places = transfers.indices.filter { place in
            let transfer = transfers[place]
            let isInRange = transfer.block >= max(first, firstReceipts) && transfer.block <= min(last, newest)
            return isInRange && holders.contains(topics.count == 2 ? transfer.from : transfer.to)
        }
        guard places.count <= mostResults else { throw refusal("too many results") }
        if hasReorgs { reorgs += 1 }
        return .array(places.map(log))
    }
}
