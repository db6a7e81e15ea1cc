// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Synchronization

/// Looks at the enclave once a second. It tells the webhook what has changed, and the inbox and the history which
/// rules are active.
final class EnclaveWatcher: EnclaveObserver {
    private struct Seen {
        /// The enclave that had the key; empty if only the audit log tells of it.
        var withKey: [UInt8]?
        /// The freeze that people were told of, until they are told of its end.
        var freeze: FreezeLog?
    }

    static let identifier = "watcher"

    private let enclave: any EnclaveAccess
    private let webhook: Webhook?
    private let inbox: SharedInbox
    private let proposals: SharedProposals
    private let sessions: PasskeySessions
    private let history: RulesHistory
    private let seen: Mutex<Seen>

    /// - Parameter hadKey: whether an enclave had the key before this gateway started.
    init(
        enclave: any EnclaveAccess, webhook: Webhook?, inbox: SharedInbox, proposals: SharedProposals,
        sessions: PasskeySessions, history: RulesHistory, hadKey: Bool
    ) {
        self.enclave = enclave
        self.webhook = webhook
        self.inbox = inbox
        self.proposals = proposals
        self.sessions = sessions
        self.history = history
        seen = Mutex(Seen(withKey: hadKey ? [] : nil))
    }

    func observe(_ info: EnclaveInfo?) async -> Duration {
        await note(info)
        return .seconds(1)
    }

    func look() async {
        await note(enclave.information(requestIdentifier: Self.identifier))
    }

    private func note(_ info: EnclaveInfo?) async {
        if let info { sessions.note(rulesVersion: info.rules?.version ?? 0) }
        await history.note(info, of: enclave)
        await inbox.note(info?.rules)
        await proposals.reconcile(with: info)
        guard let webhook, !Task.isCancelled else { return }
        if hasLostKey(info) { webhook.send(.lostKey(on: webhook.host)) }
        guard let info else { return }
        if let event = freezeEvent(info, on: webhook.host) { webhook.send(event) }
        for budget in info.run?.budgets ?? [] {
            guard let left = budget.left, let share = budget.spentShare else { continue }
            webhook.note(budget: budget.name, left: left, share >= 1 ? .spent : share > 0.8 ? .low : .plenty)
        }
    }

    private func freezeEvent(_ info: EnclaveInfo, on host: String) -> WebhookEvent? {
        guard let log = info.freezes else { return nil }
        return seen.withLock { seen in
            if log.isFrozen {
                guard exchange(&seen.freeze, with: log)?.words != log.words else { return nil }
                let version = info.run?.rulesVersion ?? info.machineStatus?.stored?.rulesVersion ?? 0
                return .frozen(log, version: version, on: host)
            }
            // A restarted enclave that hasn't learned of the freeze yet hasn't ended it.
            guard let told = seen.freeze, told.open.allSatisfy(log.knows), info.rules?.signs == .byRules else {
                return nil
            }
            seen.freeze = nil
            return .unfrozen(on: host)
        }
    }

    /// An enclave that only answers late still has its key. One whose socket has closed has ended.
    private func hasLostKey(_ info: EnclaveInfo?) -> Bool {
        let isConnected = enclave.isConnected
        return seen.withLock { seen in
            guard let info else {
                guard !isConnected, seen.withKey?.isEmpty == false else { return false }
                seen.withKey = nil
                return true
            }
            let now = info.phase == .applicationReady ? info.enclaveIdentifier : nil
            guard let before = exchange(&seen.withKey, with: now) else { return false }
            return before.isEmpty ? now == nil : before != now
        }
    }
}
