// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
@testable import NodeCache
@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI
import TextFormats

/// The times of a chain without nonces.
struct BlockPace {
    let milliseconds: Int64
    /// How many blocks follow the finalized one.
    let finality: Int64
}

/// What a simulation needs to know about a family of chains.
protocol SimulatedWorld {
    associatedtype Family: ChainFamily & StoredChain where Family.Stored: StoredLedger

    static var name: String { get }
    static var newLedger: Family.Stored { get }
    /// nil for a chain with nonces, whose blocks come at any time.
    static var pace: BlockPace? { get }

    static func family(_ stored: Family.Stored, at now: Moment) -> Family
    static func transfer(of amount: UInt64) -> (transfer: Family.Transfer, effect: [UInt8])
    /// As with real signatures, the same transaction always gets the same ID.
    static func sign(_ transaction: Family.Transaction) -> ChainTransaction
    static func quote(_ request: Family.QuoteRequest, at node: SimulatedNode) async throws(SignerError) -> Family.Quote
    static func survey(_ request: Family.SurveyRequest, at node: SimulatedNode) async -> Family.Survey
    static func send(_ broadcast: Broadcast<Family>, to node: SimulatedNode) async -> BroadcastReply
    static func highestFee(of transaction: Family.Transaction) -> Amount
    static func prepare(_ node: SimulatedNode, for family: Family)
    static func cancellation(in slot: Slot, by family: Family) -> Order<Family>?
}

extension SimulatedWorld {
    static func highestFee(of transaction: Family.Transaction) -> Amount { .zero }

    static func isToken(_ amount: UInt64) -> Bool { amount % 3 == 0 }
    static func prepare(_ node: SimulatedNode, for family: Family) {}
    static func cancellation(in slot: Slot, by family: Family) -> Order<Family>? { nil }
}

/// Pays a list through the real engine and the real journal, while everything around them fails. A seed decides every
/// choice, and the clock is simulated, so a run replays exactly.
final class Simulation<World: SimulatedWorld> {
    typealias Family = World.Family

    /// An action that is under way, or its result.
    private enum Message {
        case action(EngineAction<Family>)
        case event(Event<Family>)
    }

    /// Expiries take minutes, so time passes faster there.
    static var tick: Duration { Family.transactionsExpire ? .seconds(2) : .milliseconds(500) }

    var dice: Dice
    let chain: SimulatedChain
    let gateway: SimulatedGateway<World>
    let node: SimulatedNode
    var wire: SimulatedWire
    let signer: SimulatedSigner<World>
    let invoices = Invoices<World>()
    var now = Moment(milliseconds: 1_800_000_000_000)
    /// The percentage of writes before or after which the signer crashes.
    var crashes = 0.0
    /// Whether a chain without nonces makes no blocks.
    var isHalted = false
    /// If set, each call to a node or to the gateway takes this many milliseconds.
    var latency: Int64?
    var frozenSince: Moment?
    /// If set, no payment may be signed without its consent.
    var screening: SimulatedScreening?
    /// Set once the disk was lost, because a recovery then repeats the past.
    var hasLostJournal = false
    /// What this process knows about the audit log; nil before its first start.
    var follower: SimulatedFollower?
    /// The percentage of starts at which the last process still holds the address during the first reading.
    var lateClaims = 0.0
    /// How many invoices the client has requested so far.
    var requestedCount = 0
    /// The ids that the client no longer wants paid.
    var cancelledIDs: Set<String> = []
    /// The ids whose request got a rejection. After a dry run, the journal has no row for that.
    private(set) var refusedIDs: Set<String> = []
    /// The ids whose request has no reply yet.
    var inFlight: Set<String> = []
    /// How often each fault and each state has occurred.
    var seen: [String: Int] = [:]
    /// For a story's own checks, once the step that wants the action is committed.
    var beforeAction: (EngineAction<Family>) throws -> Void = { _ in }
    /// For a story whose client and faults don't wait for the next tick.
    var afterMessage: () throws -> Void = {}
    /// Sums up all that has happened, in its order.
    private(set) var trace: UInt64 = 0
    private var messages: [(due: Int64, generation: Int, message: Message)] = []
    private var calls: [CallID: String] = [:]
    private var lastCall = 0
    private var checkedBlock: [UInt8] = []

