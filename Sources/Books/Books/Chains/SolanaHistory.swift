// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import Intent
import Networks
import NodeAccess
import TextFormats

/// Reads Solana: the history of each address, and of its associated token accounts.
///
/// Nodes keep no old balances, but each transaction tells those before and after it. Going back from the present, they
/// must form an unbroken line, or the node's history has a gap.
struct SolanaHistory: HistoryReader {
    private static let page = 1000
    /// The most that QuickNode's trial accepts in one call. Each account's history takes a call of its own anyway.
    private static let mostAccounts = 5
    /// After this many, the node itself is failing.
    private static let mostFailures = 16
    private static let finality: JSONValue = ["commitment": "finalized"]

    /// An account at a finalized slot.
    private struct Account {
        let slot: Int64
        /// The program that owns it; nil if it doesn't exist.
        let owner: String?
        let lamports: Amount
        let tokens: Amount
    }

    let node: ChainReader

    func finalized() async throws -> BlockMark {
        let slot = try await required(node.call("getEpochInfo", Self.finality)).object().required("absoluteSlot")
            .whole()
        return try await BlockMark(number: slot, time: time(of: slot))
    }

    func history(of scope: ChainScope) async throws -> ChainHistory {
        guard scope.earlier?.block.number ?? 0 <= scope.finalized.number else { throw ChainReader.Failure.behind }
        let period = try await Period(scope, firstAvailable: firstAvailable())
        var history = ChainHistory(
            opening: scope.earlier ?? ChainState(block: period.before), closing: ChainState(block: period.last))
        history.derivesIncomingCoins = false
        var progress = Progress()
        do {
            try await readAccounts(of: scope, period, into: &history, &progress)
            if progress.failures.isEmpty {
                try await requireListed(scope.log.transactions, among: progress.records, period)
            }
        } catch {
            progress.failures.append(error)
        }
        history.executions = progress.records.values.filter(\.isReadable).map(\.execution).filter {
            !period.endsBefore($0)
        }
        history.findings = progress.records.filter { !$0.value.isReadable }.keys.sorted().map { id in
            Finding(
                .doubtful,
                "This release can't read the transaction \(id), so the balances around it may be wrong. Look it up "
                    + "in a block explorer.", transaction: id)
        }
        if let failure = progress.failures.first { throw PartialHistory(history, cause: failure) }
        return history
    }

    /// What was read so far. A transaction or an account that fails hides no other.
    private struct Progress {
        var records: [String: SolanaRecord] = [:]
        var failures: [any Error] = []

        /// Throws if it is pointless to continue.
        mutating func add(_ failure: any Error) throws {
            failures.append(failure)
            let isRateLimit = (failure as? ChainReader.Failure)?.isRateLimit == true
            if isRateLimit || failures.count >= SolanaHistory.mostFailures { throw failure }
        }
    }

    private func readAccounts(
        of scope: ChainScope, _ period: Period, into history: inout ChainHistory, _ progress: inout Progress
    ) async throws {
        let holdings = try await holdings(of: scope)
        let keys = holdings.keys.sorted()
        for (done, (key, account)) in zip(keys, try await accounts(keys)).enumerated() {
            scope.slices.progress("accounts", done, of: keys.count)
            guard let holding = holdings[key], account.slot >= scope.finalized.number else {
                throw ChainReader.Failure("The node fell behind during the check. Try again.")
            }
            do {
                let listed = try await signatures(of: key, through: account.slot, period)
                try await addRecords(of: listed, holdings, scope, to: &progress)
                let present = holding.asset == Flow.coin ? account.lamports : account.tokens
                let (opening, closing) = try Self.balances(
                    of: key, from: present, undoing: listed.map { progress.records[$0.id] }, period)
                history.closing.balances[holding] = closing
                if history.opening.balances[holding] == nil { history.opening.balances[holding] = opening }
            } catch {
                try progress.add(error)
            }
        }
    }

