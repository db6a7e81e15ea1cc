// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Intent
import Networks
import NodeAccess
import QuotedText
import Session
import TextFormats

/// Compares what a chain says with what the log says.
///
/// Money is explained if a logged transaction has moved it, or a logged authorization for that very payment.
struct ChainBooks: Sendable {
    /// Why a transaction could move the quorum's money.
    enum Cause: Equatable, Sendable {
        /// By its place among the log's transactions.
        case logged(Int)
        /// By the entry of the authorization, or of the payment to a rollup's portal.
        case authorized(String)
        /// It takes nothing.
        case incoming
        case unlogged
    }

    let chain: ChainName
    let log: ChainLog
    /// The labels of the quorum's addresses.
    let wallets: [String: String]
    let units: [String: Coin]
    /// See ``ChainScope/adoptions``.
    var adoptions: [String: Int64] = [:]
    /// Whether a later run continues from this one's end.
    var isContinued = false
    /// The addresses that a signer has begun to watch since the run that this one continues.
    var newlyWatched: Set<String> = []
    /// What earlier runs have seen paid.
    var paid = PaidIDs()
    /// The transactions from outside the period that the node shows to have paid one of its IDs.
    var otherPayments: [PaidIDs.Key: String] = [:]
    /// What even a clean result doesn't prove.
    var limits: [String] = []
    /// nil if the node could not be read.
    private(set) var history: ChainHistory?
    /// What it was read from; nil before that.
    private(set) var source: (reader: any HistoryReader, scope: ChainScope)?
    /// One for each execution.
    private(set) var causes: [Cause] = []
    private(set) var ledger: [LedgerLine] = []
    private(set) var findings: [Finding] = []
    /// The entries of the authorizations that have paid.
    private(set) var usedAuthorizations: Set<String> = []

    init(_ chain: ChainName, log: ChainLog, wallets: [String: String], units: [String: Coin]) {
        self.chain = chain
        self.log = log
        self.wallets = wallets
        self.units = units
    }

    mutating func report(_ kind: Finding.Kind, _ sentence: String, transaction: String? = nil) {
        findings.append(Finding(kind, "\(chain): \(sentence)", chain: chain.word, transaction: transaction))
    }

    /// Reads a chain and reconciles it. This and the search for repeated IDs are all its I/O.
    mutating func read(
        _ scope: ChainScope, from reader: any HistoryReader, covered: ClosedRange<Int64>, used: Set<String>
    ) async {
        isContinued = scope.isContinued
        // A resumed run's responses can take much memory.
        var withoutSlices = scope
        withoutSlices.slices = SavedSlices()
        source = (reader, withoutSlices)
        do {
            var history = try await reader.history(of: scope)
            history.dropCountedExecutions()
            if history.gaps.stop == nil { await lookUpEarlierAttempts(in: &history, scope, from: reader) }
            reconcile(consume history, covered: covered, used: used)
        } catch {
            report(.interrupted, scope.failure(error).sentence)
        }
    }

    /// - Parameters:
    ///   - covered: the times for which the logs have every signature.
    ///   - used: the authorizations that have paid in earlier runs.
    mutating func reconcile(_ found: consuming ChainHistory, covered: ClosedRange<Int64>, used: Set<String>) {
        var history = found
        history.dropCountedExecutions()
        history.executions.sort { ($0.block, $0.nonce ?? 0, $0.id) < ($1.block, $1.nonce ?? 0, $1.id) }
        var places: [String: Int] = [:]
        for (place, transaction) in log.transactions.enumerated() {
            if let id = transaction.id { places[id] = place }
        }
        var doubts = Doubts(log, history, used: used, portal: EVMHistory.portals[chain.id])
        for execution in history.executions {
            doubts.permissions.advance(to: execution, at: execution.time ?? doubts.end)
            let cause = places[execution.id].map(Cause.logged) ?? cause(ofForeign: execution, &doubts)
            if cause == .unlogged { report(unlogged: execution, covered: covered, &doubts) }
            causes.append(cause)
        }
        reportRepeatedIDs(in: history)
        // The next run finds the deposits of an unread address again.
        let bridged = doubts.bridged.filter { history.gaps.unread[.coin(of: $0.value)] == nil }
        usedAuthorizations = doubts.permissions.used.union(bridged.keys)
        let isCovered = covered.upperBound >= history.closing.block.time
        for finding in history.findings {
            report(
                finding.kind == .unexplained && !isCovered ? .interrupted : finding.kind, finding.sentence,
                transaction: finding.transaction)
        }
        if let stop = history.gaps.stop {
            // What is missing may account for any balance.
            causes = []
            return report(.interrupted, stop.sentence)
        }
        reportGaps(in: history)
        ledger = lines(of: history)
        reportBalances(in: history, covered: covered)
        self.history = history
    }

