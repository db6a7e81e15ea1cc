// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A request about the run itself. The enclave reads its JSON, and writes the answer.
package struct RunRequest: Codable, Equatable, Sendable {
    /// What is asked.
    package enum Task: String, Codable, CaseIterable, Sendable {
        /// The signed status.
        case status
        /// Take or renew a grant that members have approved.
        case grant
        /// Expect a handover.
        case challenge
        /// Drop the grant, and answer a challenge with it. No route leads here: only a gateway that stops asks.
        case give
        /// Take a handover.
        case take
        case freeze
        /// Verify an approval or a rejection for the inbox. It changes nothing.
        case verify
        /// The rules and their approvers, for people.
        case describe
        /// Freeze, by the signature of an approver whom the rules entitle.
        case freezeByApprover
        /// End freezes, by the resumptions of members.
        case unfreeze
        /// Tell whose passkey has signed in. It changes nothing.
        case identify
        /// Tell which caller has signed a withdrawal from the inbox. It changes nothing.
        case withdraw
    }

    package let task: Task
    package let json: [UInt8]
    package var context: CallContext?

    package init(_ task: Task, json: [UInt8]) {
        self.task = task
        self.json = json
    }
}

/// A budget that has too little left.
package struct ShortBudget: Codable, Equatable, Sendable {
    package let name: String
    /// With its symbol.
    package let left: String
    /// Milliseconds until enough is back; nil if the whole limit is too little.
    package let wait: Int64?

    package init(name: String, left: String, wait: Int64?) {
        self.name = name
        self.left = left
        self.wait = wait
    }
}