    private func addRecords(
        of listed: [Execution], _ holdings: [String: Holding], _ scope: ChainScope, to progress: inout Progress
    ) async throws {
        let new = listed.filter { progress.records[$0.id] == nil }
        for start in stride(from: 0, to: new.count, by: 8) {
            let results = try await new[start...].prefix(8).concurrentMap { each -> Result<SolanaRecord, any Error> in
                do { return .success(try await record(each, holdings, scope)) } catch { return .failure(error) }
            }
            for case .success(let record) in results { progress.records[record.execution.id] = record }
            for case .failure(let failure) in results { try progress.add(failure) }
        }
    }

    /// Slots can be empty, so the ends of a period in time have no slot of their own.
    private struct Period {
        let before: BlockMark
        let last: BlockMark

        init(_ scope: ChainScope, firstAvailable first: BlockMark) throws(ChainReader.Failure) {
            switch scope.start {
            case .after(let state): before = state.block
            case .block(let slot): before = BlockMark(number: slot - 1, time: 0)
            case .time(let time): before = BlockMark(number: 0, time: time - time % 1000 - 1)
            }
            let isPast = scope.until.map { $0 <= scope.finalized.time } ?? false
            last = isPast ? BlockMark(number: 0, time: (scope.until ?? 0) - 1) : scope.finalized
            let hasStart = before.number > 0 ? first.number <= before.number + 1 : first.time <= before.time
            guard hasStart || first.number == 0 else { throw .lacks("the slots before \(first.number)") }
        }

        func startsAfter(slot: Int64, time: Int64) -> Bool {
            before.number > 0 ? slot <= before.number : time <= before.time
        }

        func endsBefore(_ execution: Execution) -> Bool {
            last.number > 0 ? execution.block > last.number : execution.time ?? 0 > last.time
        }
    }

    /// - Parameter records: the newest first.
    private static func balances(
        of key: String, from present: Amount, undoing records: [SolanaRecord?], _ period: Period
    ) throws -> (opening: Amount, closing: Amount) {
        var (balance, closing) = (present, present)
        // The line of balances restarts before an unreadable transaction.
        var gap: Execution?
        for record in records {
            if let record, !record.isReadable {
                gap = record.execution
                continue
            }
            guard let record, let change = record.changes.first(where: { $0.key == key }),
                change.after == balance || !change.isReported || gap != nil
            else {
                throw ChainReader.Failure.lacks("all transactions of \(key)")
            }
            guard change.isReported else { continue }
            if let skipped = gap.take(), period.endsBefore(skipped) { closing = change.after }
            balance = change.before
            if period.endsBefore(record.execution) { closing = balance }
        }
        return (balance, closing)
    }

    // MARK: The node

    private func required(_ result: JSONNode?) throws(ChainReader.Failure) -> JSONNode {
        guard let result else { throw .lacks("a block or transaction that it listed earlier") }
        return result
    }

    private func time(of slot: Int64) async throws -> Int64 {
        try await 1000 * required(node.call("getBlockTime", .number(slot))).whole()
    }

    private func firstAvailable() async throws -> BlockMark {
        let slot = try await required(node.call("getFirstAvailableBlock")).whole()
        return BlockMark(number: slot, time: slot == 0 ? 0 : try await time(of: slot))
    }

    private func accounts(_ keys: [String]) async throws -> [Account] {
        // A token account has its balance after its mint and its owner.
        let options = Self.finality.adding("encoding", "base64").adding("dataSlice", ["offset": 64, "length": 8])
        var accounts: [Account] = []
        for start in stride(from: 0, to: keys.count, by: Self.mostAccounts) {
            let some = keys[start...].prefix(Self.mostAccounts).map(JSONValue.string)
            let result = try await required(node.call("getMultipleAccounts", .array(some), options)).object()
            let slot = try result.required("context").object().required("slot").whole()
            let values = try result.required("value").list()
            guard values.count == some.count else {
                throw result.node.refusal(.outOfRange, "doesn't match the requested accounts")
            }
            accounts += try values.map { value in
                let fields = value.kind == .null ? nil : try value.object()
                let data = try fields?.required("data").list().first?.utf8() ?? []
                return try Account(
                    slot: slot, owner: fields?.required("owner").string(),
                    lamports: fields?.required("lamports").amount() ?? .zero,
                    tokens: Amount(bytes: (Base64.decode(data.span) ?? []).reversed()))
            }
        }
        return accounts
    }

