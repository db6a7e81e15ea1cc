// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
import NodeAccess
package import TextFormats

/// The calls of java-tron that show what a chain has done. Behind a load balancer, each can reach a node that lags.
///
/// java-tron reports most errors with the status 200, and leaves out each field that has its default.
package struct TronQueries: Sendable {
    /// Posts a request to a path.
    package typealias Post = @Sendable (JSONValue, String) async throws -> JSONNode

    /// What a node says about an address.
    package struct Account: Sendable {
        package let balance: Amount
        /// The time of the block before its first; nil if it has never received TRX.
        package let createdAt: Int64?
        /// The time of the block before that of its last own transaction, of any kind; nil if it has made none.
        package let lastUse: Int64?

        /// Whether it had received TRX by the end of the block.
        package func exists(after block: BlockMark) -> Bool { createdAt.map { $0 < block.time } ?? false }
    }

    /// A node that lags answers like one that has pruned a block, so only this many empty responses prove absence.
    package static let tries = 8
    /// A block has about half a megabyte of JSON, and eight responses at a time must fit into the client's 64 MiB.
    private static let blocksInPage: Int64 = 10
    /// How many blocks may be empty before the first receipt.
    private static let mostProbes: Int64 = 256

    let post: Post
    /// Where blocks and receipts come from.
    private var service = "walletsolidity"

    package init(post: @escaping Post) { self.post = post }

    /// With the blocks that aren't solid yet.
    var fullNode: TronQueries {
        var full = self
        full.service = "wallet"
        return full
    }

    /// The full node is about 19 blocks ahead, so it has each solid block even when it lags.
    package func preferringFullNode(having solid: BlockMark) async -> TronQueries {
        guard let head = try? await fullNode.newestBlock(), head.number >= solid.number else { return self }
        return fullNode
    }

    private func call(_ path: String, _ request: JSONValue) async throws -> JSONBody {
        try await ChainReader.Failure.retrying { () async throws -> JSONBody in
            let result = try await post(request, path).object()
            guard result["Error"] == nil else { throw Self.refusal(of: path) }
            return result
        }
    }

    /// nil if each response is empty.
    private func find(_ method: String, _ request: JSONValue, tries: Int) async throws -> JSONBody? {
        for _ in 0..<tries {
            let result = try await call("\(service)/\(method)", request)
            if !result.names.isEmpty { return result }
        }
        return nil
    }

    private static func refusal(of call: String, code: Int? = nil) -> ChainReader.Failure {
        var failure = ChainReader.Failure("The node refused \(call).", code: code)
        failure.isRefusal = true
        return failure
    }

    // MARK: Blocks and receipts

    private static func header(of block: JSONBody) throws -> JSONBody {
        try block.required("block_header").object().required("raw_data").object()
    }

    /// The number and time of a block's JSON.
    package static func mark(of block: JSONBody) throws -> BlockMark {
        let fields = try header(of: block)
        return try BlockMark(number: fields["number"]?.whole() ?? 0, time: fields["timestamp"]?.whole() ?? 0)
    }

    /// The newest that its service has.
    package func newestBlock() async throws -> BlockMark { try await Self.mark(of: head(at: service)) }

    /// The newest final one.
    package func solidBlock() async throws -> BlockMark { try await Self.mark(of: head()) }

    func head(at service: String = "walletsolidity") async throws -> JSONBody {
        let block = try await call("\(service)/getblock", ["detail": false])
        guard !block.names.isEmpty else { throw ChainReader.Failure.lacks("its newest block") }
        return block
    }

    /// Throws a failure with `lacksState` if the node doesn't have the block.
    @Sendable package func blockMark(_ number: Int64) async throws -> BlockMark {
        try await Self.mark(of: block(number: number))
    }

    func block(number: Int64) async throws -> JSONBody {
        guard let block = try await block(number, withTransactions: false) else {
            throw ChainReader.Failure.lacksHistory("block \(number)")
        }
        return block
    }

    /// nil if the node doesn't have it.
    package func block(_ number: Int64, withTransactions: Bool) async throws -> JSONBody? {
        let request: JSONValue = ["id_or_num": .string("\(number)"), "detail": .bool(withTransactions)]
        return try await find("getblock", request, tries: Self.tries)
    }

    /// Divides blocks into pages. Their ends are multiples of their size, so that a resumed run finds the saved ones.
    package static func pages(after first: Int64, through last: Int64) -> [ClosedRange<Int64>] {
        var pages: [ClosedRange<Int64>] = []
        var done = first
        while done < last {
            let end = min(last, (done / blocksInPage + 1) * blocksInPage)
            pages.append((done + 1)...end)
            done = end
        }
        return pages
    }

    /// With their transactions, in one call if the node can do that.
    package func blocks(_ numbers: ClosedRange<Int64>) async throws -> [JSONBody] {
        let request: JSONValue = ["startNum": .number(numbers.lowerBound), "endNum": .number(numbers.upperBound + 1)]
        var listed: [Int64: JSONBody] = [:]
        // The node leaves out the blocks that it lacks, and large ones may not fit into one response.
        let response = try? await post(request, "\(service)/getblockbylimitnext")
        for node in (try? response?.object()["block"]?.list()) ?? [] {
            let block = try node.object()
            listed[try Self.mark(of: block).number] = block
        }
        var all: [JSONBody] = []
        for number in numbers {
            if listed[number] == nil { listed[number] = try await block(number, withTransactions: true) }
            guard let found = listed[number], try Self.isWhole(found, number: number) else {
                throw ChainReader.Failure.lacks("the transactions of block \(number)")
            }
            all.append(found)
        }
        return all
    }

    /// Only an empty block has a root of zeros, or none.
    private static func isWhole(_ block: JSONBody, number: Int64) throws -> Bool {
        let root = try header(of: block)["txTrieRoot"]?.hex() ?? []
        let hasBody = block["transactions"] != nil || root.allSatisfy { $0 == 0 }
        return try mark(of: block).number == number && hasBody
    }

    /// nil if the transaction isn't mined, or the node has no receipts for its block.
    package func receipt(of id: String, tries: Int = TronQueries.tries) async throws -> JSONBody? {
        try await find("gettransactioninfobyid", ["value": .string(id)], tries: tries)
    }

    /// Whether the transaction of a receipt has taken effect.
    package static func hasSucceeded(_ receipt: JSONBody) throws -> Bool {
        // A transfer of TRX has neither result.
        let results = try [receipt["result"], receipt["receipt"]?.object()["result"]].map { try $0?.string() }
        return results.allSatisfy { [nil, "SUCCESS", "SUCESS"].contains($0) }
    }

    // MARK: Events

    /// java-tron ends a range at its own newest block without saying so.
    ///
    /// - Parameter solid: the node must have the range up to this block. nil saves the call that checks it.
    package func logs(_ filter: JSONValue, through solid: Int64?) async throws -> JSONNode? {
        guard let solid else { return try await Self.result(of: "eth_getLogs", in: call("jsonrpc", Self.ask(filter))) }
        let asked = filter.text("toBlock").flatMap { Int64($0.dropFirst(2), radix: 16) } ?? solid
        let needed = min(asked, solid)
        for _ in 0..<Self.tries {
            let (head, logs) = try await headAndLogs(filter)
            if head >= needed { return logs }
        }
        var failure = ChainReader.Failure(
            "The node at /jsonrpc hasn't reached block \(needed). Wait for it to sync, or use another node.")
        failure.isLag = true
        throw failure
    }

    private static func ask(_ filter: JSONValue) -> JSONValue {
        ["jsonrpc": "2.0", "id": 2, "method": "eth_getLogs", "params": .array([filter])]
    }

    /// One node answers a whole batch. Where a provider refuses batches, two calls are the next best.
    private func headAndLogs(_ filter: JSONValue) async throws -> (head: Int64, logs: JSONNode?) {
        let askHead: JSONValue = ["jsonrpc": "2.0", "id": 1, "method": "eth_blockNumber", "params": .array([])]
        let askLogs = Self.ask(filter)
        let batch = try? await post(.array([askHead, askLogs]), "jsonrpc")
        let replies = (try? batch?.list().map { try $0.object() }) ?? []
        func reply(_ id: Int64) -> JSONBody? { replies.first { (try? $0["id"]?.whole()) == id } }
        if let head = reply(1)?["result"], let logs = reply(2) {
            return try (head.whole(), Self.result(of: "eth_getLogs", in: logs))
        }
        let head = try await Self.result(of: "eth_blockNumber", in: call("jsonrpc", askHead))
        let logs = try await Self.result(of: "eth_getLogs", in: call("jsonrpc", askLogs))
        return (try head?.whole() ?? 0, logs)
    }

    private static func result(of method: String, in reply: JSONBody) throws -> JSONNode? {
        guard let error = reply["error"] else { return reply["result"] }
        let code = try? error.object()["code"]?.number(in: Int.min...Int.max)
        throw refusal(of: "\(method) at /jsonrpc", code: code)
    }

    // MARK: The present state

    private static func address(_ bytes: [UInt8]) -> JSONValue { .hex([0x41] + bytes) }

    /// As of the node's solid block.
    package func account(_ bytes: [UInt8]) async throws -> Account {
        let fields = try await call("walletsolidity/getaccount", ["address": Self.address(bytes)])
        guard fields["address"] != nil else { return Account(balance: .zero, createdAt: nil, lastUse: nil) }
        return try Account(
            balance: fields["balance"]?.amount() ?? .zero, createdAt: fields["create_time"]?.whole() ?? 0,
            lastUse: fields["latest_opration_time"]?.whole())
    }

    /// nil if the contract tells none.
    package func balance(of holder: [UInt8], in token: [UInt8], isSolid: Bool = true) async throws -> Amount? {
        let path = "\(isSolid ? "walletsolidity" : "wallet")/triggerconstantcontract"
        let request: JSONValue = [
            "owner_address": Self.address(holder), "contract_address": Self.address(token),
            "data": .hex(TransferEvent.balanceCall(of: holder)),
        ]
        let response = try await call(path, request)
        if let output = try response["constant_result"]?.list().first?.hex() {
            return output.count == 32 ? Amount(bytes: output) : nil
        }
        // Any other cause lies with the node, such as a timeout or `vm.supportConstant`.
        let message = try response["result"]?.object()["message"]?.hex() ?? []
        guard message.starts(with: "Smart contract is not exist".utf8) else { throw Self.refusal(of: path) }
        return nil
    }

    // MARK: Pruning

    /// Whether the node has the blocks, receipts and events from this block on.
    ///
    /// A lite node's snapshot has 65,536 blocks without receipts, and before 4.8.3 it leaves out their events silently.
    package func hasHistory(from number: Int64, through last: Int64, withEvents: Bool = true) async throws -> Bool {
        guard let block = try await block(number, withTransactions: true) else { return false }
        if withEvents, await !hasEvents(ofBlock: number) { return false }
        var transaction = try block["transactions"]?.list().first
        for page in Self.pages(after: number, through: min(last, number + Self.mostProbes)) {
            guard transaction == nil else { break }
            transaction = try await blocks(page).compactMap { try $0["transactions"]?.list().first }.first
        }
        guard let id = try transaction?.object().required("txID").string() else { return true }
        do {
            return try await receipt(of: id) != nil
        } catch let failure as ChainReader.Failure where !failure.isRateLimit {
            throw ChainReader.Failure(
                "\(failure.sentence) If it's a lite node, set node.openHistoryQueryWhenLiteFN = true.")
        }
    }

    /// Any other failure is left to the scan of the events.
    private func hasEvents(ofBlock number: Int64) async -> Bool {
        let nothing = JSONValue.array([.data(Amount.zero.word)])
        let filter: JSONValue = ["fromBlock": .quantity(number), "toBlock": .quantity(number), "topics": nothing]
        for _ in 0..<Self.tries {
            do {
                _ = try await logs(filter, through: 0)
                return true
            } catch {
                guard (error as? ChainReader.Failure)?.code == EventQuery.prunedCode else { return true }
            }
        }
        return false
    }
}
