// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import LocalServer
import NodeCache
import PaymentEngine
import PaymentJournal
import SignerAPI
import Synchronization
import TextFormats
import Timing

/// The shell around the engine of one account. It feeds the engine one event at a time, commits each step to the
/// journal, and only then starts its actions. The events that arrive during one commit share the next.
final class AccountRunner<Service: ChainService>: Sendable {
    typealias Family = Service.Family
    /// Makes a request from the journal's present rows. No event comes between that and the request.
    typealias RequestMaker = @Sendable (Records, _ account: AccountRow, Family.Stored) throws -> EngineRequest<Family>

    /// The request to make without a reading, if the journal expects its ID to be unused.
    typealias Shortcut = (lookup: IDLookup, request: EngineRequest<Family>)
    /// The report is that of the call's ID, if the engine has it.
    typealias Response = (reply: Reply, report: PaymentReport?)

    private struct Call {
        let client: SignerRequest.Client?
        var id: String?
        /// nil once it has its reply, while the engine waits to hear whether that arrived.
        var continuation: CheckedContinuation<Result<Response, SignerError>, Never>?
    }

    private enum Input {
        case request(chain: ChainName, RequestMaker, Shortcut?, Call)
        case open(chain: ChainName)
        /// - Parameter generation: an engine that was replaced gets no results.
        case event(Event<Family>, generation: Int, done: CheckedContinuation<Void, Never>? = nil)
        case given(ids: Set<String>)
        case tick
    }

    /// All that the loop owns.
    private struct State {
        var engine: Engine<Family>?
        /// With the engine's head and mark of a restore.
        var row: AccountRow?
        var writer: AccountWriter?
        /// In their order.
        var pending: [PendingStep<Family>] = []
        /// Of the calls whose lookup the next commit must repeat.
        var shortcuts: [CallID: IDLookup] = [:]
        /// What the committed steps have left to start.
        var actions: [EngineAction<Family>] = []
        /// In which the engine was loaded.
        var term: Term?
        /// Set while an engine should run, also if the journal has failed.
        var chain: ChainName?
        /// Those that the next engine must hear of.
        var givenIDs: Set<String> = []
        var generation = 0
        var calls: [CallID: Call] = [:]
        var lastCall = 0
        var clock: EngineClock
    }

    private static var stopping: SignerError {
        SignerError(.failed, .busy, "The signer is shutting down.", hint: "try again")
    }

    private let payer: Payer
    private let service: Service
    private let inputs: Mailbox<Input>
    private let wantsTick = Atomic(false)

    init(_ payer: Payer, service: Service) {
        self.payer = payer
        self.service = service
        inputs = Mailbox(clock: service.context.clock)
    }

    private var context: ChainContext { service.context }

    /// The signer must have claimed the account.
    func ask(
        on chain: ChainName, about id: String? = nil, for client: SignerRequest.Client? = nil,
        shortcut: Shortcut? = nil, _ make: @escaping RequestMaker
    ) async throws(SignerError) -> Response {
        try await withCheckedContinuation { continuation in
            let call = Call(client: client, id: id, continuation: continuation)
            if !inputs.send(.request(chain: chain, make, shortcut, call)) {
                continuation.resume(returning: .failure(Self.stopping))
            }
        }.get()
    }

    /// Continues the account's open payments. The signer must have claimed it.
    func open(on chain: ChainName) { inputs.send(.open(chain: chain)) }

    /// Lets a command's signer continue these payments.
    func give(_ ids: Set<String>) { inputs.send(.given(ids: ids)) }

    /// Ends ``run()``. Whatever is under way is left as after a crash.
    func stop() { inputs.close() }

    func tick() {
        if wantsTick.exchange(false, ordering: .relaxed) { inputs.send(.tick) }
    }

    /// Runs until it's stopped or its task is cancelled.
    func run() async {
        var state = State(clock: EngineClock(context.clock))
        await withDiscardingTaskGroup { group in
            await inputs.receive { arrived in
                for input in arrived { await handle(input, &state) }
                await commit(&state)
                for case .event(_, _, let done) in arrived { done?.resume() }
                let (generation, chain) = (state.generation, state.chain)
                for action in exchange(&state.actions, with: []) {
                    context.clock.beginWork()
                    group.addTask { [self] in
                        defer { context.clock.endWork(count: 1) }
                        guard let chain, let event = await service.perform(action, for: payer, on: chain) else {
                            return
                        }
                        inputs.send(.event(event, generation: generation))
                    }
                }
                wantsTick.store(state.engine?.needsTicks ?? (state.chain != nil), ordering: .relaxed)
            }
            group.cancelAll()
        }
        discardEngine(&state, after: Self.stopping)
    }

    // MARK: The loop

