// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Testing
import TextFormats

@testable import NodeCache
@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI

/// The real engine and journal on a simulated chain, for one decision. Unlike in a ``Script``, a test gets the engine's
/// replies, and can stop between any two of its actions. It never reads the audit log.
class ScriptedSigner<World: SimulatedWorld> {
    typealias Family = World.Family

    private enum Message {
        case action(EngineAction<Family>)
        case event(Event<Family>)
    }

    let chain: SimulatedChain
    let node: SimulatedNode
    let gateway: ScriptedGateway<World>
    /// A change takes effect at the next start.
    var settings: EngineSettings
    private(set) var engine: Engine<Family>?
    private(set) var now = Moment(milliseconds: 1_800_000_000_000)
    /// Each state that a payment has entered, by its ID.
    private(set) var states: [String: [StateName]] = [:]
    /// What it finds about each recipient, if its settings make it ask.
    var doubt = Result<String?, SignerError>.success(nil)
    private(set) var questions: [RecipientQuestion] = []
    /// How often it has asked for a quote, by the payment's ID.
    private(set) var quoteCounts: [String: Int] = [:]
    /// The result of each reading of the audit log.
    var logReport = LogReport()
    /// While it's set, first broadcasts stay on their way to the node.
    var holdsBroadcasts = false
    private(set) var heldBroadcasts: [Broadcast<Family>] = []
    private let records: Records
    private var account: Int64 = 0
    private var writer = AccountWriter(account: 0)
    private var messages: [Message] = []
    private var replies: [CallID: Result<Reply, SignerError>] = [:]
    private var lastCall = 0
    private var slowSurvey: Family.SurveyRequest?

    init(settings: EngineSettings) throws {
        let (chain, database) = (SimulatedChain(), try SQLiteDatabase(nil))
        try JournalSchema.create(in: database)
        self.chain = chain
        self.settings = settings
        node = SimulatedNode(chain, dice: Dice(seed: 0))
        gateway = ScriptedGateway(chain)
        records = Records(database: database)
    }

    // MARK: What a family of chains can change

    func family(_ stored: Family.Stored) -> Family { World.family(stored, at: now) }

    func quote(_ request: Family.QuoteRequest) async -> Result<Family.Quote, SignerError> {
        do throws(SignerError) {
            return .success(try await World.quote(request, at: node))
        } catch {
            return .failure(error)
        }
    }

    func survey(_ request: Family.SurveyRequest) async -> Family.Survey { await World.survey(request, at: node) }

    func broadcast(_ broadcast: Broadcast<Family>) async -> BroadcastReply { await World.send(broadcast, to: node) }

    /// Runs before each tick. A chain with nonces makes blocks only when it's told to.
    func makeDueBlocks() {}

    // MARK: The process

    func start() async throws {
        let row = try records.account([UInt8](repeating: 1, count: 20), on: World.name, startingWith: World.newLedger)
        let state: AccountState<Family.Stored> = try row.state()
        account = row.number
        writer = AccountWriter(account: row.number)
        engine = Engine(
            settings, family: family(state.family), account: state, book: try records.book(of: row.number), at: now)
        try deliver(.started)
        try await run()
    }

    func kill() {
        engine = nil
        messages = []
        node.forgetSigner()
    }

    func restart(after downtime: Duration = .zero) async throws {
        kill()
        now = now.adding(downtime)
        try await start()
    }

    func deliver(_ event: Event<Family>) throws {
        guard let step = engine?.step(event, at: now) else { return }
        if step.hasChanges {
            _ = try records.database.transaction(writes: true) { try writer.write(step, in: records) }
        }
        for change in step.payments where change.payment.state.name != change.stateBefore {
            if let id = change.payment.id { states[id, default: []].append(change.payment.state.name) }
        }
        messages += step.actions.map(Message.action)
    }

    /// Works until the engine is idle, or until an action matches. That one is done, but its result is not delivered.
    ///
    /// - Returns: whether an action has matched.
    @discardableResult
    func run(until isLast: (EngineAction<Family>) -> Bool = { _ in false }) async throws -> Bool {
        let end = now.adding(.seconds(60))
        while !messages.isEmpty {
            guard !now.hasReached(end) else { throw Violation(description: "the engine never becomes idle") }
            now = now.adding(.milliseconds(1))
            switch messages.removeFirst() {
            case .event(let event): try deliver(event)
            case .action(let action):
                if let event = await perform(action) { messages.append(.event(event)) }
                if isLast(action) { return true }
            }
        }
        return false
    }

    private func perform(_ action: EngineAction<Family>) async -> Event<Family>? {
        node.setClock(to: now)
        switch action {
        case .reply(let call, let result, let awaitsDelivery):
            replies[call] = result
            return awaitsDelivery ? .delivered(call) : nil
        case .quote(let job, let request, let order, _):
            if let id = order?.id { quoteCounts[id, default: 0] += 1 }
            return .quoted(job: job, await quote(request))
        case .dryRun(let order): return .dryRunEnded(gateway.dryRun(order, at: now))
        case .sign(let order): return gateway.sign(order, at: now)
        case .broadcast(let first) where holdsBroadcasts:
            heldBroadcasts.append(first)
            return nil
        case .broadcast(let first): return .broadcastEnded(first.signed.id, await broadcast(first))
        case .rebroadcast(let again): return .rebroadcastEnded(await broadcast(again))
        case .survey(let request): return .surveyed(await survey(request))
        case .readLog: return .logRead(logReport)
        case .checkFreeze: return .freezeChecked(isFrozen: gateway.failure?.reason == "frozen")
        case .checkInbox(let requests): return .inboxChecked(gateway.hints(about: requests))
        case .withdraw(let ids): return .withdrawalEnded(ids: gateway.withdraw(ids))
        case .logStops(let stops, _): return .stopsLogged(gateway.record(stops))
        case .judgeRecipient(let question):
            questions.append(question)
            return .recipientJudged(doubt)
        case .notify, .screen: return nil
        }
    }

