// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAPI
import GatewayAccess
import HTTPClient
import Intent
import Logging
import NodeAccess
import PaymentJournal
import Protocol
import Session
import SignerAPI
import TextFormats
import Timing

/// Collects the facts for ``SignerHealth``. Probes have their own timers, so a scrape calls no node or gateway.
actor HealthWatch {
    private let payments: Payments
    private let webhook: [UInt8]?
    private let copier: LogCopier?
    private let deposits: Deposits?
    private let certificateExpiry: @Sendable () -> Moment?
    private var gateway = GatewayPulse()
    private var gatewayProbes = 0
    private var nodes: [NodePulse]
    /// If the journal can't be read, its last figures stay.
    private var figures: JournalFigures?
    private var depositHealth: DepositHealth?
    private var waits = WaitingTimes()
    private var lasting = LastingProblems()

    init(
        _ payments: Payments, webhook: WebhookTarget?, copier: LogCopier?, deposits: Deposits?,
        certificateExpiry: @escaping @Sendable () -> Moment?
    ) {
        self.payments = payments
        self.webhook = webhook?.digest
        self.copier = copier
        self.deposits = deposits
        self.certificateExpiry = certificateExpiry
        nodes = payments.chains.map { NodePulse(expectsBlocks: $0.context.options.confirmations != 1) }
    }

    /// Those that have lasted long enough to need a person.
    var problems: [HealthProblem] { lasting.all(at: payments.clock.now) }

    /// The gauges, in Prometheus's format.
    func exposition() async -> String {
        let health = await measure()
        return HealthGauges(health, figures, of: payments).exposition
    }

    /// Call this once, after the signer's start has asked each node for its chain.
    func startTimers() -> [SignerTimer] {
        var timers = [
            TimerName.health.timer { _ = await self.measure() },
            TimerName.gatewayProbe.pacedTimer { await self.probeGateway() },
        ]
        for (place, chain) in payments.chains.enumerated() {
            if !chain.context.nodes.hasResponded { nodes[place].record(head: nil) }
            timers.append(
                TimerName.nodeProbe.pacedTimer(firstPause: nodes[place].shorterPause) {
                    await self.probeNodes(at: place)
                })
        }
        return timers
    }

    // MARK: Measuring

    private func measure() async -> SignerHealth {
        let (journal, chains, webhook) = (payments.journal, payments.chains, webhook)
        let obstacles = payments.readings.status.reports?.obstacles ?? [:]
        let stopped = Array(obstacles.filter { $0.value.isOf(.needsConfirmation) }.keys)
        if journal.isUsable,
            let read = try? await journal.read({
                try JournalFigures($0, of: chains, stopped: stopped, webhook: webhook)
            })
        {
            figures = read
            waits.record(read.waiting, at: payments.clock.now)
        }
        await measureDeposits()
        let now = payments.clock.now
        var health = SignerHealth(
            role: payments.role, gateway: gateway.trouble, chains: chains.indices.map { chain(at: $0, now) })
        if let since = figures?.undelivered?.since {
            health.oldestEvent = .milliseconds(max(0, now.milliseconds - since.milliseconds))
        }
        if journal.term != nil { health.canCatchUp = payments.readings.trouble == nil }
        health.lastForeignPayment = payments.readings.status.lastForeignPayment.map {
            now.milliseconds - $0.milliseconds
        }.map { .milliseconds($0) }
        health.isCopyBehind = copier?.isBehind ?? false
        health.deposits = depositHealth
        health.freeBytes = journal.freeBytes
        health.certificateLife = certificateExpiry().map { .milliseconds($0.milliseconds - now.milliseconds) }
        lasting.record(health.problems, at: now)
        return health
    }

    /// Only the signer that sends watches. If its status can't be read, the last one stays, and its times get older.
    private func measureDeposits() async {
        guard let deposits, payments.journal.term != nil else { return depositHealth = nil }
        let read = try? await deposits.statusForGauges()
        guard let status = read ?? depositHealth?.status else { return }
        depositHealth = DepositHealth(status, after: depositHealth, at: payments.clock.now)
    }

    private func chain(at place: Int, _ now: Moment) -> SignerHealth.Chain {
        let (served, found) = (payments.chains[place], figures?.chains[place] ?? JournalFigures.Chain())
        var chain = SignerHealth.Chain(name: served.label, node: nodes[place].trouble)
        if found.isFirstBlocked { chain.firstAddress.insert(.needsConfirmation) }
        if served.shortPayers.contains(served.context.payers[0].address) { chain.firstAddress.insert(.lacksFees) }
        if !found.blocked.isEmpty { chain.anyAddress.insert(.needsConfirmation) }
        if !served.shortPayers.isEmpty { chain.anyAddress.insert(.lacksFees) }
        if found.counts[.stuck] != nil { chain.anyAddress.insert(.paymentStuck) }
        chain.oldestWait = waits.oldest(of: found.accounts, at: now)
        return chain
    }

    // MARK: Probing

    /// A standby and a freeze cost no calls while the nodes were last seen working.
    private func probeNodes(at place: Int) async -> Duration? {
        let (chain, before) = (payments.chains[place], nodes[place].trouble)
        if before != nil || payments.journal.term != nil && gateway.trouble != .frozen {
            let head = try? await chain.probeHead()
            guard !Task.isCancelled else { return nil }
            nodes[place].record(head: head)
            log(nodes[place].trouble, after: before, on: chain.label)
        }
        return nodes[place].shorterPause
    }

    private func probeGateway() async -> Duration? {
        let (context, before) = (payments.chains[0].context, gateway.trouble)
        // Rules can be large, and seldom change.
        let readsRules = before != nil || gatewayProbes.isMultiple(of: 6)
        gatewayProbes += 1
        let found: Trouble?
        do {
            found = try await withTimeLimit(.seconds(15)) { try await context.probeGateway(withRules: readsRules) }
        } catch {
            guard !Task.isCancelled else { return nil }
            found = .gatewayUnreachable
        }
        gateway.record(found)
        payments.journal.record(reachesGateway: gateway.isFitToSend)
        log(found, after: before, on: "")
        return gateway.shorterPause
    }

    private func log(_ trouble: Trouble?, after before: Trouble?, on chain: String) {
        guard trouble != before else { return }
        let logger = payments.monitor.logger
        if let trouble {
            let cause = HealthProblem(kind: trouble, chain: chain).text
            logger.warning("a health check failed", metadata: ["cause": "\(cause)"])
        } else {
            logger.info("a health check passes again", metadata: ["of": "\(chain.isEmpty ? "gateway" : chain)"])
        }
    }
}

extension PayingChain {
    var label: String { context.nodes.expectedChain?.word ?? "evm" }
}

extension ChainContext {
    /// The gateway's word is enough, because nothing is signed on it.
    ///
    /// - Throws: if no gateway responds.
    fileprivate func probeGateway(withRules: Bool) async throws -> Trouble? {
        let call = EnclaveInformation.call
        let answer = try await client.gateway.call(call)
        switch answer.status {
        case 200: break
        case 401, 403: return .tokenRefused
        // The signer's own payments have used up its rate limit.
        case 429: return nil
        default: return GatewayRefusal(answer) == nil ? .gatewayUnreachable : .enclaveUnavailable
        }
        let trouble = try answer.read(call, from: client.gateway.address) { body throws(RequestError) -> Trouble? in
            guard try body[EnclaveInformation.keys.state] == .applicationReady else { return .enclaveUnavailable }
            return try body[EnclaveInformation.keys.rules]?[RulesCalls.Status.keys.isFrozen] == true ? .frozen : nil
        }
        if let trouble { return trouble }
        guard withRules, client.trust != nil else { return nil }
        return (try? await rules.recent()) == nil ? .rulesUnusable : nil
    }
}
