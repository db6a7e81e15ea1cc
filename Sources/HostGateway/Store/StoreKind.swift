// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging

/// Every kind of data that a gateway keeps, apart from audit logs, and what the ``Store`` does with it.
///
/// Each case names the type that implements its key, merge and quota without any I/O.
enum StoreKind: CaseIterable, Sendable {
    /// ``Inbox`` and ``KeptRejections``: by request ID. An entry only gains facts, until it expires.
    case inbox
    /// ``ProposalList``: by the document's hash. A proposal only gains facts, and closed ones make room.
    case proposals
    /// ``KeptFreezes``: by signed text. Only this instance's enclave removes one.
    case freezes
    /// ``UploadList``: by kind, name and sender. The newest wins.
    case uploads
    /// A second ``UploadList``, so that no peer can replace or push out what people uploaded here.
    case peerUploads
    /// ``RulesIndex``: by the hash of a version with its approvals. Nothing is ever removed.
    case earlierRules
    /// ``OfferLimit``: by content. The oldest make room.
    case grantOffers, passkeyOffers, rulesOffers
    /// ``KeptReports``: by sender and signer. The newest wins.
    case reports
    /// ``SentWarnings``: by subject, until a reminder is due.
    case warnings
    /// ``EndedTokens``: by the token's hash. No ended token is ever removed.
    case endedTokens

    /// How data gets from one gateway to another.
    enum Sharing: Equatable {
        case never
        /// A gateway asks its peers whenever a client reads.
        case onReading
        /// It also catches up with its peers at this interval, whether or not anyone reads.
        case continuously(every: Duration)
    }

    /// What it means if saved data may have been lost.
    enum Loss {
        case preventsStart((_ files: String) -> FileProblem)
        /// The gateway keeps what it can read, and logs this.
        case isReported(Logger.Level, String)
    }

    /// How a kind is saved next to `AUDIT_FILE`.
    struct Saving {
        let suffix: String
        /// What the file stores, for messages.
        let noun: String
        let loss: Loss
        /// How messages refer to its two copies, if not by their name.
        var copies: String?
    }

    var sharing: Sharing {
        switch self {
        // The inbox and proposals also push each change before their client gets a response.
        case .inbox: .continuously(every: .seconds(1))
        case .proposals: .onReading
        case .freezes: .continuously(every: .seconds(2))
        case .uploads, .peerUploads, .earlierRules: .continuously(every: .seconds(5))
        case .grantOffers, .passkeyOffers, .reports, .warnings: .onReading
        // They are for the members who unlock one instance.
        case .rulesOffers: .never
        // Each gateway has its own token file, and learns of a removal from the rules.
        case .endedTokens: .never
        }
    }

    /// nil if memory is enough, because people's tools offer the same again.
    var saving: Saving? {
        switch self {
        case .inbox:
            Saving(
                suffix: ".inbox", noun: "approval requests",
                loss: .isReported(
                    .error,
                    "the inbox next to AUDIT_FILE is damaged and there is no intact copy. Rejections and warnings "
                        + "about earlier signatures may be lost unless a peer has them: check renclave audit show "
                        + "before you approve anything"),
                copies: "inbox files next to AUDIT_FILE")
        case .freezes:
            Saving(
                suffix: ".freezes", noun: "freezes", loss: .preventsStart(FileProblem.damagedFreezes),
                copies: "freeze files next to AUDIT_FILE")
        case .proposals: .salvaging(".proposals", "proposals", remedy: "members may need to propose and approve again")
        case .uploads:
            .salvaging(
                ".uploads", "uploads",
                remedy: "keys and files that members and callers uploaded may be lost, so run renclave status to see "
                    + "who needs to upload again")
        case .peerUploads: .salvaging(".uploads.peers", "the peers' uploads", remedy: "fetching them again")
        case .warnings: .salvaging(".warnings", "sent warnings", remedy: "some may be sent again")
        case .endedTokens:
            .salvaging(
                ".revoked", "the tokens of removed callers",
                remedy: "revoking again every token that has the name of a removed caller")
        case .earlierRules:
            Saving(
                suffix: ".rules", noun: "earlier rules",
                loss: .isReported(
                    .notice, "skipping a damaged line in AUDIT_FILE.rules; a version that a peer has is fetched again"))
        case .grantOffers, .passkeyOffers, .rulesOffers, .reports: nil
        }
    }
}

// MARK: Damage

/// What was wrong with a kind's files when the gateway opened them.
enum FileFault: Equatable, Sendable {
    case cannotOpen(suffix: String)
    /// The other copy has everything.
    case oneCopyDamaged
    /// Data may be lost.
    case damaged(files: String)
}

extension StoreKind.Saving {
    fileprivate static func salvaging(_ suffix: String, _ noun: String, remedy: String) -> Self {
        let message = "the file AUDIT_FILE\(suffix) is damaged and has no intact copy; \(remedy)"
        return Self(suffix: suffix, noun: noun, loss: .isReported(.warning, message))
    }

    /// The log line for a fault.
    ///
    /// - Throws: if the gateway must not start with it.
    func report(of fault: FileFault) throws(FileProblem) -> (level: Logger.Level, message: String) {
        switch (fault, loss) {
        case (.cannotOpen(let suffix), _):
            return (
                .warning,
                "\(noun) may be lost when this gateway stops, because the file AUDIT_FILE\(suffix) cannot be opened; "
                    + "give the gateway's user write access to that file and its directory"
            )
        case (.oneCopyDamaged, _):
            let copies = copies ?? "copies of the file AUDIT_FILE\(suffix)"
            return (.warning, "one of the two \(copies) is damaged; restoring it from the other")
        case (.damaged, .isReported(let level, let message)): return (level, message)
        case (.damaged(let files), .preventsStart(let problem)): throw problem(files)
        }
    }
}

extension FileProblem {
    static func damagedFreezes(in files: String) -> FileProblem {
        FileProblem(
            LockSettings.audit,
            "has a freeze record that is damaged or can't be opened: \(files). Restore it, or copy it from a "
                + "peer. Otherwise, ask the members whether signing is frozen, move the record elsewhere, and if "
                + "signing is frozen, have them run renclave freeze again")
    }
}
