// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import ServiceLifecycle
import TextFormats

/// Tells the webhook when people must act: members, now or before the rules end, and operators, for the audit log.
struct NeedWatcher: ServiceLifecycle.Service {
    /// What the loop keeps between two looks.
    private struct Memory {
        /// Before its first ceremony, an instance has nothing to unlock.
        var knowsOfKey: Bool
        var finding = MembersNeed.Finding.unknown
        var since = ContinuousClock.now
        var toldNeed: MembersNeed?
        var toldEnding: RulesEnding?
        var wasWritable = true
    }

    /// A need must last so long. One command passes through several: `unlock` loads the key, the rules and the grant.
    private static let settling = Duration.seconds(5)
    private static let identifier = "watcher"

    private let webhook: Webhook
    private let enclave: any JoiningEnclave
    private let peers: Peers?
    private let audit: AuditWriter?
    private let expectedKey: [UInt8]?

    /// nil without a webhook.
    init?(
        telling webhook: Webhook?, enclave: any JoiningEnclave, peers: Peers?, audit: AuditWriter?,
        expectedKey: [UInt8]?
    ) {
        guard let webhook else { return nil }
        self.webhook = webhook
        self.enclave = enclave
        self.peers = peers
        self.audit = audit
        self.expectedKey = expectedKey
    }

    func run() async {
        await cancelWhenGracefulShutdown {
            let hasEntries = audit.map { $0.lastHash != Receipt.noEntry } ?? false
            var memory = Memory(knowsOfKey: hasEntries || expectedKey != nil)
            repeat { await look(&memory) } while (try? await Task.sleep(for: .seconds(1))) != nil
        }
    }

    private func look(_ memory: inout Memory) async {
        if let isWritable = audit?.isWritable {
            if memory.wasWritable, !isWritable { webhook.send(.auditUnwritable(on: webhook.host)) }
            memory.wasWritable = isWritable
        }
        guard let own = try? await enclave.ask(.info, NoFields(), requestIdentifier: Self.identifier) else {
            return note(.unknown, &memory)
        }
        if own.phase == .applicationReady || own.machineStatus?.stored != nil { memory.knowsOfKey = true }
        guard memory.knowsOfKey else { return }
        if let rules = own.rules { noteEnd(of: rules, &memory) }
        note(await finding(at: own), &memory)
    }

    private func finding(at own: EnclaveInfo) async -> MembersNeed.Finding {
        let alone = MembersNeed.find(at: own, in: FleetSurvey())
        guard alone != .notNeeded, let peers else { return alone }
        let key = own.quorum?.fingerprint ?? expectedKey
        let fleet = await peers.withClients(requestIdentifier: Self.identifier) {
            await FleetSurvey(asking: $0, peers.attendance, key: key, endsAtHolder: false)
        }
        return MembersNeed.find(at: own, in: fleet)
    }

    private func note(_ finding: MembersNeed.Finding, _ memory: inout Memory) {
        if finding != memory.finding {
            memory.finding = finding
            memory.since = .now
        }
        switch finding {
        case .unknown: break
        case .notNeeded: memory.toldNeed = nil
        case .needed(let need):
            if need != memory.toldNeed { memory.toldNeed = nil }
            guard memory.toldNeed == nil, ContinuousClock.now - memory.since >= Self.settling else { return }
            memory.toldNeed = need
            webhook.send(.membersNeeded(need, on: webhook.host))
        }
    }

    /// Once a day, as the days that are left change.
    private func noteEnd(of rules: RulesStatus, _ memory: inout Memory) {
        guard rules.signs == .byRules, let end = rules.validUntil,
            let ending = RulesEnding(validUntil: end, now: .now), ending != memory.toldEnding
        else { return }
        memory.toldEnding = ending
        webhook.send(.rulesEnding(ending, on: webhook.host))
    }
}
