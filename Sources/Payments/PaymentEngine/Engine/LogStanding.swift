// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import LogGaps
import NodeCache
package import SignerAPI
package import TextFormats

// Why an ID is mined at most once, whatever happens to its journal. `Models/journals.pml` is a model of this argument.
//
// 1. No signature leaves a gateway before its entry is in the audit log.
// 2. A gateway admits one request for an address at a time, and only with a position that covers the address's last
//    signature with an ID (`LogFloors`).
// 3. An engine gets a position in two ways: with its own admitted request, or from a refusal. It uses the second kind
//    only after a reading that began after that refusal, and whose entries it has imported as attempts.
//
// So whenever an engine gets a signature, its journal has every earlier attempt of the address, and `AtMostOnce.swift`
// applies as if the journal had never been lost.

/// The end of a reading of the audit log, for one address. Its entries have been imported.
package struct LogReport: Equatable, Sendable {
    /// The parts that the signer can't read.
    package var outages: [LogOutage] = []
    /// The parts that are lost.
    package var gaps: [LogGap] = []
    /// The archived parts that the journal has never read, and in which the address may have paid.
    package var archives: [ArchivedPeriod] = []
    /// Says that another of the signer's addresses has used a nonce that no log explains. It's set only for an address
    /// that has no nonces, and whose journal is new or went back.
    package var unexplainedNonce: String?
    /// Why the reading has failed, although the next one may not.
    package var failure: String?
    /// Whether no log was ever kept, so that there is nothing to ask about a new journal.
    package var hasNoLog = false
    /// Whether a person has vouched for what is missing, or the tool has read it.
    package var isAccepted = false
    /// Whether only a person's word lets the address continue.
    package var isVouchedFor = false
    /// Whether the journal has no payment of the address, and has never read the log for it.
    package var isNew = false
    /// Whether it is a backup, has another timeline, or lacked an ID at its start.
    package var hasGoneBack = false

    /// The report of a complete reading.
    package init() {}

    /// All parts that the reading didn't get.
    package var missing: [any MissingPart] { (outages as [any MissingPart]) + gaps + archives }

    /// What a confirmation must name.
    package var missingIDs: [GapID] { missing.map(\.id) }

    /// Why nothing may be signed. A journal without a sign of a loss protects on its own, so nothing stops it.
    ///
    /// - Parameter isRestored: whether an earlier sign for the address is still unsettled.
    package func obstacle(isRestored: Bool) -> SignerError? {
        guard !isAccepted else { return nil }
        let hasLoss = isRestored || hasGoneBack
        let doubt =
            hasLoss
            ? "The journal may have lost payments"
            : isNew ? "The journal is new" : "Another journal may have paid from this address"
        let needsLog = hasLoss || isNew && !hasNoLog || !archives.isEmpty
        if needsLog, let error = obstacleOfMissingLog(doubt) { return error }
        guard let unexplainedNonce else { return nil }
        return SignerError(
            .needsConfirmation, "\(doubt), and the audit log may be incomplete. \(unexplainedNonce)",
            hint: "if none of the IDs that you will send has been paid on any chain, run renclave payments confirm"
        ).marked(as: .restoredJournal)
    }

    private func obstacleOfMissingLog(_ doubt: String) -> SignerError? {
        if let failure {
            return SignerError(
                .journalUnavailable, "\(doubt), and the signer can't read the audit log yet. \(failure)",
                hint: "try again with the same ID; the signer keeps trying"
            ).marked(as: .restoredJournal)
        }
        guard !missing.isEmpty else { return nil }
        let parts = missing.map(\.sentence).joined(separator: " ")
        // A client accepts them by sending this error back, of which only the IDs count.
        let ids = missingIDs.map(\.description).joined(separator: ", ")
        return SignerError(
            .needsConfirmation, "\(doubt), and a part of the audit log is missing. \(parts) Gap IDs: \(ids).",
            hint: "make that part readable, or pass archived files to renclave payments recover --archive; if it is "
                + "lost, run renclave payments confirm", field: SignerRefusal.missingLogField
        ).marked(as: .restoredJournal)
    }
}

