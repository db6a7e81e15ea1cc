// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import LocalServer
import NodeCache
import PaymentEngine
import PaymentJournal
import SignerAPI
import Synchronization
import TextFormats

/// The shell around the engine of one account. It feeds the engine one event at a time, commits each step to the
/// journal, and only then starts its actions.
final class AccountRunner<Service: ChainService>: Sendable {
    typealias Family = Service.Family
    /// Makes a request from the journal's present rows. No event comes between that and the request.
    typealias RequestMaker = @Sendable (Records, _ account: AccountRow, Family.Stored) throws -> EngineRequest<Family>

    private struct Call {
        let client: SignerRequest.Client?
        /// nil once it has its reply, while the engine waits to hear whether that arrived.
        var continuation: CheckedContinuation<Result<Reply, SignerError>, Never>?
    }

    private enum Input {
        case request(chain: ChainName, RequestMaker, Call)
        case open(chain: ChainName)
        /// - Parameter generation: an engine that was replaced gets no results.
        case event(Event<Family>, generation: Int, done: CheckedContinuation<Void, Never>? = nil)
        case tick
    }

    /// All that the loop owns.
    private struct State {
        var engine: Engine<Family>?
        var row: AccountRow?
        /// In which the engine was loaded.
        var term: Term?
        /// Set while an engine should run, also if the journal has failed.
        var chain: ChainName?
        var generation = 0
        var calls: [CallID: Call] = [:]
        var lastCall = 0
        var clock = EngineClock()
    }

    private static var stopping: SignerError {
        SignerError(.failed, .busy, "The signer is shutting down.", hint: "try again")
    }

    private let payer: Payer
    private let service: Service
    private let inputs = AsyncStream.makeStream(of: Input.self)
    private let wantsTick = Atomic(false)

    init(_ payer: Payer, service: Service) {
        self.payer = payer
        self.service = service
    }

    private var context: ChainContext { service.context }

    /// The signer must have claimed the account.
    func ask(
        on chain: ChainName, for client: SignerRequest.Client? = nil, _ make: @escaping RequestMaker
    ) async throws(SignerError) -> Reply {
        try await withCheckedContinuation { continuation in
            let input = Input.request(chain: chain, make, Call(client: client, continuation: continuation))
            if case .terminated = inputs.continuation.yield(input) {
                continuation.resume(returning: .failure(Self.stopping))
            }
        }.get()
    }

    /// Continues the account's open payments. The signer must have claimed it.
    func open(on chain: ChainName) { inputs.continuation.yield(.open(chain: chain)) }

    func tick() {
        if wantsTick.exchange(false, ordering: .relaxed) { inputs.continuation.yield(.tick) }
    }

    /// Runs until its task is cancelled.
    func run() async {
        var state = State()
        await withDiscardingTaskGroup { group in
            for await input in inputs.stream {
                for action in await handle(input, &state) {
                    let (generation, chain) = (state.generation, state.chain)
                    group.addTask { [self] in
                        guard let chain, let event = await service.perform(action, for: payer, on: chain) else {
                            return
                        }
                        inputs.continuation.yield(.event(event, generation: generation))
                    }
                }
                wantsTick.store(state.engine?.needsTicks ?? (state.chain != nil), ordering: .relaxed)
            }
            group.cancelAll()
        }
        discardEngine(&state, after: Self.stopping)
    }

    // MARK: The loop

    /// - Returns: the actions that need I/O.
    private func handle(_ input: Input, _ state: inout State) async -> [EngineAction<Family>] {
        defer { if case .event(_, _, let done) = input { done?.resume() } }
        var events: [Event<Family>] = []
        if state.engine != nil, state.term != context.journal.term { discardEngine(&state, after: .interrupted) }
        do {
            switch input {
            case .request(let chain, let make, let call):
                guard let event = await request(make, call, on: chain, &state) else { return [] }
                events = [event]
            case .open(let chain):
                try await load(chain, &state)
                events = [.tick]
            case .event(let event, let generation, _):
                guard generation == state.generation else { return [] }
                if case .delivered(let call) = event { state.calls[call] = nil }
                events = [event]
            case .tick:
                if let chain = state.chain, context.journal.isUsable { try await load(chain, &state) }
                events = [.tick]
            }
            if state.engine?.isStarted == false, context.options.isStarted { events.insert(.started, at: 0) }
            var actions: [EngineAction<Family>] = []
            for event in departures(&state) + events { actions += try await step(event, &state) }
            return actions
        } catch {
            // The engine is now ahead of the journal. The next one continues from the journal, as after a crash.
            let isOfID = error is IDTaken
            let taken = SignerError(
                .failed, .busy,
                """
                This call was interrupted because another address claimed one of the pending payment IDs at the \
                same time.
                """, hint: "try again")
            discardEngine(&state, after: isOfID ? taken : SignerError(error))
            return []
        }
    }

