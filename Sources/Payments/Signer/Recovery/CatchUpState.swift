// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PaymentEngine
import SignerAPI

/// How far one chain has caught up with the audit log after a failover. `Models/failover.pml` is a model of it.
struct CatchUpState: Equatable, Sendable {
    enum Stage: Equatable, Sendable {
        case running
        /// Everything is imported, but another signer may still be sending from the old primary.
        case awaitsPerson
        /// The log or a node is unavailable. No confirmation overrides that.
        case interrupted(String)
        /// With the reasons why the journal may be incomplete.
        case blocked([String])
    }

    /// An operator's statement that the old primary is off, and that these obstacles hide no paid ID.
    struct Consent: Equatable, Sendable {
        let acknowledged: [String]
        let lacking: LackingTransactions?
    }

    enum Decision: Equatable {
        case resume(Confirmation)
        case wait(Stage)
    }

    var stage = Stage.running
    /// It counts only for a reading of the log that begins after it.
    var consent: Consent?

    /// - Parameter consent: as it was before the log was read.
    static func decision(obstacles: [String], consent: Consent?, isFenced: Bool, lostNothing: Bool) -> Decision {
        guard obstacles.isEmpty else {
            guard let consent, obstacles.allSatisfy(consent.acknowledged.contains) else {
                return .wait(.blocked(obstacles))
            }
            return .resume(.byOperator(lacking: consent.lacking))
        }
        guard isFenced || consent != nil else { return .wait(.awaitsPerson) }
        return .resume(.byAuditLog(lostNothing: lostNothing))
    }

    var obstacles: [String] { if case .blocked(let obstacles) = stage { obstacles } else { [] } }

    /// It doesn't acknowledge obstacles that appear later.
    mutating func confirm(lacking: LackingTransactions?) {
        guard consent == nil else { return }
        consent = Consent(acknowledged: obstacles, lacking: lacking)
        stage = .running
    }

    /// What a new payment is refused with.
    var refusal: SignerError {
        let cause = "The database was restored or has failed over"
        return switch stage {
        case .running:
            SignerError(
                .journalUnavailable, "\(cause), and the signer is catching up with the audit log.",
                hint: "try again with the same ID; on Solana and Tron, this takes a few minutes")
        case .interrupted(let sentence):
            SignerError(
                .journalUnavailable, "\(cause), and the signer can't catch up with the audit log yet. \(sentence)",
                hint: "the signer keeps trying; if the cause is permanent, run renclave payments recover")
        case .awaitsPerson:
            SignerError(
                .needsConfirmation,
                "\(cause). The signer has caught up, but another signer may still be paying from the old primary.",
                hint: "stop the old primary for good, and run renclave payments confirm",
                field: SignerRefusal.failoverField)
        case .blocked(let obstacles):
            SignerError(
                .needsConfirmation,
                "\(cause), and the journal may be missing payments. \(obstacles.joined(separator: " "))",
                hint: "the signer keeps trying; if no paid ID is missing and the old primary is off, run renclave "
                    + "payments confirm", field: SignerRefusal.failoverField)
        }
    }
}
