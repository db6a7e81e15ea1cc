// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import TextFormats

@testable import Signer

/// Pays a list through the real engine and the real journal, while everything around them fails. A seed decides every
/// choice, and the clock is simulated, so a run replays exactly.
final class Simulation {
    /// An action that is under way, or its result.
    private enum Message {
        case action(EngineAction<EVMFamily>)
        case event(Event<EVMFamily>)
    }

    static let address = EthereumAddress(filledWith: 0xA1)
    static let paymentCount = 200
    static let tick = Duration.milliseconds(500)

    var dice: Dice
    let chain = SimulatedChain()
    let gateway: SimulatedGateway
    let node: SimulatedNode
    let signer: SimulatedSigner
    let invoices = Invoices()
    var now = Moment(milliseconds: 1_800_000_000_000)
    /// The percentage of writes before or after which the signer crashes.
    var crashes = 0.0
    var frozenSince: Moment?
    /// Set once the disk was lost, because a recovery then repeats the past.
    var hasLostJournal = false
    /// Set while the journal is empty after a loss. The operator then keeps the clients away.
    var awaitsRecovery = false
    /// How many invoices the client has requested so far.
    var requestedCount = 0
    /// The ids that the client no longer wants paid.
    var cancelledIDs: Set<String> = []
    /// The ids whose request has no reply yet.
    private(set) var inFlight: Set<String> = []
    /// How often each fault and each state has occurred.
    var seen: [String: Int] = [:]
    /// Sums up all that has happened, in its order.
    private(set) var trace: UInt64 = 0
    private var messages: [(due: Int64, generation: Int, message: Message)] = []
    private var calls: [CallID: String] = [:]
    private var lastCall = 0
    private var checkedBlock: [UInt8] = []

    init(seed: UInt64) throws {
        dice = Dice(seed: seed)
        gateway = SimulatedGateway(dice: Dice(seed: seed ^ 0x6A7E))
        node = SimulatedNode(chain, gateway, dice: Dice(seed: seed ^ 0x0DE))
        signer = try SimulatedSigner()
    }

    // MARK: The signer's process

    func startSigner() throws {
        try signer.start(at: now)
        try deliver(.started)
    }

    func crash() {
        seen["crash", default: 0] += 1
        signer.crash()
        calls = [:]
        inFlight = []
    }

    func request(_ request: EngineRequest<EVMFamily>, for name: String) throws {
        guard signer.engine != nil, inFlight.insert(name).inserted else { return }
        lastCall += 1
        calls[lastCall] = name
        try deliver(.request(lastCall, request))
    }

    func deliver(_ event: Event<EVMFamily>) throws {
        guard let step = signer.step(event, at: now) else { return }
        if step.hasChanges, dice.chance(crashes) { return crash() }
        try signer.commit(step)
        node.isTagKnown = signer.engine?.family.stored.hasFinalizedTag == true
        for change in step.payments {
            try invoices.check(change.payment, on: chain, gateway, mayForget: hasLostJournal)
            let state = change.payment.state.name
            if state != change.stateBefore { seen[state.rawValue, default: 0] += 1 }
            trace =
                trace &* 31 &+ UInt64(change.payment.key) &* 7 &+ UInt64(state.rawValue.utf8.count)
                &+ UInt64(now.milliseconds)
        }
        let crashesNow = step.hasChanges && dice.chance(crashes)
        for action in step.actions where !crashesNow || dice.chance(50) { try begin(action) }
        if crashesNow { crash() }
    }

    private func begin(_ action: EngineAction<EVMFamily>) throws {
        switch action {
        case .reply(let call, _, _):
            if let name = calls.removeValue(forKey: call) { inFlight.remove(name) }
        case .notify: break
        case .sign(let order):
            guard signer.engine?.isRestored != true else {
                throw Violation(description: "a restored journal has signed")
            }
            // The request has left, so a crash no longer stops the signature.
            post(.event(.signed(gateway.sign(order, orders: invoices.orders, at: now))))
        case .rebroadcast where frozenSince.map({ now.hasReached($0.adding(.seconds(4))) }) == true:
            throw Violation(description: "a transaction was broadcast during a freeze")
        default: post(.action(action))
        }
    }

    private func post(_ message: Message) {
        let due = now.milliseconds + Int64(dice.chance(2) ? dice.number(100...1200) : dice.number(1...20))
        messages.insert((due, signer.generation, message), at: messages.firstIndex { $0.due > due } ?? messages.count)
    }

    private func perform(_ action: EngineAction<EVMFamily>) async -> Event<EVMFamily>? {
        switch action {
        case .quote(let job, let request, _):
            do throws(SignerError) {
                return .quoted(job: job, .success(try await node.quote(request)))
            } catch {
                return .quoted(job: job, .failure(error))
            }
        case .dryRun(let order): return .dryRunEnded(gateway.dryRun(order, at: now))
        case .broadcast(let broadcast):
            return .broadcastEnded(await node.broadcast(broadcast.signed, mode: broadcast.mode))
        case .rebroadcast(let broadcast):
            return .rebroadcastEnded(await node.broadcast(broadcast.signed, mode: broadcast.mode))
        case .survey(let request): return .surveyed(await node.survey(request))
        case .checkFreeze: return .freezeChecked(isFrozen: gateway.isFrozen)
        case .reply, .notify, .sign: return nil
        }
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
                if let event = await perform(action), next.generation == signer.generation { post(.event(event)) }
            case .event(let event): if next.generation == signer.generation { try deliver(event) }
            }
            try checkChain()
        }
        now = end
        try deliver(.tick)
    }

    func checkChain() throws {
        guard chain.head.hash != checkedBlock else { return }
        checkedBlock = chain.head.hash
        try invoices.checkNewestBlock(of: chain)
    }
}