    /// By the key of the account that has each. A mint that the cluster doesn't have has no accounts.
    private func holdings(of scope: ChainScope) async throws -> [String: Holding] {
        var holdings = Dictionary(
            uniqueKeysWithValues: scope.addresses.map { ($0, Holding(address: $0, asset: Flow.coin)) })
        let mints = scope.tokens.sorted()
        for (mint, account) in zip(mints, try await accounts(mints)) {
            guard let program = account.owner.flatMap(SolanaProgram.init), [.token, .token2022].contains(program) else {
                continue
            }
            for address in scope.addresses {
                guard let key = try program.associatedAccount(of: scope.bytes(of: address), mint: scope.bytes(of: mint))
                else { continue }
                holdings[scope.chain.address(key).description] = Holding(address: address, asset: mint)
            }
        }
        return holdings
    }

    /// Those from the start of the period through a slot, the newest first.
    private func signatures(of key: String, through slot: Int64, _ period: Period) async throws -> [Execution] {
        let options = Self.finality.adding("minContextSlot", .number(slot)).adding("limit", .number(Self.page))
        var (listed, before): ([Execution], JSONValue?) = ([], nil)
        var lowest = Int64.max
        while true {
            let result = try await node.call("getSignaturesForAddress", .string(key), options.adding("before", before))
            let entries = try required(result).list()
            for entry in try entries.map({ try $0.object() }) {
                let (id, found) = try (entry.required("signature").string(), entry.required("slot").whole())
                guard found <= lowest, .string(id) != before else {
                    throw entry.node.refusal(.outOfRange, "is out of order")
                }
                (lowest, before) = (found, .string(id))
                let time = try 1000 * entry.required("blockTime").whole()
                if period.startsAfter(slot: found, time: time) { return listed }
                if found <= slot { listed.append(Execution(id: id, block: found, time: time)) }
            }
            if entries.count < Self.page { return listed }
        }
    }

    private func record(
        _ listed: Execution, _ holdings: [String: Holding], _ scope: ChainScope
    ) async throws -> SolanaRecord {
        let unsupportedVersion = -32015
        let options = Self.finality.adding("encoding", "base64").adding("maxSupportedTransactionVersion", 1)
        let response: JSONNode?
        do {
            response = try await scope.slices.response("transaction \(listed.id)") {
                try await node.call("getTransaction", .string(listed.id), options)
            }
        } catch let failure as ChainReader.Failure where failure.code == unsupportedVersion {
            return SolanaRecord(unreadable: listed)
        }
        let result = try required(response)
        let record = try? SolanaRecord(result, id: listed.id, holdings: holdings, scope: scope)
        return record ?? SolanaRecord(unreadable: listed)
    }

    /// A gap at the start of the period breaks no line of balances. So no logged transaction may be in it.
    private func requireListed(
        _ logged: [LoggedTransaction], among listed: [String: SolanaRecord], _ period: Period
    ) async throws {
        let absent = logged.filter { $0.time > period.before.time }.compactMap(\.id).filter { listed[$0] == nil }
        for start in stride(from: 0, to: absent.count, by: 256) {
            let ids = JSONValue.array(absent[start...].prefix(256).map(JSONValue.string))
            let result = try await required(node.call("getSignatureStatuses", ids, ["searchTransactionHistory": true]))
            for status in try result.object().required("value").list() where status.kind != .null {
                let slot = try status.object().required("slot").whole()
                guard slot <= period.last.number, try await !period.startsAfter(slot: slot, time: time(of: slot)) else {
                    continue
                }
                throw ChainReader.Failure.lacks("slot \(slot) in the history of its addresses")
            }
        }
    }
}
