// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import LocalServer
import Synchronization
import TextFormats

/// The shell around the engine of one account. It feeds the engine one event at a time, commits each step to the
/// journal, and only then starts its actions.
final class AccountRunner: Sendable {
    /// Makes a request from the journal's present rows. No event comes between that and the request.
    typealias RequestMaker = @Sendable (Records, _ account: AccountRow, NonceLedger) throws -> EngineRequest<EVMFamily>

    private struct Call {
        let client: SignerRequest.Client?
        /// nil once it has its reply, while the engine waits to hear whether that arrived.
        var continuation: CheckedContinuation<Result<Reply, SignerError>, Never>?
    }

    private enum Input {
        case request(chainID: Amount, RequestMaker, Call)
        case open(chainID: Amount)
        /// - Parameter generation: an engine that was replaced gets no results.
        case event(Event<EVMFamily>, generation: Int, done: CheckedContinuation<Void, Never>? = nil)
        case tick
    }

    /// All that the loop owns.
    private struct State {
        var engine: Engine<EVMFamily>?
        var row: AccountRow?
        /// Set while an engine should run, also if the journal has failed.
        var chainID: Amount?
        var generation = 0
        var calls: [CallID: Call] = [:]
        var lastCall = 0
        var clock = EngineClock()
    }

    private static let stopping = SignerError(.failed, .busy, "The signer is stopping.", hint: "try again")

    let account: Accounts.Account
    private let services: PaymentServices
    private let inputs = AsyncStream.makeStream(of: Input.self)
    private let wantsTick = Atomic(false)

    init(_ account: Accounts.Account, services: PaymentServices) {
        self.account = account
        self.services = services
    }

    /// The signer must have claimed the account.
    func ask(
        on chainID: Amount, for client: SignerRequest.Client? = nil, _ make: @escaping RequestMaker
    ) async throws(SignerError) -> Reply {
        try await withCheckedContinuation { continuation in
            let input = Input.request(chainID: chainID, make, Call(client: client, continuation: continuation))
            if case .terminated = inputs.continuation.yield(input) {
                continuation.resume(returning: .failure(Self.stopping))
            }
        }.get()
    }

    /// Continues the account's open payments. The signer must have claimed it.
    func open(on chainID: Amount) { inputs.continuation.yield(.open(chainID: chainID)) }

    func tick() {
        if wantsTick.exchange(false, ordering: .relaxed) { inputs.continuation.yield(.tick) }
    }

    /// Runs until its task is cancelled.
    func run() async {
        var state = State()
        await withDiscardingTaskGroup { group in
            for await input in inputs.stream {
                for action in await handle(input, &state) {
                    let (generation, chainID) = (state.generation, state.chainID)
                    group.addTask { [self] in
                        guard let event = await services.perform(action, for: account, on: chainID) else { return }
                        inputs.continuation.yield(.event(event, generation: generation))
                    }
                }
                wantsTick.store(state.engine?.needsTicks ?? (state.chainID != nil), ordering: .relaxed)
            }
            group.cancelAll()
        }
        discardEngine(&state, after: Self.stopping)
    }

    // MARK: The loop

    /// - Returns: the actions that need I/O.
    private func handle(_ input: Input, _ state: inout State) async -> [EngineAction<EVMFamily>] {
        defer { if case .event(_, _, let done) = input { done?.resume() } }
        var events: [Event<EVMFamily>] = []
        do {
            switch input {
            case .request(let chainID, let make, let call):
                guard let event = await request(make, call, on: chainID, &state) else { return [] }
                events = [event]
            case .open(let chainID):
                try await load(chainID, &state)
                events = [.tick]
            case .event(let event, let generation, _):
                guard generation == state.generation else { return [] }
                if case .delivered(let call) = event { state.calls[call] = nil }
                events = [event]
            case .tick:
                if let chainID = state.chainID, services.journal.isUsable { try await load(chainID, &state) }
                events = [.tick]
            }
            if state.engine?.isStarted == false, services.options.isStarted { events.insert(.started, at: 0) }
            var actions: [EngineAction<EVMFamily>] = []
            for event in departures(&state) + events { actions += try await step(event, &state) }
            return actions
        } catch {
            // The engine is now ahead of the journal. The next one continues from the journal, as after a crash.
            let isOfID = error is IDTaken
            let taken = SignerError(.failed, .busy, "Another address has just taken an id.", hint: "try again")
            discardEngine(&state, after: isOfID ? taken : SignerError(error))
            return []
        }
    }

    private func request(
        _ make: @escaping RequestMaker, _ call: Call, on chainID: Amount, _ state: inout State
    ) async -> Event<EVMFamily>? {
        do {
            try await load(chainID, &state)
            guard let row = state.row, let ledger = state.engine?.family.stored else { throw Self.stopping }
            let request = try await services.journal.read { try make($0, row, ledger) }
            state.lastCall += 1
            state.calls[state.lastCall] = call
            return .request(state.lastCall, request)
        } catch {
            call.continuation?.resume(returning: .failure(SignerError(error)))
            return nil
        }
    }

    private func load(_ chainID: Amount, _ state: inout State) async throws {
        if state.chainID != chainID { discardEngine(&state, after: Self.stopping) }
        state.chainID = chainID
        guard state.engine == nil else { return }
        let (address, settings) = (account.address, services.familySettings)
        let (row, book) = try await services.journal.write { records in
            let row = try records.account(
                address.bytes, on: chainID.description, startingWith: NonceLedger(nodes: settings.nodes))
            return (row, try records.book(of: row.number) as Book<EVMFamily>)
        }
        let stored: AccountState<NonceLedger> = try row.state()
        let family = EVMFamily(address: address, chainID: chainID, settings: settings, stored: stored.family)
        state.row = row
        state.engine = Engine(
            services.options.engineSettings(caller: account.caller), family: family, account: stored, book: book,
            at: state.clock.now())
    }

    private func step(_ event: Event<EVMFamily>, _ state: inout State) async throws -> [EngineAction<EVMFamily>] {
        let (now, before) = (state.clock.now(), state.engine?.family.stored)
        guard let step = state.engine?.step(event, at: now), let number = state.row?.number else { return [] }
        if step.hasChanges { try await services.journal.write { try $0.commit(step, of: number) } }
        for change in step.payments { services.monitor.log(change) }
        if step.account != nil, let before, let family = state.engine?.family {
            services.monitor.log(family, after: before, isDurable: services.journal.isDurable)
        }
        var rest: [EngineAction<EVMFamily>] = []
        for action in step.actions {
            switch action {
            case .reply(let call, let result, let awaitsDelivery): reply(result, to: call, awaitsDelivery, &state)
            case .notify(let notice): services.monitor.log(notice, of: account.address)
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
    private func departures(_ state: inout State) -> [Event<EVMFamily>] {
        var events: [Event<EVMFamily>] = []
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
