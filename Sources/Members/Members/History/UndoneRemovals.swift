// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
package import Rules
package import Session

/// What new rules bring back after members removed it, for an approval screen.
package struct UndoneRemovals: Sendable {
    /// One for each entry, without a full stop.
    package private(set) var sentences: [String] = []
    private var isComplete = true

    /// - Parameter bases: the rules that the new ones may replace.
    package init(
        by rules: SigningRules, since bases: [SigningRules], at address: GatewayAddress?, in session: any ToolSession
    ) async throws {
        // A change that only removes, such as after a theft, never waits for the history.
        guard bases.contains(where: { !rules.entries(beyond: $0).isEmpty }) else { return }
        let history = try await RulesHistory(quorumKey: rules.quorumKey, at: address, in: session)
        let phrases = Set(bases.flatMap { history.restored(by: rules, since: $0) })
        sentences = phrases.sorted().map { "UNDOES A REMOVAL: These rules bring back \($0)" }
        isComplete = history.isComplete
    }

    /// For the end of the screen, where a long change can't hide them.
    package var lines: [String] {
        var lines = sentences.map { "\($0)." }
        if !lines.isEmpty { lines.append("Warning: Ask the other members why that was removed, before you approve.") }
        if !isComplete {
            lines.append(
                "Note: Can't read earlier rules from the gateway. If this change undoes a removal that you never saw, "
                    + "it isn't marked.")
        }
        return lines
    }
}
