// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import TextFormats

/// What a signer knows about its ability to pay. Both its gauges and the problems in its reports follow from this.
struct SignerHealth: Sendable {
    /// The signer's part in its journal.
    enum Role: Sendable {
        case sender, standby, withoutJournal
        /// It has the lock, but hasn't compared the journal with the audit log yet.
        case comparing
    }

    /// The facts of one chain.
    struct Chain: Sendable {
        let name: String
        var node: Trouble?
        /// Of the address that pays if a payment names none.
        var firstAddress: Set<Trouble> = []
        var anyAddress: Set<Trouble> = []
        var oldestWait = Duration.zero
    }

    // `alerts.yml` has the same limits.
    private static let longestWait = Duration.seconds(300)
    private static let leastFreeBytes: Int64 = 256 << 20
    private static let shortestCertificateLife = Duration.seconds(14 * 86400)

    var role = Role.sender
    /// Whether the audit log protects beside the journal.
    var canCatchUp = true
    /// Whether it fails to add to its copy of the audit log.
    var isCopyBehind = false
    /// How long ago it imported a payment that another journal had just made.
    var lastForeignPayment: Duration?
    var gateway: Trouble?
    var chains: [Chain] = []
    var oldestEvent = Duration.zero
    /// nil unless the journal is a file.
    var freeBytes: Int64?
    /// nil without TLS.
    var certificateLife: Duration?
    /// nil unless it watches deposits.
    var deposits: DepositHealth?

    var reachesGateway: Bool { gateway != .gatewayUnreachable && gateway != .tokenRefused }

    var sharesAddresses: Bool { lastForeignPayment.map { $0 < .seconds(3600) } ?? false }

    func canPay(on chain: Chain) -> Bool {
        role == .sender && gateway == nil && chain.node == nil && chain.firstAddress.isEmpty
    }

    var problems: Set<HealthProblem> {
        var general = [gateway].compactMap(\.self)
        if role == .withoutJournal { general.append(.journalUnusable) }
        if role == .comparing { general.append(.journalUncompared) }
        if role == .sender, !canCatchUp { general.append(.cannotCatchUp) }
        // The gateway's troubles, and a log that can't be read, stop the copy too, and have their own sentences.
        if isCopyBehind, gateway == nil, canCatchUp { general.append(.copyBehind) }
        if sharesAddresses { general.append(.secondJournal) }
        if oldestEvent > Self.longestWait { general.append(.eventsLate) }
        if let freeBytes, freeBytes < Self.leastFreeBytes { general.append(.diskLow) }
        if let certificateLife, certificateLife < Self.shortestCertificateLife { general.append(.certificateExpires) }
        var problems = Set(general.map { HealthProblem(kind: $0, chain: "") })
        for chain in chains {
            var own = chain.anyAddress.union(chain.firstAddress)
            if let node = chain.node { own.insert(node) }
            if chain.oldestWait > Self.longestWait { own.insert(.paymentsLate) }
            problems.formUnion(own.map { HealthProblem(kind: $0, chain: chain.name) })
        }
        return problems.union(deposits?.problems ?? [])
    }
}

/// What stops payments or deposits, or soon will. Reports carry the raw values.
enum Trouble: String, Sendable {
    case gatewayUnreachable = "gateway_unreachable"
    case tokenRefused = "token_refused"
    case enclaveUnavailable = "enclave_unavailable"
    case rulesUnusable = "rules_unusable"
    case frozen
    case journalUnusable = "journal_unusable"
    case journalUncompared = "journal_uncompared"
    case cannotCatchUp = "cannot_catch_up"
    case copyBehind = "copy_behind"
    case secondJournal = "second_journal"
    case needsConfirmation = "needs_confirmation"
    case nodeUnavailable = "node_unavailable"
    case nodeStalled = "node_stalled"
    case lacksFees = "lacks_fees"
    case paymentStuck = "payment_stuck"
    case paymentsLate = "payments_late"
    case eventsLate = "events_late"
    case diskLow = "disk_low"
    case certificateExpires = "certificate_expires"
    case highestUnknown = "highest_unknown"
    case finalBlockChanged = "final_block_changed"
    case depositsBehind = "deposits_behind"
    case depositsUnverified = "deposits_unverified"
    case depositsUnexplained = "deposits_unexplained"
    case depositsUncredited = "deposits_uncredited"
    case depositsUnswept = "deposits_unswept"
    case depositAboveBudget = "deposit_above_budget"
}

