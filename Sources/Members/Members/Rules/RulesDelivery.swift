// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAccess
package import Quorum
package import Rules
package import Session

/// What a fleet has signed after rules were sent to it.
package struct RulesDelivery: Sendable {
    private let version: UInt64
    /// What still stops signing; nil if nothing does.
    private var freeze: String?
    private var hasEndedFreeze = false

    /// Requires a signed status that shows the rules, and then delivers the resumptions that members have signed.
    package init(
        of rules: SigningRules, resumptions: [SignedText], at address: GatewayAddress, under manifest: CheckedManifest,
        in session: any ToolSession
    ) async throws {
        version = rules.version
        let proof = await FleetProof(at: address, under: manifest, in: session)
        try proof.require(.rules(rules.mark), "Version \(version) of the rules", reporter: session.reporter)
        let runs = proof.runs.map(\.status)
        guard runs.freezes.isFrozen else {
            hasEndedFreeze = !resumptions.isEmpty
            return
        }
        let exchange = FreezeExchange(at: address, under: manifest, in: session)
        let result = try await exchange.resume(with: resumptions, at: runs)
        if case .resumed = result {
            hasEndedFreeze = true
        } else {
            freeze = "Warning: The freeze \(runs.freezes.words) is still active. \(exchange.words(result))"
        }
    }

    /// The result, as a sentence.
    package var words: String { "Version \(version) of the rules is \(freeze == nil ? "active" : "loaded")." }

    /// The result for someone who has approved a proposal, and has not dealt with its number.
    package var briefWords: String { "The new rules are \(freeze == nil ? "active" : "loaded")." }

    /// Says what has become of a freeze.
    package func remarkOnFreeze(to reporter: any Reporter) {
        if let freeze { reporter.remark(freeze) }
        if hasEndedFreeze { reporter.remark("The freeze has ended.") }
    }
}
