// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

/// What the log lets others take from the wallets. It follows a chain's transactions in their order.
struct Permissions {
    /// The allowances of one holding. Events don't name the spender, so only their sum can be followed.
    private struct Allowances {
        var bySpender: [String?: [LoggedPermission]] = [:]
        var granted = Amount.zero
        var left = Amount.zero
    }

    /// How far an enclave's clock may be ahead of a block's time.
    static let clockSkew: Int64 = 600_000

    /// The entries of the authorizations that have paid, and marks for those that may have. `--state` stores it.
    private(set) var used: Set<String>
    /// The newest first.
    private var unsigned: [LoggedPermission]
    private let byTransaction: [String?: [LoggedPermission]]
    private var authorizations: [Flow: ArraySlice<String>] = [:]
    private var untraced: [Flow: ArraySlice<String>] = [:]
    private var allowances: [Holding: Allowances] = [:]
    /// The order within a block is unknown, so these count from the next one.
    private var approvals: ArraySlice<(block: Int64, permission: LoggedPermission)> = []

    init(_ log: ChainLog, past: EarlierUse, used: Set<String>) {
        self.used = used.union(past.untraced.map(Self.mark))
        unsigned = log.permissions.sorted { $0.time < $1.time }.reversed()
        byTransaction = Dictionary(grouping: log.permissions, by: \.transaction)
        for execution in past.executions.sorted(by: { $0.block < $1.block }) {
            advance(to: execution, at: execution.time ?? 0)
            guard execution.signer == nil else { continue }
            for flow in execution.flows { _ = useAuthorizations(for: [flow]) }
        }
    }

    private static func mark(untraced entry: String) -> String { "untraced \(entry)" }

    /// Takes the next transaction, before it is judged.
    mutating func advance(to execution: Execution, at time: Int64) {
        while let next = unsigned.last, next.time <= time + Self.clockSkew { grant(unsigned.removeLast()) }
        while let first = approvals.first, first.block < execution.block {
            replaceAllowances(with: approvals.removeFirst().permission)
        }
        guard execution.succeeded else { return }
        for permission in byTransaction[execution.id] ?? [] { approvals.append((execution.block, permission)) }
    }

    private mutating func grant(_ permission: LoggedPermission) {
        let (flow, entry) = (permission.flow, permission.entry)
        if !permission.isExact {
            var all = allowances.removeValue(forKey: permission.holding) ?? Allowances()
            all.bySpender[flow.to, default: []].append(permission)
            all.granted = all.granted + flow.amount
            all.left = all.left + flow.amount
            allowances[permission.holding] = all
        } else if used.contains(entry) {
            return
        } else if used.contains(Self.mark(untraced: entry)) {
            untraced[flow, default: []].append(entry)
        } else {
            authorizations[flow, default: []].append(entry)
        }
    }

    /// A mined approval sets the spender's allowance, whatever it was. With zero, it revokes it.
    private mutating func replaceAllowances(with approval: LoggedPermission) {
        guard var all = allowances.removeValue(forKey: approval.holding) else { return }
        func isReplaced(_ other: LoggedPermission) -> Bool {
            guard let nonce = approval.nonce, let otherNonce = other.nonce else { return other.time < approval.time }
            return otherNonce <= nonce && other.entry != approval.entry
        }
        for old in all.bySpender[approval.flow.to] ?? [] where isReplaced(old) {
            all.granted = all.granted.reduced(by: old.flow.amount)
        }
        all.bySpender[approval.flow.to]?.removeAll(where: isReplaced)
        all.left = min(all.left, all.granted)
        allowances[approval.holding] = all
    }

    /// Uses up one authorization for each flow, and returns their entries; nil if a flow has none.
    mutating func useAuthorizations(for flows: [Flow], includingUntraced: Bool = false) -> [String]? {
        for (flow, equal) in Dictionary(grouping: flows, by: \.self) {
            let doubtful = includingUntraced ? untraced[flow, default: []].count : 0
            guard authorizations[flow, default: []].count + doubtful >= equal.count else { return nil }
        }
        let entries = flows.compactMap { authorizations[$0]?.popFirst() ?? untraced[$0]?.popFirst() }
        used.formUnion(entries)
        return entries
    }

    /// Takes the flows from the allowances, if these cover them all.
    mutating func useAllowances(for flows: [Flow]) -> Bool {
        let amounts = flows.map { (Holding(address: $0.from ?? "", asset: $0.asset), $0.amount) }
        let sums = Dictionary(amounts, uniquingKeysWith: +)
        guard sums.allSatisfy({ allowances[$0.key, default: Allowances()].left >= $0.value }) else { return false }
        for (holding, sum) in sums {
            let left = allowances[holding, default: Allowances()].left.reduced(by: sum)
            allowances[holding]?.left = left
        }
        return true
    }
}