    /// - Parameter other: a second signer, with the same chain and gateway.
    init(seed: UInt64, beside other: Simulation? = nil) throws {
        let chain = other?.chain ?? SimulatedChain()
        self.chain = chain
        dice = Dice(seed: seed)
        gateway = other?.gateway ?? SimulatedGateway(chain, dice: Dice(seed: seed ^ 0x6A7E))
        node = SimulatedNode(chain, dice: Dice(seed: seed ^ 0x0DE))
        wire = SimulatedWire(dice: Dice(seed: seed ^ 0x817E))
        signer = try SimulatedSigner()
    }

    // MARK: The signer's process

    func startSigner() throws {
        try signer.start(at: now)
        follower = try SimulatedFollower(for: signer.records.accounts(), term: Int64(signer.generation))
        guard lateClaims > 0, dice.chance(lateClaims) else {
            try deliver(.started)
            try readLog()
            return
        }
        guard try readLog(isAddressInUse: true) != nil else { return }
        // A signer loads an account only once it holds the address, so the engine has the marks of that reading.
        try signer.start(at: now)
        try deliver(.started)
    }

    func crash() {
        seen["crash", default: 0] += 1
        signer.crash()
        node.forgetSigner()
        calls = [:]
        inFlight = []
    }

    /// For a jump of the clock while the signer is down.
    func forgetMessages() {
        messages = []
        wire.underWay = []
    }

    func request(_ request: EngineRequest<Family>, for name: String) throws {
        guard signer.engine != nil, inFlight.insert(name).inserted else { return }
        lastCall += 1
        calls[lastCall] = name
        try deliver(.request(lastCall, request))
    }

    func deliver(_ event: Event<Family>) throws {
        guard let step = signer.step(event, at: now) else { return }
        if step.hasChanges, dice.chance(crashes) { return crash() }
        try signer.commit(step)
        if let family = signer.engine?.family { World.prepare(node, for: family) }
        let isRestored = signer.engine?.isRestored == true
        for payment in isRestored ? [] : try invoices.withheld.sorted().compactMap(signer.payment(withID:)) {
            try invoices.check(payment, on: chain, mayForget: hasLostJournal, isRestored: false)
        }
        for change in step.payments {
            try invoices.check(change.payment, on: chain, mayForget: hasLostJournal, isRestored: isRestored)
            let state = change.payment.state.name
            if change.payment.hasExpiredTooOften { seen["third expiry", default: 0] += 1 }
            if change.payment.refusal?.explanation?.contains("another ID") == true { seen["lost nonce"] = 1 }
            if state != change.stateBefore { seen[state.rawValue, default: 0] += 1 }
            trace =
                trace &* 31 &+ UInt64(change.payment.key) &* 7 &+ UInt64(state.rawValue.utf8.count)
                &+ UInt64(now.milliseconds)
        }
        let crashesNow = step.hasChanges && dice.chance(crashes)
        for action in step.actions where !crashesNow || dice.chance(50) { try begin(action) }
        if crashesNow { crash() }
    }

    private func begin(_ action: EngineAction<Family>) throws {
        try beforeAction(action)
        switch action {
        case .reply(let call, let result, _):
            guard let name = calls.removeValue(forKey: call) else { return }
            inFlight.remove(name)
            if case .failure(let error) = result, error.setback == .rejected { refusedIDs.insert(name) }
        case .notify: break
        case .screen(let job, let order):
            let verdict = screening?.verdict(on: order.id ?? "", at: now)
            post(.event(.screened(job: job, verdict ?? .later(failure: "timed out"))), delay: verdict == nil ? 5000 : 0)
        case .sign(let order):
            guard signer.engine?.isRestored != true else {
                throw Violation(description: "a restored journal has signed")
            }
            if gateway.admits(order) { try checkScreening(of: order) }
            // The request has left, so a crash no longer stops the signature.
            post(.event(gateway.answer(to: order, orders: invoices.orders, at: now)))
        case .broadcast(let first):
            try requireNoFreeze()
            wire.underWay.append(first.signed.id)
            post(.action(action), delay: wire.delay())
        case .rebroadcast:
            try requireNoFreeze()
            post(.action(action))
        default: post(.action(action))
        }
    }

