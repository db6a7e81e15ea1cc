// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import NodeAccess
import NodeCache
import PaymentEngine
import SignerAPI
import TextFormats

// The calls for payments, in Solana's JSON-RPC. An unreadable response is an error, because it proves nothing.
extension Node: SolanaCalls {
    static let mostSolanaAccounts = 100

    /// QuickNode's trial allows no more.
    private static let fewestAccounts = 5
    /// These say nothing about the transaction.
    private static let passingFailures = [
        "BlockhashNotFound", "AccountInUse", "ClusterMaintenance", "ProgramCacheHitMaxLimit",
    ]
    private static let historyPage = 1000
    /// Half an hour. A halted cluster skips no slots.
    private static let mostSkippedSlots: Int64 = 10_000
    /// Enough for all of a Token-2022 mint's extensions of fixed length, which come before its metadata.
    private static let accountBytes = 2048
    /// Agave's codes for a block that is pruned, missing, skipped or not indexed yet, or for a node without history.
    private static let missingBlockCodes = [-32001, -32004, -32007, -32009, -32011, -32014]
    private static let noHistoryCode = -32011

    func finalizedBlockhash() async throws(SignerError) -> SolanaBlockhash {
        try await read("getLatestBlockhash", [["commitment": "finalized"]]) { result in
            let (slot, value) = try result.inContext()
            let fields = try value.members(["blockhash", "lastValidBlockHeight"])
            return try SolanaBlockhash(
                hash: fields.required("blockhash").base58(count: 32), slot: slot,
                lastValidHeight: fields.count("lastValidBlockHeight"))
        }
    }

    func finalizedPosition() async throws(SignerError) -> (slot: Int64, height: Int64) {
        try await position(at: "finalized")
    }

    func position(at commitment: JSONValue) async throws(SignerError) -> (slot: Int64, height: Int64) {
        try await read("getEpochInfo", [["commitment": commitment]]) { result in
            let fields = try result.members(["absoluteSlot", "blockHeight"])
            return try (fields.count("absoluteSlot"), fields.count("blockHeight"))
        }
    }

    func epoch() async throws(SignerError) -> UInt64 {
        try await read("getEpochInfo", [["commitment": "finalized"]]) {
            UInt64(try $0.members(["epoch"]).count("epoch"))
        }
    }

    /// Asks for fewer at a time once the node has refused many.
    func accounts(_ keys: [[UInt8]]) async throws(SignerError) -> (slot: Int64, accounts: [SolanaAccountState?]) {
        if keys.count <= shared.known(.accountsPerCall, youngerThan: .settled) ?? Self.mostSolanaAccounts {
            do {
                return try await accounts(inOneCall: keys)
            } catch {
                guard keys.count > Self.fewestAccounts, error.slowDown == nil else { throw error }
            }
        }
        var all = (slot: Int64.max, accounts: [SolanaAccountState?]())
        for start in stride(from: 0, to: keys.count, by: Self.fewestAccounts) {
            let page = try await accounts(inOneCall: Array(keys[start...].prefix(Self.fewestAccounts)))
            all = (min(all.slot, page.slot), all.accounts + page.accounts)
        }
        shared.record(Self.fewestAccounts, as: .accountsPerCall)
        return all
    }

    private func accounts(
        inOneCall keys: [[UInt8]]
    ) async throws(SignerError) -> (slot: Int64, accounts: [SolanaAccountState?]) {
        let options: JSONValue = [
            "commitment": "confirmed", "encoding": "base64",
            "dataSlice": ["offset": 0, "length": .number(Self.accountBytes)],
        ]
        let parameters: [JSONValue] = [.array(keys.map(JSONValue.base58)), afterOwnTransactions(options)]
        return try await read("getMultipleAccounts", parameters) { result in
            let (slot, value) = try result.inContext()
            return (slot, try value.elements(count: keys.count).map(Self.account))
        }
    }

    private var newestInclusion: Int64? { shared.known(.newestInclusion, youngerThan: .seconds(30)) }

    /// A backend without the last payment would show a swept deposit as full, or a top-up as missing.
    private func afterOwnTransactions(_ options: JSONValue) -> JSONValue {
        guard let slot = newestInclusion else { return options }
        return options.adding("minContextSlot", .number(slot))
    }

