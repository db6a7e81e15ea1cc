// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import QuotedText
import Rules
import Session

/// What a member's record says about the grant that a new one replaces. Audit logs must agree with it.
package struct LastGrant: Sendable {
    enum Identity: Sendable {
        /// There is no grant whose holder's log is still required.
        case none
        /// There may have been one.
        case unknown
        /// Times are milliseconds since 1970. It was taken at `since` or later.
        case known([UInt8], since: Int64, until: Int64)
    }

    let identity: Identity
    /// What the member counted as spent when they last approved a grant.
    var counted: [SignedCharge] = []
}

/// Follows the grant through audit logs, to find the holders whose logs are missing.
///
/// One name in `PEERS` can stand for many instances, and an instance that is gone leaves the DNS. The gateway then
/// can't report it as unreachable, so the remaining logs are searched for signs of it.
struct GrantTrail {
    /// The start of the budgets' window.
    private let since: Int64
    /// The runs whose logs were read, and the grants that they took from members.
    private var knownRuns: Set<String> = []
    private var takenGrants: Set<String> = []
    /// How often each run was given the grant, and how often it received it.
    private var given: [String: Int] = [:]
    private var receipts: [String: Int] = [:]
    private var hasSeenHolder = false

    init(since: Int64) {
        self.since = since
    }

    /// Records that a log has the attestation of a run.
    mutating func add(run: [UInt8]) {
        knownRuns.insert(GrantPhrase.name(of: run))
    }

    /// Records an entry about the grant, or one that charges a budget. Each entry must be added only once.
    mutating func add(_ event: AuditEvent, of run: [UInt8]) {
        guard event.time >= since else { return }
        hasSeenHolder = true
        guard event.kind == .grant, let (phrase, name) = GrantPhrase.read(event.text) else { return }
        switch phrase {
        case .received: receipts[GrantPhrase.name(of: run), default: 0] += 1
        case .handedOver: given[name, default: 0] += 1
        case .taken: takenGrants.insert(name)
        case .renewed: break
        }
    }

    /// One sentence for each sign that a holder's log is missing.
    func gaps(after grant: LastGrant.Identity) -> [String] {
        let missingRecipients = given.keys.filter { !knownRuns.contains($0) }.sorted()
        let withoutSender = receipts.filter { $0.value > given[$0.key, default: 0] }.keys.sorted()
        var gaps = missingRecipients.map {
            "The grant was handed over to another enclave (the run \($0.quoted)), whose audit log is missing."
        }
        gaps += withoutSender.map {
            "An enclave (the run \($0.quoted)) received the grant from another enclave whose audit log is missing."
        }
        if let gap = missingHolder(of: grant) { gaps.append(gap) }
        return gaps
    }

    private func missingHolder(of grant: LastGrant.Identity) -> String? {
        switch grant {
        case .none:
            return nil
        case .known(_, _, let end) where end <= since:
            return nil
        case .known(let identifier, let start, _) where start >= since:
            guard !takenGrants.contains(GrantPhrase.name(of: identifier)) else { return nil }
            return """
                No audit log shows which enclave accepted the last grant. Either none did, or its instance is no \
                longer listed in DNS.
                """
        case .known, .unknown:
            guard !hasSeenHolder else { return nil }
            return """
                No audit log shows which enclave held the grant. Either that enclave made no payments, or its instance \
                is no longer listed in DNS.
                """
        }
    }
}