    /// The gateway's last word can be a few seconds old.
    private func requireNoFreeze() throws {
        guard let frozenSince, now.hasReached(frozenSince.adding(.seconds(4))) else { return }
        throw Violation(description: "a transaction was broadcast during a freeze")
    }

    private func post(_ message: Message, calls: Int = 0, delay: Int64 = 0) {
        var due = now.milliseconds + Int64(dice.chance(2) ? dice.number(100...1200) : dice.number(1...20))
        if let latency {
            due = now.milliseconds
            if case .event = message { due += latency * Int64(max(calls, 1)) }
        }
        if calls > 0, let gate = node.gate { due = max(due, gate.time) }
        due += delay
        messages.insert((due, signer.generation, message), at: messages.firstIndex { $0.due > due } ?? messages.count)
    }

    private func perform(_ action: EngineAction<Family>, isCurrent: Bool) async throws -> Event<Family>? {
        switch action {
        case .quote(let job, let request, _, _):
            do throws(SignerError) {
                return .quoted(job: job, .success(try await World.quote(request, at: node)))
            } catch {
                return .quoted(job: job, .failure(error))
            }
        case .dryRun(let order): return .dryRunEnded(gateway.dryRun(order, at: now))
        case .broadcast(let broadcast):
            return .broadcastEnded(broadcast.signed.id, await arrive(broadcast))
        case .rebroadcast(let broadcast):
            return .rebroadcastEnded(await World.send(broadcast, to: node))
        case .survey(let request): return .surveyed(await World.survey(request, at: node))
        case .readLog(let demand): return isCurrent ? try report(for: demand).map(Event.logRead) : nil
        case .checkFreeze: return .freezeChecked(isFrozen: gateway.isFrozen)
        case .checkInbox(let requests): return .inboxChecked(gateway.hints(about: requests))
        case .withdraw(let ids): return .withdrawalEnded(ids: gateway.withdraw(ids))
        case .logStops(let stops, let positions): return .stopsLogged(gateway.record(stops, at: positions))
        case .judgeRecipient: return .recipientJudged(.success(nil))
        case .reply, .notify, .sign, .screen: return nil
        }
    }

    private func arrive(_ first: Broadcast<Family>) async -> BroadcastReply {
        if wire.arrive(first.signed.id) { seen["overtaken", default: 0] += 1 }
        guard !wire.loses() else {
            seen["lost broadcast", default: 0] += 1
            return SimulatedWire.timeout
        }
        let reply = await World.send(first, to: node)
        guard wire.loses() else { return reply }
        seen["lost reply", default: 0] += 1
        return SimulatedWire.timeout
    }

    /// Lets one tick of time pass.
    func advance() async throws {
        let end = now.adding(Self.tick)
        while let next = messages.first, next.due <= end.milliseconds {
            messages.removeFirst()
            now = Moment(milliseconds: next.due)
            switch next.message {
            // A broadcast can arrive after its sender has crashed.
            case .action(let action):
                let before = node.callCount
                node.setClock(to: now)
                let event = try await perform(action, isCurrent: next.generation == signer.generation)
                if let event, next.generation == signer.generation {
                    let delay: Int64 = if case .broadcastEnded = event { wire.delay() } else { 0 }
                    post(.event(event), calls: node.callCount - before, delay: delay)
                }
            case .event(let event): if next.generation == signer.generation { try deliver(event) }
            }
            try checkChain()
            try afterMessage()
        }
        now = end
        try deliver(.tick)
    }

    func checkChain() throws {
        guard chain.head.hash != checkedBlock else { return }
        checkedBlock = chain.head.hash
        try invoices.check(chain.head, of: chain)
    }
}