    /// Lets the held ones reach the node, and works until the engine is idle.
    func releaseBroadcasts(inReverse: Bool = false, holdingLaterOnes: Bool = false) async throws {
        let held = exchange(&heldBroadcasts, with: [])
        holdsBroadcasts = holdingLaterOnes
        for first in inReverse ? Array(held.reversed()) : held {
            let reply = await broadcast(first)
            messages.append(.event(.broadcastEnded(first.signed.id, reply)))
        }
        try await run()
    }

    // MARK: A slow survey

    /// The engine requests a survey, which doesn't reach the node yet.
    func beginSlowSurvey() async throws {
        try await run()
        _ = try begin(request: .survey)
        guard case .action(.survey(let request)) = messages.popLast() else {
            throw Violation(description: "no survey begins")
        }
        slowSurvey = request
    }

    /// The node responds from the chain as it is now.
    func endSlowSurvey() async throws {
        now = now.adding(.seconds(1))
        node.setClock(to: now)
        try deliver(.surveyed(await survey(try #require(slowSurvey))))
    }

    // MARK: Time

    /// By default, long enough for the signer to see the chain as it is now.
    func wait(seconds: Int = 5) async throws {
        for _ in 0..<seconds {
            now = now.adding(.seconds(1))
            makeDueBlocks()
            try deliver(.tick)
            try await run()
        }
    }

    /// Fails the test unless the condition comes true within a quarter of an hour.
    func wait(at location: SourceLocation = #_sourceLocation, until isTrue: () throws -> Bool) async throws {
        for _ in 0..<900 {
            if try isTrue() { return }
            try await wait(seconds: 1)
        }
        try #require(try isTrue(), sourceLocation: location)
    }

    @discardableResult
    func wait(
        until id: String, is state: StateName, at location: SourceLocation = #_sourceLocation
    ) async throws -> ReportedPayment {
        try await wait(at: location) { try payment(id).state == state }
        return try payment(id)
    }

    // MARK: The client

    /// Doesn't wait for the reply. The call is old enough not to wait for a lower nonce to arrive.
    func begin(_ order: Order<Family>, following: [Order<Family>] = []) throws -> CallID {
        let earlier: JournalEntry<Family>? = try order.id.flatMap { try records.entry(withID: PaymentID($0)) }
        let known = try earlier?.payment ?? lastPaid(equalTo: order)
        return try begin(request: .pay(order, earlier: known, .init(age: .seconds(1), following: following)))
    }

    private func lastPaid(equalTo order: Order<Family>) throws -> Payment<Family>? {
        guard order.id == nil, Family.slot(namedIn: order.transfer) == nil, let row = try records.accounts().first
        else { return nil }
        let start = now.adding(.zero - EngineSettings.periodOfEqualTransfers)
        return try records.lastPaid(withEffect: order.effect, of: row.number, below: 1 << 32, since: start)
    }

    private func begin(request: EngineRequest<Family>) throws -> CallID {
        lastCall += 1
        try deliver(.request(lastCall, request))
        return lastCall
    }

    func hasReply(to call: CallID) -> Bool { replies[call] != nil }

    func reply(to call: CallID) async throws -> Result<Reply, SignerError> {
        try await run()
        guard let reply = replies[call] else { throw Violation(description: "a call has no reply") }
        return reply
    }

    /// `POST payments`.
    @discardableResult
    func order(_ id: String, of amount: UInt64 = 1, corrects: Bool = false) async throws -> ReportedPayment {
        let (transfer, effect) = World.transfer(of: amount)
        var order = Order<Family>(
            id: id, note: nil, transfer: transfer, effect: effect, summary: PaymentSummary(amount: "\(amount) USD"),
            continues: true)
        order.review.corrects = corrects
        _ = try await reply(to: begin(order)).get()
        return try payment(id)
    }

    @discardableResult
    func cancel(_ id: String) async throws -> ReportedPayment {
        let entry: JournalEntry<Family> = try records.entry(knownAs: id)
        _ = try await reply(to: begin(request: .cancel(entry.payment))).get()
        return try payment(id)
    }

    /// Imports an entry of the audit log.
    func recover(_ signature: LoggedSignature<Family>) throws {
        let plan = try records.plan(recovering: [signature], into: account, finalCount: 0) { _, _ in false }
        _ = try begin(request: .recover(plan.payments, loggedSlots: Set([signature].compactMap(\.slot))))
    }

    /// Tells the engine the result of a reading.
    func take(_ report: LogReport) throws { _ = try begin(request: .take(report)) }

    func payment(_ id: String) throws -> ReportedPayment {
        try records.report(on: id, caller: settings.caller).reported
    }

    // MARK: The chain

    var mined: [ChainTransaction] { chain.blocks.flatMap(\.transactions) }
    /// The amounts that are mined, in their order. A cancellation has 0.
    var paid: [UInt64] { mined.map(\.amount) }
    var pooled: [TransactionID] { chain.pool.sorted { $0.key < $1.key }.map(\.value.id) }
}

extension ReportedPayment {
    var transactionID: TransactionID? { transaction.flatMap { ChainName.transactionID(in: $0) } }

    func explains(_ words: String) -> Bool { explanation?.contains(words) == true }
}

extension SignerError {
    var transactionID: TransactionID? { fields.transaction.flatMap { ChainName.transactionID(in: $0) } }
}