    private func request(
        _ make: @escaping RequestMaker, _ call: Call, on chain: ChainName, _ state: inout State
    ) async -> Event<Family>? {
        do {
            try await load(chain, &state)
            guard let row = state.row, let ledger = state.engine?.family.stored else { throw Self.stopping }
            let request = try await context.journal.read { try make($0, row, ledger) }
            state.lastCall += 1
            state.calls[state.lastCall] = call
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
        let (address, ledger) = (payer.address.bytes, service.newLedger)
        let term = try context.journal.claim(payer.address, on: chain)
        let (row, book) = try await context.journal.write(in: term) { records in
            let row = try records.account(address, on: chain.id, startingWith: ledger)
            return (row, try records.book(of: row.number) as Book<Family>)
        }
        let (stored, now): (AccountState<Family.Stored>, Moment) = (try row.state(), state.clock.now())
        state.row = row
        state.term = term
        state.engine = Engine(
            context.options.engineSettings(caller: context.caller, transactionsExpire: Family.transactionsExpire),
            family: try service.family(of: payer, on: chain, stored: stored.family, at: now), account: stored,
            book: book, at: now)
    }

    private func step(_ event: Event<Family>, _ state: inout State) async throws -> [EngineAction<Family>] {
        let (now, before, wasRestored) = (state.clock.now(), state.engine?.family.stored, state.engine?.isRestored)
        guard let step = state.engine?.step(event, at: now), let row = state.row else { return [] }
        if step.hasChanges, let head = state.engine?.head, let isRestored = state.engine?.isRestored {
            try await context.journal.write(in: state.term) { records in
                try records.commit(step, of: row.number)
                try records.addEvents(for: step.payments, of: row, head: head, isRestored: isRestored, at: now)
                if wasRestored == true, !isRestored { try records.addEventsAfterRecovery(of: row.number, at: now) }
            }
        }
        for change in step.payments { context.monitor.log(change, on: row.chain) }
        if step.account != nil, let before, let family = state.engine?.family { service.log(family, after: before) }
        var rest: [EngineAction<Family>] = []
        for action in step.actions {
            switch action {
            case .reply(let call, let result, let awaitsDelivery): reply(result, to: call, awaitsDelivery, &state)
            case .notify(let notice): context.monitor.log(notice, of: row)
            default: rest.append(action)
            }
        }
        return rest
    }

    private func reply(
        _ result: Result<Reply, SignerError>, to id: CallID, _ awaitsDelivery: Bool, _ state: inout State
    ) {
        guard let call = state.calls.removeValue(forKey: id) else { return }
        if awaitsDelivery, let client = call.client {
            state.calls[id] = Call(client: client, continuation: nil)
            client.afterResponse { [inputs, generation = state.generation, weak client] in
                guard client?.hasMissedResponse == false else { return }
                await withCheckedContinuation { done in
                    let input = Input.event(.delivered(id), generation: generation, done: done)
                    if case .terminated = inputs.continuation.yield(input) { done.resume() }
                }
            }
        }
        call.continuation?.resume(returning: result)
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
        state.engine = nil
        state.generation += 1
    }
}

extension SignerError {
    fileprivate static let interrupted = SignerError(
        .journalUnavailable, "The signer lost its connection to the journal during this call.",
        hint: "try again with the same ID")
}

/// The wall clock, except that it keeps running if that is set back.
private struct EngineClock {
    private var base = (wall: Moment.now, instant: ContinuousClock.now)

    mutating func now() -> Moment {
        let (wall, running) = (Moment.now, base.wall.adding(.now - base.instant))
        guard wall.hasReached(running) else { return running }
        base = (wall, .now)
        return wall
    }
}
