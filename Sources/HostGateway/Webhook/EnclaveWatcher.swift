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
        /// ``FreezeLog/words`` of the last freeze; empty while nothing is frozen.
        var freeze = ""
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
        await inbox.note(info?.rules)
        await proposals.reconcile(with: info)
        if let info { await history.note(info, of: enclave) }
        guard let webhook, !Task.isCancelled else { return }
        if hasLostKey(info) { webhook.send(.lostKey(on: webhook.host)) }
        guard let info else { return }
        let run = info.run
        if let log = info.freezes, seen.withLock({ exchange(&$0.freeze, with: log.words) }) != log.words, log.isFrozen {
            let version = run?.rulesVersion ?? info.machineStatus?.stored?.rulesVersion ?? 0
            webhook.send(.frozen(log, version: version, on: webhook.host))
        }
        for budget in run?.budgets ?? [] {
            guard let left = budget.left, let share = budget.spentShare else { continue }
            webhook.note(budget: budget.name, left: left, share >= 1 ? .spent : share > 0.8 ? .low : .plenty)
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