    private func handle(_ input: Input, _ state: inout State) async {
        var events: [Event<Family>] = []
        if state.engine != nil, state.term != context.journal.term { discardEngine(&state, after: .interrupted) }
        do {
            switch input {
            case .request(let chain, let make, let shortcut, let call):
                guard let event = await request(make, shortcut, call, on: chain, &state) else { return }
                events = [event]
            case .open(let chain):
                try await load(chain, &state)
                events = [.tick]
            case .event(let event, let generation, _):
                guard generation == state.generation else { return }
                if case .delivered(let call) = event { state.calls[call] = nil }
                events = [event]
            case .given(let ids): state.givenIDs.formUnion(ids)
            case .tick:
                if let chain = state.chain, context.journal.isUsable { try await load(chain, &state) }
                events = [.tick]
            }
        } catch {
            return discardEngine(&state, after: SignerError(error))
        }
        if state.engine?.isStarted == false, context.options.isStarted { events.insert(.started, at: 0) }
        if state.engine != nil, !state.givenIDs.isEmpty {
            events.insert(.given(ids: exchange(&state.givenIDs, with: [])), at: 0)
        }
        for event in departures(&state) + events { step(event, &state) }
    }

    private func request(
        _ make: @escaping RequestMaker, _ offered: Shortcut?, _ call: Call, on chain: ChainName, _ state: inout State
    ) async -> Event<Family>? {
        do {
            let isExpectedUnused = offered.map { context.journal.unusedIDs.take($0.lookup) } ?? false
            let shortcut = isExpectedUnused ? offered : nil
            // The engine has forgotten the payments that have just ended, so the lookup must find them.
            if shortcut == nil || state.pending.contains(where: { $0.endsPayment }) { await commit(&state) }
            try await load(chain, &state)
            guard let row = state.row, let ledger = state.engine?.family.stored else { throw Self.stopping }
            let request =
                if let shortcut { shortcut.request } else {
                    try await context.journal.read { try make($0, row, ledger) }
                }
            state.lastCall += 1
            state.calls[state.lastCall] = call
            state.shortcuts[state.lastCall] = shortcut?.lookup
            return .request(state.lastCall, request)
        } catch {
            call.continuation?.resume(returning: .failure(SignerError(error)))
            return nil
        }
    }

    private func load(_ chain: ChainName, _ state: inout State) async throws {
        if state.chain != chain { discardEngine(&state, after: Self.stopping) }
        state.chain = chain
        guard state.engine == nil else { return }
        let (address, ledger, deposit) = (payer.address.bytes, service.newLedger, payer.depositWallet)
        let term = try context.journal.claim(payer.address, on: chain)
        let isWatched =
            payer.isDeposit ? try await context.watchedType.covers(payer.wallet.origin, isOwn: false) : false
        let (row, book) = try await context.journal.write(in: term) { records in
            let row = try records.account(address, on: chain.id, startingWith: ledger)
            if let deposit {
                if row.isRestored { try records.keepDoubt(about: row) }
                try records.addWallet(deposit, toSweepsOf: row)
            }
            return (row, try records.book(of: row.number) as Book<Family>)
        }
        let (stored, now): (AccountState<Family.Stored>, Moment) = (try row.state(), state.clock.now())
        state.row = row
        state.writer = AccountWriter(account: row.number)
        state.term = term
        var settings = context.options.engineSettings(
            caller: context.caller, transactionsExpire: Family.transactionsExpire)
        settings.isDepositAddress = payer.isDeposit
        settings.isWatched = isWatched
        if payer.role == .formerDeposit { settings.continuesAllPayments = false }
        settings.judgesRecipients = true
        state.engine = Engine(
            settings, family: try service.family(of: payer, on: chain, stored: stored.family, at: now),
            account: stored, book: book, at: now)
    }

    private func step(_ event: Event<Family>, _ state: inout State) {
        let (now, ledger) = (state.clock.now(), state.engine?.family.stored)
        guard let step = state.engine?.step(event, at: now), var row = state.row, let head = state.engine?.head,
            let isRestored = state.engine?.isRestored
        else { return }
        let endsRecovery = row.isRestored && !isRestored
        (row.head, row.isRestored) = (head, isRestored)
        state.row = row
        let families = step.account == nil ? nil : ledger.flatMap { old in state.engine.map { (old, $0.family) } }
        state.pending.append(PendingStep(step: step, row: row, time: now, endsRecovery: endsRecovery, family: families))
        if !step.rejectedLists.isEmpty { context.journal.unusedIDs.removeAll() }
    }