    /// Customers join all the time, so a finding for each new address would make every hourly run an alarm.
    private mutating func reportGaps(in history: ChainHistory) {
        for finding in history.findingsOfGaps(isContinued: isContinued, newcomers: newlyWatched) {
            report(finding.kind, finding.sentence)
        }
        let count = newlyWatched.intersection(history.gaps.openings.keys.map(\.address)).count
        guard count > 0 else { return }
        limits.append(
            "\(chain): The balances of \(count.counting("new deposit wallet", "new deposit wallets")) are compared "
                + "from the next run on. This one has checked their nonces and transfers.")
    }

    /// Reports the addresses that sent transactions before their check began, if the log has none with those nonces.
    ///
    /// - Parameter known: the addresses that an earlier run has checked.
    mutating func reportEarlierNonces(besides known: Set<String>) {
        let earlier = (history?.opening.nonces ?? [:]).filter { $0.value > 0 && !known.contains($0.key) }
        for (address, count) in earlier.sorted(by: { $0.key < $1.key }) {
            let lacking = log.countOfLacking(0..<count, of: address)
            guard lacking > 0 else { continue }
            report(
                .doubtful,
                "Before the checked period, \(name(of: address)) used "
                    + "\(lacking.counting("nonce that is", "nonces that are")) missing from the audit log. For an "
                    + "imported key, set --since to a time for which the node has the balances. In an hourly run, "
                    + "add --acknowledge once.")
        }
    }

    // MARK: Transactions

    /// What the log permits without naming the transaction.
    private struct Doubts {
        var permissions: Permissions
        let contracts: Set<String>
        let mayBeContracts: Set<String>
        /// Stands in for the time of a block that wasn't read.
        let end: Int64
        /// The recent payments to this rollup's portal, by their flow without its recipient.
        var bridgeable: [Flow: ArraySlice<LoggedTransaction>] = [:]
        /// The payer of each such payment that has arrived, by its entry.
        var bridged: [String: String] = [:]
        /// On Solana, how many transactions of each address another key has paid for, so that the log has no ID.
        var unnamed: [String: Int] = [:]

        init(_ log: ChainLog, _ history: ChainHistory, used: Set<String>, portal: String?) {
            permissions = Permissions(log, past: history.past, used: used)
            contracts = history.contracts
            mayBeContracts = Set(history.gaps.unknownCode.keys).subtracting(history.opening.plainAccounts)
                .subtracting(log.transactions.lazy.map(\.payer))
            end = history.closing.block.time
            let depositors = Set(history.executions.lazy.filter { $0.deposit != nil }.compactMap(\.signer))
            let elsewhere = log.otherChains.joined().filter {
                depositors.contains($0.payer) && !used.contains($0.entry)
            }
            for transaction in elsewhere.sorted(by: { $0.time < $1.time }) {
                guard let portal, transaction.time >= history.opening.earliest.time - EVMHistory.sequencingWindow,
                    let coins = transaction.flows.first(where: { $0.asset == Flow.coin && $0.to == portal })
                else { continue }
                let paid = Flow(asset: Flow.coin, from: coins.from, to: nil, amount: coins.amount)
                bridgeable[paid, default: []].append(transaction)
            }
            for transaction in log.transactions where transaction.id == nil {
                unnamed[transaction.payer, default: 0] += 1
            }
        }
    }

    private func outflows(of execution: Execution) -> [Flow] { execution.flows.filter { isOwn($0.from) } }

    func isOwn(_ address: String?) -> Bool { address.map { wallets[$0] != nil } ?? false }

    private func cause(ofForeign execution: Execution, _ doubts: inout Doubts) -> Cause {
        if let minted = execution.deposit { return cause(ofDeposit: execution, minting: minted, &doubts) }
        guard execution.signer == nil, let entries = doubts.permissions.useAuthorizations(for: outflows(of: execution))
        else { return .unlogged }
        return entries.first.map(Cause.authorized) ?? .incoming
    }