/// Which reading an engine needs.
package enum LogDemand: Sendable {
    /// Any since the signer's start or takeover.
    case known
    /// One that begins from now on.
    case fresh
}

/// Whether an address may sign, as far as the audit log is concerned. A start, a takeover, a failover, a refusal,
/// `payments recover` and `payments confirm` all end in ``take(_:)``.
package struct LogStanding: Sendable {
    /// For so long, a log must be unreadable at a gateway that responds, until the journal is trusted on its own.
    private static let patience = Duration.seconds(30)
    /// One for each gateway that has refused a request recently. A header has no room for more.
    static let mostPositions = 16
    /// For one signature. Each gateway of a fleet can refuse once, and another journal can come first several times.
    package static let mostReadings = 2 * mostPositions

    /// Whether the journal may have gone back, and no reading has settled that. The journal stores it.
    private(set) var isRestored: Bool
    /// nil while it may sign.
    private(set) var obstacle: SignerError? = .logNotRead
    /// Whether the last reading has missed nothing.
    private(set) var hasWholeLog = false
    /// Why the last reading may have missed signatures that a later one will find.
    private(set) var blindSpot: String?
    /// The newest is last.
    package private(set) var positions: [String] = []
    private(set) var isReading = false
    private var demand: LogDemand? = .known
    /// From a refusal, until the reading that follows it has ended.
    private var offered: String?
    private var failingSince: Moment?

    package init(isRestored: Bool) { self.isRestored = isRestored }

    var wantsReading: Bool { demand != nil }

    /// A client's call looks again at what has stopped the address.
    mutating func retry() {
        if obstacle != nil, !isReading { demand = demand ?? .known }
    }

    /// - Parameter position: from the gateway's refusal.
    package mutating func requireFreshReading(offering position: String? = nil) {
        demand = .fresh
        offered = position
    }

    /// - Returns: nil if no reading begins now.
    package mutating func beginReading() -> LogDemand? {
        guard !isReading, let demand = demand.take() else { return nil }
        isReading = true
        return demand
    }

    /// - Returns: false if the gateway's refusal stands, because the log couldn't be read.
    package mutating func endReading(failed hasFailed: Bool, at now: Moment) -> Bool {
        isReading = false
        // A reading that began before the refusal doesn't count for it.
        guard demand == nil, let position = offered.take() else { return true }
        failingSince = hasFailed ? failingSince ?? now : nil
        guard failingSince.map({ now.hasReached($0.adding(Self.patience)) }) ?? true else { return false }
        advance(to: position)
        return true
    }

    /// - Returns: whether the address resumes after its journal went back.
    mutating func take(_ report: LogReport) -> Bool {
        let wasRestored = isRestored || report.hasGoneBack
        obstacle = report.obstacle(isRestored: isRestored)
        hasWholeLog = report.failure == nil && report.missing.isEmpty
        blindSpot = report.failure ?? report.outages.first { $0.hidesEntries }?.sentence
        isRestored = wasRestored && obstacle != nil
        return wasRestored && obstacle == nil
    }

    /// Takes the position that has come with a signature or a dry run.
    package mutating func advance(to position: String) {
        // A position is `GATEWAY-NUMBER`.
        let gateway = position.prefix { $0 != "-" } + "-"
        positions.removeAll { $0.hasPrefix(gateway) }
        positions = positions.suffix(Self.mostPositions - 1) + [position]
    }
}

extension LogOutage {
    /// False where no log is kept, so that there is nothing to wait for.
    fileprivate var hidesEntries: Bool {
        switch self {
        case .noLog, .instanceWithoutLog: false
        case .silentPeer, .headRefused, .logsRefused, .logsEndEarly, .filesEndEarly, .filesOfFleet: true
        }
    }
}

extension SignerError {
    fileprivate static let logNotRead = SignerError(
        .journalUnavailable, "The signer hasn't compared its journal with the audit log yet.",
        hint: "try again with the same ID"
    ).marked(as: .restoredJournal)
}
