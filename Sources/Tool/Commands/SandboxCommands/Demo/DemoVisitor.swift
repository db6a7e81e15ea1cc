// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import GatewayAccess
import Glibc
import Members

/// The person at the terminal, who can approve in the console.
struct DemoVisitor {
    let sandbox: Sandbox
    let screen: DemoScreen

    /// Waits until the visitor has created a passkey in the console.
    ///
    /// - Returns: nil if they go on without one.
    func createPasskey() async throws -> NamedPasskey? {
        discardTypedLines()
        try screen.request(
            "Open \(sandbox.consoleURL)",
            "Choose \"Set one up\", enter your name, and choose \"Create passkey\".",
            "No passkey, or no browser on this machine? Press Enter to continue without one.")
        return try await waitUnlessSkipped { try await sandbox.gateway.passkeys().first }
    }

    /// Waits until the visitor has approved or rejected a request in the console.
    ///
    /// - Returns: nil if they leave it to the terminal.
    func decide(_ request: String, hasPasskey: Bool) async throws -> InboxEntry? {
        discardTypedLines()
        if hasPasskey {
            try screen.request(
                "Open the console's inbox, read the payment, and choose \"Approve\".",
                "Or press Enter to approve from the terminal, as a member.")
        } else {
            try screen.request("The payment is in the console's inbox. Press Enter to approve it here, as a member.")
        }
        return try await waitUnlessSkipped {
            let entry = try await sandbox.gateway.inbox().entry(beginningWith: request)
            return entry.state == .waiting ? nil : entry
        }
    }

    /// - Returns: nil after Enter, or at the end of the input.
    private func waitUnlessSkipped<Value>(for value: () async throws -> Value?) async throws -> Value? {
        while true {
            try await sandbox.workspace.pause(.milliseconds(200))
            if let value = try await value() { return value }
            var terminal = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
            // The pointer to the structure is valid during the call.
            guard unsafe poll(&terminal, 1, 0) > 0 else { continue }
            discardTypedLines()
            return nil
        }
    }

    /// So that they answer no later question, and do not reach the visitor's shell.
    private func discardTypedLines() {
        tcflush(STDIN_FILENO, TCIFLUSH)
    }
}