/// A trouble, and where it is.
struct HealthProblem: Hashable, Sendable {
    let kind: Trouble
    /// Empty if it concerns the whole signer.
    let chain: String

    /// It names no node, because a report's readers shouldn't learn those.
    var text: String {
        switch kind {
        case .gatewayUnreachable: "The signer can't reach its gateway. Check the gateway and the network."
        case .tokenRefused: "The gateway refuses the signer's token. Update the token file, and send SIGHUP."
        case .enclaveUnavailable: "The signer's enclave is locked or isn't responding. Run renclave status."
        case .rulesUnusable: "The rules are missing or expired, or the signer can't verify them. Run renclave status."
        case .frozen: "Signing is frozen, so payments are waiting. Run renclave status."
        case .journalUnusable: "The signer can't use its journal, so payments have stopped. Its log has the cause."
        case .journalUncompared:
            "Payments have stopped until the signer has compared its journal with the audit log. Check its log."
        case .cannotCatchUp:
            "The signer can't use the audit log, so only its journal keeps IDs from paying twice. Check its log."
        case .copyBehind: "The signer has stopped copying the audit log. Its log has the cause, such as a full disk."
        case .secondJournal: "Another journal pays from this signer's addresses. Send all payments through one signer."
        case .needsConfirmation:
            "Payments on \(chain) have stopped, because the journal may be incomplete. Check the signer's log."
        case .nodeUnavailable: "No node for \(chain) is serving the signer. Check the provider and its quota."
        case .nodeStalled: "The node for \(chain) shows no new blocks. Check the provider, or add another --node."
        case .lacksFees: "A wallet on \(chain) can't pay its fees. Run renclave balance."
        case .paymentStuck: "A payment on \(chain) is stuck. Run renclave payments --only stuck."
        case .paymentsLate:
            "A payment on \(chain) is late, and isn't waiting for approvals. Run renclave payments --only waiting."
        case .eventsLate: "The signer's webhook isn't acknowledging events. The signer's log has the cause."
        case .diskLow: "The journal's disk has less than 256 MiB left. Free up space before payments stop."
        case .certificateExpires:
            "The signer's TLS certificate has less than 14 days left. Renew it."
        case .highestUnknown:
            "The backend isn't sending its highest customer number, or sends too low a one. Run renclave deposits."
        case .finalBlockChanged: "A final block on \(chain) has changed, so deposits have stopped. Check the node."
        case .depositsBehind: "The signer isn't reading new deposits on \(chain). Run renclave deposits."
        case .depositsUnverified:
            "A deposit or an address on \(chain) failed verification. Someone may have changed the journal."
        case .depositsUnexplained: "A deposit address on \(chain) has an unexplained balance. Run renclave deposits."
        case .depositsUncredited: "The backend hasn't credited a deposit on \(chain). Check that it's running."
        case .depositsUnswept: "A sweep on \(chain) has been waiting for six hours. Run renclave deposits."
        case .depositAboveBudget: "A deposit on \(chain) exceeds the budget for sweeps. Run renclave deposits."
        }
    }
}

/// Leaves out the problems that pass within minutes.
struct LastingProblems: Sendable {
    private static let patience = Duration.seconds(300)

    private var starts: [HealthProblem: Moment] = [:]

    mutating func record(_ problems: Set<HealthProblem>, at now: Moment) {
        starts = Dictionary(uniqueKeysWithValues: problems.map { ($0, starts[$0] ?? now) })
    }

    /// Those of the whole signer come first.
    func all(at now: Moment) -> [HealthProblem] {
        starts.filter { now.hasReached($0.value.adding(Self.patience)) }.keys
            .sorted { ($0.chain, $0.kind.rawValue) < ($1.chain, $1.kind.rawValue) }
    }
}
