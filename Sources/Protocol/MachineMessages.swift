// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A request about what a server stores. It needs no quorum key. The response is the machine's signed status, except
/// for ``Task/storedManifest``.
package struct MachineRequest: Codable, Equatable, Sendable {
    /// What is asked.
    package enum Task: String, Codable, CaseIterable, Sendable {
        case status
        /// Store an approved manifest.
        case manifest
        /// Return the newest stored manifest, for a peer.
        case storedManifest
        /// Store a freeze.
        case freeze
        /// Sign by the stored rules, because the gateway has shown every freeze that it can learn of.
        case resume
    }

    package let task: Task
    /// The body of the call; for ``Task/status`` and ``Task/resume``, an object with at most a nonce.
    package let json: [UInt8]

    package init(_ task: Task, json: [UInt8]) {
        self.task = task
        self.json = json
    }
}