    static func account(_ node: JSONNode) throws -> SolanaAccountState? {
        guard node.kind != .null else { return nil }
        let fields = try node.members(["lamports", "owner", "executable", "data"])
        let text = try fields.required("data").elements(count: 2)[0].utf8()
        guard let data = text.isEmpty ? [] : Base64.decode(text.span) else {
            throw node.refusal(.badEncoding, "is invalid")
        }
        return try SolanaAccountState(
            lamports: fields.required("lamports").amount(bits: 64).low,
            owner: fields.required("owner").base58(count: 32), isExecutable: fields.required("executable").truth(),
            data: data)
    }

    func recentPrices(for keys: [[UInt8]]) async throws(SignerError) -> [UInt64] {
        try await read("getRecentPrioritizationFees", [.array(keys.map(JSONValue.base58))], Self.prices)
    }

    static func prices(in result: JSONNode) throws -> [UInt64] {
        try result.elements(atMost: 1000).map {
            try $0.members(["prioritizationFee"]).required("prioritizationFee").amount(bits: 64).low
        }
    }

    func failure(simulating message: [UInt8]) async throws(SignerError) -> String? {
        let unsigned = Base64.encode([1] + [UInt8](repeating: 0, count: 64) + message)
        let options: JSONValue = [
            "commitment": "confirmed", "encoding": "base64", "sigVerify": false, "replaceRecentBlockhash": true,
        ]
        let parameters: [JSONValue] = [.string(unsigned), afterOwnTransactions(options)]
        let failure = try await read("simulateTransaction", parameters, Self.simulationFailure)
        guard !Self.passingFailures.contains(where: { failure == "\"\($0)\"" }) else {
            throw unavailable("couldn't simulate the transaction just now")
        }
        return failure
    }

    static func simulationFailure(in result: JSONNode) throws -> String? {
        let fields = try result.inContext().value.members(["err", "logs"])
        guard let error = fields["err"] else { return nil }
        let logs = try fields["logs"]?.elements(atMost: 10_000).map { try $0.string() } ?? []
        return logs.last { $0.hasPrefix("Program log: Error") } ?? String(decoding: error.written, as: UTF8.self)
    }

    func statuses(of ids: [TransactionID]) async throws(SignerError) -> (slot: Int64, found: [SolanaInclusion?]) {
        do {
            return try await statuses(of: ids, searchesHistory: true)
        } catch {
            // Such a node still knows the transactions of the last minutes.
            guard error.nodeCode == Self.noHistoryCode else { throw error }
            return try await statuses(of: ids, searchesHistory: false)
        }
    }

    private func statuses(
        of ids: [TransactionID], searchesHistory: Bool
    ) async throws(SignerError) -> (slot: Int64, found: [SolanaInclusion?]) {
        let options: JSONValue = ["searchTransactionHistory": .bool(searchesHistory)]
        return try await read("getSignatureStatuses", [.array(ids.map(JSONValue.base58)), options]) { result in
            let (slot, value) = try result.inContext()
            let found = try zip(ids, value.elements(count: ids.count)).map { try Self.inclusion($1, of: $0) }
            if let newest = found.compactMap({ $0?.slot }).max(), newest > newestInclusion ?? 0 {
                shared.record(newest, as: .newestInclusion)
            }
            return (slot, found)
        }
    }

    func history(of key: [UInt8], reaching slot: Int64) async throws(SignerError) -> [SolanaInclusion]? {
        let options: JSONValue = [
            "commitment": "finalized", "minContextSlot": .number(slot), "limit": .number(Self.historyPage),
        ]
        return try await unlessBlockIsMissing("getSignaturesForAddress", [.base58(key), options]) { result in
            try result.elements(atMost: Self.historyPage).map { entry in
                let fields = try entry.members(["signature", "slot"])
                return try SolanaInclusion(
                    id: fields.required("signature").base58(count: 64), slot: fields.count("slot"),
                    succeeded: entry.hasNoError(), isFinal: true)
            }
        }
    }

    /// nil unless it is confirmed: a block that is only processed is often abandoned.
    static func inclusion(_ node: JSONNode, of id: TransactionID) throws -> SolanaInclusion? {
        guard node.kind != .null else { return nil }
        let fields = try node.members(["slot", "confirmationStatus"])
        let status = try fields.required("confirmationStatus").string()
        guard status == "confirmed" || status == "finalized" else { return nil }
        return try SolanaInclusion(
            id: id, slot: fields.count("slot"), succeeded: node.hasNoError(), isFinal: status == "finalized")
    }

