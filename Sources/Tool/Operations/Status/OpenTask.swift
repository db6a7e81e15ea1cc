// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// Something that a person must do before the installation is complete, or a payment can proceed.
package struct OpenTask: Equatable, Sendable {
    /// Who can do it.
    enum Owner: Equatable, Sendable {
        case administrator
        /// Each of them, or as many as are needed.
        case people([String])
        /// Any one of them.
        case member(among: [String])
    }

    let owner: Owner
    /// Completes "Waiting for Bob to …".
    package let action: String
    /// It works when pasted; nil if it depends on how the machines are operated.
    package let command: String?
    package var note: String?
    /// Whether the inbox lists it as a request or a proposal.
    package var isInInbox = false

    init(_ owner: Owner, _ action: String, _ command: String?, note: String? = nil) {
        self.owner = owner
        self.action = action
        self.command = command
        self.note = note
    }

    func isFor(_ user: Situation.User) -> Bool {
        switch owner {
        case .administrator: user.role == .operator
        case .people(let names), .member(let names): names.contains(user.name)
        }
    }

    /// Whom the others are waiting for.
    package var awaited: String {
        switch owner {
        case .administrator: "the administrator"
        case .people(let names): names.joined(separator: ", ")
        case .member: "a member"
        }
    }
}

/// The open tasks, as one person sees them.
package struct NextSteps: Equatable, Sendable {
    /// What this person can do now.
    package let own: [OpenTask]
    /// What they are waiting for.
    package let others: [OpenTask]

    /// Whether the enclave has later members than the quorum file.
    package let lacksNewShares: Bool
    /// Whether the enclave has no rules because the last ones have expired.
    package let awaitsRenewal: Bool
    /// One sentence for each chain on which the user's signer reaches no node.
    package let nodeOutages: [String]
    private let needsBackup: Bool
    /// Whether the page names a step beside the cause of an obstacle.
    private let hasFirstStep: Bool

    /// Decides without any I/O.
    package init(in situation: Situation) {
        lacksNewShares = situation.lacksNewShares
        awaitsRenewal = situation.enclave.lacksRules && situation.expiredRules != nil
        nodeOutages = situation.nodeOutages
        needsBackup = situation.reminders.needsBackup
        hasFirstStep = situation.obstacle?.firstStep != nil
        let tasks = situation.recordTasks + situation.openTasks
        own = tasks.filter { $0.isFor(situation.user) }
        others = tasks.filter { !$0.isFor(situation.user) }
    }

    /// Whether no one has anything to do.
    package var isEmpty: Bool { own.isEmpty && others.isEmpty }

    /// The labels and texts on a screen.
    package var rows: [(label: String, text: String)] {
        guard !isEmpty else {
            if hasFirstStep { return [] }
            return [("Next", needsBackup ? "Nothing to do, apart from your backup." : "Nothing to do.")]
        }
        return own.flatMap(\.rows) + others.map { ("Waiting", "for \($0.awaited) to \($0.action)") }
    }
}

extension OpenTask {
    /// The labels and texts for its owner.
    package var rows: [(label: String, text: String)] {
        let sentence = action.prefix(1).uppercased() + action.dropFirst() + (command == nil ? "." : ":")
        return [("Next", sentence)] + [command.map { "    \($0)" }, note].compactMap { $0.map { ("", $0) } }
    }
}
