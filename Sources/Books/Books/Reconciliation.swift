// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import ChainTransfers
import Contract
import Intent
package import Networks
package import NodeAccess
import RuleAnalysis
package import Rules
import Session
import TextFormats

/// One run of `renclave audit reconcile`.
///
/// It notes the finalized blocks first, then takes the logs, and then reads the chains up to those blocks. In that
/// order, logs that are fetched now have every signature of the blocks that are checked.
package struct Reconciliation: Sendable {
    /// What the auditor asks for. Times are in milliseconds since 1970.
    package struct Terms: Sendable {
        /// nil for the start of the logs.
        package var since: Int64?
        /// nil for the finalized blocks.
        package var until: Int64?
        package var firstBlocks: [ChainName: Int64] = [:]
        package var checkpoint: Checkpoint?
        /// Whether to report again what earlier runs have found in the logs.
        package var repeatsFindings = false
        package var slices = SliceStore()

        package init() {}

        /// The checkpoint that this run continues. A period with an end only reads its addresses and saved runs.
        var continued: Checkpoint? { until == nil ? checkpoint : nil }
    }

    /// Until when the logs have every signature.
    package enum Reach: Sendable {
        /// They were fetched after the finalized blocks were noted.
        case present
        case lastEntry
        /// A log could not be read, so any signature may be missing.
        case unknown
    }

    private struct Source {
        let chain: ChainName
        let reader: any HistoryReader
        let finalized: Result<BlockMark, ChainReader.Failure>
    }

    /// Chains such as Ethereum and its usual rollups finalize in less than half an hour.
    private static let longestFinality: Int64 = 2 * 3_600_000
    /// How long a transaction from a missing file is expected to wait for its block.
    private static let longestPending: Int64 = 3_600_000

    let terms: Terms
    /// Whether a log begins in the middle, because its earlier file is missing.
    package var lacksEarlierFile = false
    /// Set if older files were left out.
    package var lateStart: LateStart?
    /// The wallets and chains that are checked even if the logs don't have them.
    package var scope = Scope()
    /// The caller adds each verified entry.
    package var log = LoggedBooks()
    /// The verified versions of the rules, by their SHA-256.
    private(set) var versions: [[UInt8]: SigningRules] = [:]
    private(set) var chains: [ChainBooks] = []
    private(set) var budgets: [BudgetUse] = []
    /// The times of the report, which are those of the entries that it shows.
    private(set) var period: Range<Int64> = 0..<0
    /// The time of the last entry, if the logs are files that end within the period. They may have been cut.
    private(set) var endOfGivenLogs: Int64?
    private var ownFindings: [Finding] = []
    private var sources: [Source] = []

    /// Asks each chain for its finalized block.
    package init(_ terms: Terms, nodes: [ChainReader]) async {
        self.terms = terms
        for node in nodes {
            let chain: ChainName
            do { chain = try await node.name() } catch {
                report(Finding(.interrupted, error.sentence))
                continue
            }
            let reader: any HistoryReader =
                switch chain.network.family {
                case .solana: SolanaHistory(node: node)
                case .tron: TronHistory(node: node)
                default: EVMHistory(node: node)
                }
            await add(reader, of: chain)
        }
    }

    init(_ terms: Terms, readers: [(ChainName, any HistoryReader)]) async {
        self.terms = terms
        for (chain, reader) in readers { await add(reader, of: chain) }
    }

    private mutating func add(_ reader: any HistoryReader, of chain: ChainName) async {
        sources.append(Source(chain: chain, reader: reader, finalized: await Self.attempt(reader.finalized)))
    }

    private static func attempt<Value>(_ work: () async throws -> Value) async -> Result<Value, ChainReader.Failure> {
        do {
            return .success(try await work())
        } catch {
            return .failure(error as? ChainReader.Failure ?? .unreadable)
        }
    }

    /// The earliest time at which the check of a chain begins; nil if one begins where the logs do.
    package var requestedStart: Int64? {
        let starts = sources.map { terms.continued?.chains[$0.chain.word]?.state.block.time ?? terms.since }
        return starts.contains(nil) ? nil : starts.compactMap(\.self).min()
    }

    /// Those with a node.
    package var networks: Set<Network> { Set(sources.map(\.chain.network)) }

    /// The most serious first.
    package var findings: [Finding] {
        let all = chains.flatMap(\.findings) + (terms.repeatsFindings ? ownFindings : newFindings)
        return all.filter { $0.kind == .unexplained } + all.filter { $0.kind != .unexplained }
    }

    private var newFindings: [Finding] {
        ownFindings.filter { terms.continued?.remembers($0) != true }
    }

    /// Adds a finding about the logs or the rules.
    package mutating func report(_ finding: Finding) {
        if !ownFindings.contains(finding) { ownFindings.append(finding) }
    }

    /// Adds a version of the rules whose approvals are verified.
    package mutating func add(_ rules: SigningRules) { versions[rules.hash] = rules }

    /// Checks an address, even if the logs don't have it.
    package mutating func add(wallet address: String, label: String?, on network: Network) {
        log.add(wallet: address, label: label, on: network.name)
    }

    /// Reads the chains, and compares them with the logs.
    package mutating func run(withLogsUntil reach: Reach) async {
        guard let span = log.span else { return report(Finding(.interrupted, "The audit log has no entries.")) }
        let first = span.lowerBound + (lacksEarlierFile ? Self.longestPending : 0)
        let covered: ClosedRange<Int64> =
            switch reach {
            case .present: first...Int64.max
            case .lastEntry: min(first, span.upperBound)...span.upperBound
            case .unknown: 0...0
            }
        let since = terms.since ?? span.lowerBound
        for source in sources { chains.append(await books(of: source, since: since, covered: covered)) }
        await chains.reportIDsPaidFromSeveralAddresses()
        let stops = sources.map { terms.continued?.chains[$0.chain.word]?.state.block.time ?? since }
        let start = stops.min() ?? since
        period = start..<max(start + 1, terms.until ?? max(Moment.now.milliseconds, span.upperBound + 1))
        if reach == .lastEntry, period.upperBound > span.upperBound { endOfGivenLogs = span.upperBound }
        reportUnstatedStart(at: span.lowerBound)
        reportChainsWithoutNode()
        reportGapsInScope()
        checkGovernance()
    }

    // MARK: Chains

    private func books(of source: Source, since: Int64, covered: ClosedRange<Int64>) async -> ChainBooks {
        let (chain, earlier) = (source.chain, terms.continued?.chains[source.chain.word])
        let saved = terms.checkpoint?.chains[chain.word]
        let (chainLog, units) = (log.log(of: chain), units(on: chain))
        // A log that was rotated away, or hidden, must not end the watch over its addresses.
        let remembered = (saved?.state.holdings ?? []).map { ($0.address, "") }
        let adoptions = adoptions(on: chain)
        // Whatever these did in the period, they did for their previous owner.
        let later = adoptions.filter { $0.value >= terms.until ?? .max }
        let wallets = (log.wallets[chain.network.name] ?? [:]).merging(remembered) { label, _ in label }
            .filter { later[$0.key] == nil }
        var books = ChainBooks(chain, log: chainLog, wallets: wallets, units: units)
        books.adoptions = adoptions
        books.paid = paidIDs(in: saved)
        if earlier != nil {
            books.newlyWatched = scope.watchedAddresses(on: chain.network).subtracting(remembered.map(\.0))
        }
        for address in later.keys.sorted() {
            books.report(
                .uncheckable, "\(address) is left out, because the period ends before this wallet was in the rules.")
        }
        let moved = chainLog.transactions.lazy.flatMap(\.flows).map(\.asset)
        let tokens = Set(units.keys).union(moved).union(chainLog.archivedAssets).union(
            chainLog.permissions.map(\.flow.asset)
        )
        .union(saved?.state.holdings.map(\.asset) ?? []).subtracting([Flow.coin, "token"])
        let stated = terms.firstBlocks[chain].map(ChainScope.Start.block) ?? .time(since)
        switch source.finalized {
        case .success(let finalized):
            var scope = ChainScope(
                chain: chain, addresses: Set(wallets.keys), tokens: tokens, log: chainLog,
                start: earlier.map { .after($0.state) } ?? stated, until: terms.until, finalized: finalized,
                slices: terms.slices.slices(ofChain: chain.word), savedRuns: saved?.runs ?? SavedRuns(),
                isContinued: terms.continued != nil, adoptions: adoptions)
            scope.known = await KnownEnds(of: scope, from: source.reader)
            books.limits += scope.known.remarks
            await books.read(scope, from: source.reader, covered: covered, used: earlier?.usedAuthorizations ?? [])
        case .failure(let failure): books.report(.interrupted, failure.sentence)
        }
        if earlier != nil || terms.since == nil && terms.firstBlocks[chain] == nil {
            books.reportEarlierNonces(besides: Set((saved?.state.nonces ?? [:]).keys))
        } else if let unopened = books.history?.gaps.openings {
            // Without the opening state, such nonces may as well be from the period.
            books.reportEarlierNonces(besides: Set(wallets.keys.filter { unopened[.coin(of: $0)] == nil }))
        }
        if let finalized = try? source.finalized.get() {
            reportReach(of: finalized, in: &books, isFirst: earlier == nil)
        }
        return books
    }

    /// The saved IDs are complete for a past period only if the hourly runs have reached its end.
    private func paidIDs(in saved: Checkpoint.Chain?) -> PaidIDs {
        guard let saved else { return PaidIDs() }
        var paid = saved.paid
        if let until = terms.until, saved.state.earliest.time < until { paid.completeSince = nil }
        return paid
    }

    /// Only the server says where its log begins. Nonces don't show every earlier outflow, and only EVM has them.
    ///
    /// A trial's log can be forged anyway, as each of its results says.
    private mutating func reportUnstatedStart(at start: Int64) {
        guard terms.since == nil, !scope.isTrial else { return }
        let unstated = chains.filter { $0.history != nil }.map(\.chain).filter { chain in
            terms.firstBlocks[chain] == nil && terms.continued?.chains[chain.word] == nil
        }
        for chain in unstated {
            let sentence =
                "\(chain): The check starts where the audit log begins, at \(Moment(milliseconds: start).text), so it "
                + "would miss a theft whose log was erased. Specify the start yourself, with --since or --month."
            report(Finding(.uncheckable, sentence, chain: chain.word))
        }
    }

    /// A period without blocks, or a node that has stopped, must not look clean.
    private func reportReach(of finalized: BlockMark, in books: inout ChainBooks, isFirst: Bool) {
        let sentence = "The blocks after \(Moment(milliseconds: finalized.time).text) aren't final yet."
        let startsLater =
            terms.firstBlocks[books.chain].map { $0 > finalized.number } ?? (terms.since ?? 0 > finalized.time)
        if isFirst && startsLater {
            books.report(
                .interrupted, "The specified starting point is after the last finalized block, \(finalized.number).")
        } else if let until = terms.until, until > finalized.time {
            let hasEnded = until <= Moment.now.milliseconds
            let advice = hasEnded ? "Try again later." : "The period isn't over. To check it so far, use --since alone."
            books.report(.interrupted, "\(sentence) \(advice)")
        } else if terms.until == nil, Moment.now.milliseconds - finalized.time > Self.longestFinality {
            books.report(.uncheckable, "\(sentence) Check whether the node has stopped.")
        }
    }

    /// By their contracts. Later rules win over earlier ones, and the rules over the log and the tool's own table.
    private func units(on chain: ChainName) -> [String: Coin] {
        let (network, number, known) = (chain.network, UInt64(chain.id), chain.known)
        var units = [
            Flow.coin: Coin(
                known?.coin ?? (number == nil ? network.coin.symbol : "coin"), decimals: network.coin.decimals)
        ]
        for token in known?.tokens ?? [] { units[token.contract] = Coin(token.symbol, decimals: token.decimals) }
        units.merge(log.log(of: chain).units) { _, logged in logged }
        for rules in versions.values.sorted(by: { $0.version < $1.version }) {
            for asset in rules.names.assets(on: network) where asset.isOn(number.map { .number(Amount($0)) }) {
                let key = asset.contract.map { chain.address($0.bytes).description } ?? Flow.coin
                units[key] = Coin(asset.symbol, decimals: asset.decimals)
            }
        }
        return units
    }

    /// A key can be used elsewhere at any time, so a chain needs a node however old its last signature is.
    private mutating func reportChainsWithoutNode() {
        let served = Set(sources.map { LoggedBooks.key(of: $0.chain) })
        let watched = (terms.checkpoint?.chains ?? [:]).keys.compactMap { ChainName($0).map(LoggedBooks.key) }
        for key in Set(log.lastSignatures.keys).union(watched).subtracting(served).sorted() {
            if let chain = ChainName(key) {
                let last = log.lastSignatures[key]
                report(Finding(.chainWithoutNode(name: "\(chain)", word: chain.word, lastSignature: last)))
            } else if let time = log.lastSignatures[key], time >= period.lowerBound {
                report(Finding(.unsupportedChain(key, lastSignature: time)))
            }
        }
    }

    // MARK: Rules and budgets

    private mutating func checkGovernance() {
        let governance = log.governance
        let spending = governance.spendingByBudget(
            startsLate: lateStart != nil, opening: lateStart?.openingRules(of: log, among: versions))
        budgets = spending.map { BudgetUse($0.key, $0.value, in: period, versions: versions) }
            .filter { !$0.days.isEmpty }.sorted { $0.budget.name < $1.budget.name }
        for finding in budgets.flatMap(\.findings) { report(finding) }
        let window = budgets.map(\.budget.window).max() ?? 0
        if let finding = lateStart?.finding(since: requestedStart ?? 0, window: window) { report(finding) }
        if governance.hasUnreadableCharge { report(Finding(.unreadableCharge)) }
    }

    /// The versions that the logs name, but that are not at hand. Each is the text of its entry.
    package var missingRules: [String] {
        log.governance.rulesLoaded.filter { $0.rules.flatMap { versions[$0] } == nil }.map(\.text)
    }

    // MARK: The next run

    /// Deletes the slices of the chains that were read to the end, so that the next run asks a node again.
    ///
    /// While a chain or an address has failed, the others keep them for the repeat, unless the checkpoint has their
    /// progress.
    package func discardFinishedSlices() {
        let isContinued = terms.continued != nil
        let finished = chains.filter { books in
            guard let history = books.history else { return false }
            return isContinued || history.gaps.unread.isEmpty
        }
        let awaitsRepeat = !isContinued && finished.count < chains.count
        for books in finished where !(awaitsRepeat && books.findings.isEmpty) {
            terms.slices.slices(ofChain: books.chain.word).discard()
        }
    }

    /// A chain stays where it was while it has a finding that someone must look at, or that a later run may settle.
    ///
    /// - Parameter acknowledges: whether a person has looked at what is unexplained or doubtful.
    package func checkpoint(acknowledging acknowledges: Bool) -> Checkpoint? {
        guard var next = terms.continued else { return nil }
        func isSettled(_ finding: Finding) -> Bool { finding.isSettled(acknowledged: acknowledges) }
        next.remember(ownFindings.filter(isSettled))
        // Without all logs and rules, addresses can be missing on every chain.
        guard newFindings.allSatisfy({ isSettled($0) || $0.chain != nil }) else { return next }
        for books in chains where books.findings.allSatisfy(isSettled) {
            guard let state = books.history?.nextOpening(acknowledging: acknowledges) else { continue }
            var (runs, paid) = (next.chains[books.chain.word]?.runs ?? SavedRuns(), books.paid)
            runs.add(books)
            paid.add(books, next: state)
            next.chains[books.chain.word] = Checkpoint.Chain(
                state: state, usedAuthorizations: books.usedAuthorizations, runs: runs, paid: paid)
        }
        return next
    }
}