    /// A thief can send a deposit from the parent chain too. So it must match a logged payment, and take no more than
    /// it brings.
    private func cause(ofDeposit execution: Execution, minting minted: Amount, _ doubts: inout Doubts) -> Cause {
        let flows = outflows(of: execution)
        let paid = Flow(asset: Flow.coin, from: execution.signer, to: nil, amount: minted)
        guard flows.allSatisfy({ $0.asset == Flow.coin }), flows.map(\.amount).reduce(Amount.zero, +) <= minted,
            let payment = doubts.bridgeable[paid]?.first,
            payment.time <= (execution.time ?? doubts.end) + Permissions.clockSkew
        else { return .unlogged }
        doubts.bridgeable[paid]?.removeFirst()
        doubts.bridged[payment.entry] = payment.payer
        return .authorized(payment.entry)
    }

    private mutating func report(unlogged execution: Execution, covered: ClosedRange<Int64>, _ doubts: inout Doubts) {
        // A contract has no key, and is reported as a whole.
        let flows = outflows(of: execution).filter { !doubts.contracts.contains($0.from ?? "") }
        guard execution.signer != nil || !flows.isEmpty else { return }
        let moved = flows.prefix(3).map {
            "\(money($0.amount, of: $0.asset)) from \(name(of: $0.from)) to \($0.to ?? "no one")"
        }
        let deed =
            moved.isEmpty ? "was signed by \(name(of: execution.signer))" : "moved \(moved.joined(separator: ", and "))"
        let when = execution.time.map { "At \(Moment(milliseconds: $0).text)" } ?? "In block \(execution.block)"
        let fact = "\(when), the transaction \(execution.id) \(deed)."
        let (kind, verdict) = verdict(on: execution, flows, covered: covered, &doubts)
        report(kind, "\(fact) \(verdict)", transaction: execution.id)
    }

    private func verdict(
        on execution: Execution, _ flows: [Flow], covered: ClosedRange<Int64>, _ doubts: inout Doubts
    ) -> (Finding.Kind, String) {
        let time = execution.time ?? doubts.end
        if time > covered.upperBound {
            return (
                .interrupted,
                """
                It isn't in the available audit logs, but they may end before that time. Run the check again with \
                up-to-date logs from every instance.
                """
            )
        }
        if time < covered.lowerBound - covered.lowerBound % 1000 {
            return (
                .doubtful,
                "The audit logs don't go back far enough. Unless you archived an older file, they have been erased."
            )
        }
        let owners = [execution.signer].compactMap(\.self) + flows.compactMap(\.from)
        if owners.allSatisfy({ time < (adoptions[$0] ?? 0) / 1000 * 1000 }) {
            return (.doubtful, "That was before this wallet was in the rules.")
        }
        if let signer = execution.signer {
            guard execution.fee == .zero, execution.deposit == nil, doubts.unnamed[signer, default: 0] > 0 else {
                return (
                    .unexplained,
                    "It isn't in the audit log: either the key was used elsewhere, or the log was truncated."
                )
            }
            doubts.unnamed[signer, default: 0] -= 1
            return (
                .doubtful,
                "The audit log shows a transaction whose fee is paid by another key, but doesn't record its ID."
            )
        }
        return verdict(onWithdrawn: flows, &doubts)
    }

    /// For tokens that another key has taken.
    private func verdict(onWithdrawn flows: [Flow], _ doubts: inout Doubts) -> (Finding.Kind, String) {
        if doubts.permissions.useAuthorizations(for: flows, includingUntraced: true) != nil {
            return (
                .doubtful,
                "It matches an authorization that may have been used earlier. To find out, run without --state."
            )
        }
        if flows.compactMap(\.from).allSatisfy(doubts.mayBeContracts.contains) {
            return (
                .doubtful, "It isn't in the audit log, and the node didn't tell whether that address is a contract."
            )
        }
        guard doubts.permissions.useAllowances(for: flows) else {
            return (
                .unexplained,
                """
                The audit log has no signature or allowance for it: either the key was used elsewhere, or the log was \
                truncated.
                """
            )
        }
        return (
            .doubtful,
            "The audit log shows an allowance that would cover it, but the transfer event doesn't identify the spender."
        )
    }

    // MARK: Words

    /// A token without a symbol is counted in its smallest unit.
    func unit(of asset: String) -> Coin { units[asset] ?? Coin(asset, decimals: 0) }

    func money(_ amount: Amount, of asset: String) -> String {
        let unit = unit(of: asset)
        return "\(amount.text(decimals: unit.decimals)) \(unit.symbol)".asMoney
    }

    func name(of address: String?) -> String {
        guard let address else { return "no one" }
        return address + (wallets[address].flatMap { $0.isEmpty ? nil : " (\($0.quoted))" } ?? "")
    }
}