    /// Commits the pending steps together. Only then does anyone hear of them.
    private func commit(_ state: inout State) async {
        let pending = exchange(&state.pending, with: [])
        do {
            if pending.contains(where: { $0.step.hasChanges }), let writer = state.writer {
                let lookups = exchange(&state.shortcuts, with: [:]).values
                try await context.journal.writeSharing(in: state.term) { records, isRepeat in
                    if isRepeat { writer.forgetWrites() }
                    for lookup in lookups { try records.requireUnused(lookup) }
                    for each in pending { try each.write(with: writer, in: records) }
                }
            }
        } catch {
            if error is IDTaken { context.journal.unusedIDs.removeAll() }
            // The engine is now ahead of the journal. The next one continues from the journal, as after a crash.
            return discardEngine(&state, after: error is IDTaken ? .idTaken : SignerError(error))
        }
        for each in pending {
            if !each.step.rejectedLists.isEmpty { context.readings.update { $0.mayHaveWishes = true } }
            for change in each.step.payments {
                context.monitor.log(change, on: each.row.chain)
                // A second check of the list can have found it unused just before this commit.
                if change.before == nil, let id = change.payment.id {
                    context.journal.unusedIDs.remove([PaymentID(id)])
                }
            }
            if !payer.isDeposit, let (before, family) = each.family { service.log(family, after: before) }
            for action in each.step.actions {
                switch action {
                case .reply(let call, let result, let awaitsDelivery): reply(result, to: call, awaitsDelivery, &state)
                case .notify(let notice): context.monitor.log(notice, of: each.row)
                default: state.actions.append(action)
                }
            }
        }
    }

    /// Nothing is pending, so the engine's payment is the journal's.
    private func report(withID id: String, _ state: State) -> PaymentReport? {
        guard let payment = state.engine?.payment(withID: id), let number = state.writer?.number(of: payment.key),
            let row = state.row
        else { return nil }
        return PaymentReport(payment, number: number, of: row, caller: context.caller)
    }

    private func reply(
        _ result: Result<Reply, SignerError>, to id: CallID, _ awaitsDelivery: Bool, _ state: inout State
    ) {
        state.shortcuts[id] = nil
        guard let call = state.calls.removeValue(forKey: id) else { return }
        if awaitsDelivery, let client = call.client {
            state.calls[id] = Call(client: client, continuation: nil)
            client.afterResponse { [inputs, generation = state.generation, weak client] in
                guard client?.hasMissedResponse == false else { return }
                await withCheckedContinuation { done in
                    let input = Input.event(.delivered(id), generation: generation, done: done)
                    if !inputs.send(input) { done.resume() }
                }
            }
        }
        var known: PaymentReport?
        if let id = call.id { known = report(withID: id, state) }
        call.continuation?.resume(returning: result.map { ($0, known) })
    }

    /// The engine hears of each client that has gone before it hears of anything else, such as that client's repeat.
    private func departures(_ state: inout State) -> [Event<Family>] {
        var events: [Event<Family>] = []
        for (id, call) in state.calls where call.client?.hasMissedResponse == true {
            state.calls[id] = call.continuation.map { Call(client: nil, continuation: $0) }
            events.append(.clientLeft(id))
        }
        return events
    }

    private func discardEngine(_ state: inout State, after error: SignerError) {
        for call in state.calls.values { call.continuation?.resume(returning: .failure(error)) }
        state.calls = [:]
        state.pending = []
        state.shortcuts = [:]
        state.actions = []
        state.givenIDs.formUnion(state.engine?.givenIDs ?? [])
        state.engine = nil
        state.generation += 1
    }
}

/// A step of an engine that the journal doesn't have yet.
private struct PendingStep<Family: ChainFamily & StoredChain>: Sendable where Family.Stored: ColumnValue {
    let step: Step<Family>
    /// After the step.
    let row: AccountRow
    let time: Moment
    let endsRecovery: Bool
    /// Set if the step has changed the account.
    let family: (before: Family.Stored, after: Family)?

    var endsPayment: Bool { step.payments.contains { !$0.payment.isOpen } }

    func write(with writer: AccountWriter, in records: Records) throws {
        // A `sign` call can have taken a new payment's ID since its lookup. An imported payment has no caller.
        for change in step.payments where change.before == nil && change.payment.caller != nil {
            if let id = change.payment.id { try records.requireNoSignature(withID: PaymentID(id)) }
        }
        let numbers = try writer.write(step, in: records)
        try records.addEvents(for: step.payments, numbers: numbers, of: row, at: time)
        for list in step.rejectedLists {
            let rows = step.payments.filter { $0.payment.summary.list == list.name }.compactMap { $0.payment.id }
            let marks = ListMark.stops(holding: list.name, caller: list.caller, rows: rows)
            try records.add(wishes: marks, of: AccountName(row).payer)
        }
        if endsRecovery { try records.addEventsAfterRecovery(of: row.number, at: time) }
    }
}

extension SignerError {
    fileprivate static let idTaken = SignerError(
        .failed, .busy,
        "This call was interrupted because one of the pending payment IDs was used elsewhere at the same time.",
        hint: "try again")

    fileprivate static let interrupted = SignerError(
        .journalUnavailable, "The signer lost its connection to the journal during this call.",
        hint: "try again with the same ID")
}

/// The wall clock, except that it keeps running if that is set back.
private struct EngineClock {
    private let clock: any SignerClock
    private var base: (wall: Moment, instant: Instant)

    init(_ clock: any SignerClock) {
        self.clock = clock
        base = (clock.now, clock.instant)
    }

    mutating func now() -> Moment {
        let (wall, instant) = (clock.now, clock.instant)
        let running = base.wall.adding(instant - base.instant)
        guard wall.hasReached(running) else { return running }
        base = (wall, instant)
        return wall
    }
}