    /// Agave's limit counts blocks, but superbank's counts slots, all of which can have been skipped.
    func slots(from first: Int64, count: Int64) async throws(SignerError) -> [Int64] {
        let near = try await slots(from: first, limit: count)
        guard near.isEmpty else { return near }
        return Array(try await slots(from: first, limit: Self.mostSkippedSlots).prefix(Int(count)))
    }

    private func slots(from first: Int64, limit: Int64) async throws(SignerError) -> [Int64] {
        let options: JSONValue = ["commitment": "finalized", "minContextSlot": .number(first)]
        return try await read("getBlocksWithLimit", [.number(first), .number(limit), options]) { result in
            try result.elements(atMost: Int(limit)).map { try $0.count() }
        }
    }

    func block(inSlot slot: Int64) async throws(SignerError) -> SolanaBlock? {
        let options: JSONValue = [
            "commitment": "finalized", "transactionDetails": "signatures", "rewards": false,
            "maxSupportedTransactionVersion": 0,
        ]
        return try await unlessBlockIsMissing("getBlock", [.number(slot), options]) { try Self.block($0, inSlot: slot) }
    }

    static func block(_ node: JSONNode, inSlot slot: Int64) throws -> SolanaBlock {
        let fields = try node.members(["parentSlot", "blockHeight", "signatures", "blockTime"])
        let parent = try fields.count("parentSlot")
        guard parent < slot else { throw node.refusal(.outOfRange, "is not the requested block") }
        return try SolanaBlock(
            slot: slot, parent: parent, height: fields.count("blockHeight"),
            signatures: Set(fields.required("signatures").elements(atMost: 1 << 18).map { try $0.string() }),
            time: fields["blockTime"].map { Moment(milliseconds: 1000 * Int64(try $0.number(in: 0...1 << 40))) })
    }

    func time(ofSlot slot: Int64) async throws(SignerError) -> Moment? {
        try await unlessBlockIsMissing("getBlockTime", [.number(slot)]) {
            Moment(milliseconds: 1000 * Int64(try $0.number(in: 0...1 << 40)))
        }
    }

    func firstAvailableSlot() async throws(SignerError) -> Int64 {
        try await read("getFirstAvailableBlock", []) { try $0.count() }
    }

    /// The signer repeats it, and has simulated it, so the node need do neither.
    func send(toSolana signed: SignedBytes) async throws(SignerError) {
        let options: JSONValue = ["encoding": "base64", "skipPreflight": true, "maxRetries": 0]
        _ = try await call("sendTransaction", WrittenJSON([.string(Base64.encode(signed.bytes)), options]))
    }

    private func read<Value>(
        _ method: String, _ parameters: [JSONValue], _ parse: (JSONNode) throws -> Value
    ) async throws(SignerError) -> Value {
        let result = try await call(method, WrittenJSON(.array(parameters)))
        return try parsed(result, of: method, parse)
    }

    private func unlessBlockIsMissing<Value>(
        _ method: String, _ parameters: [JSONValue], _ parse: (JSONNode) throws -> Value
    ) async throws(SignerError) -> Value? {
        let result: JSONNode?
        do {
            result = try await call(method, WrittenJSON(.array(parameters)))
        } catch {
            guard let code = error.nodeCode, Self.missingBlockCodes.contains(code) else { throw error }
            return nil
        }
        return result == nil ? nil : try parsed(result, of: method, parse)
    }
}

extension JSONValue {
    fileprivate static func base58(_ bytes: [UInt8]) -> JSONValue { .string(Base58.usual.encode(bytes)) }
}

extension JSONNode {
    fileprivate func elements(count: Int) throws(RequestError) -> [JSONNode] {
        let elements = try elements(atMost: count)
        guard elements.count == count else { throw refusal(.outOfRange, "must have \(count) elements") }
        return elements
    }

    /// A response without `err` says neither.
    fileprivate func hasNoError() throws(RequestError) -> Bool {
        if hasNull("err") { return true }
        _ = try members(["err"]).required("err")
        return false
    }

    fileprivate func inContext() throws(RequestError) -> (slot: Int64, value: JSONNode) {
        let fields = try members(["context", "value"])
        return (try fields.required("context").members(["slot"]).count("slot"), try fields.required("value"))
    }
}
