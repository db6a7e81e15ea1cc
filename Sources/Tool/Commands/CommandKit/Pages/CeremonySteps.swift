// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
package import GatewayAccess
import Members
import Primitives
package import Quorum
import Session
package import TextFormats

/// The progress of a ceremony: one line for each step, or, for a script, one object at the end.
package struct CeremonySteps: Sendable {
    package let session: CommandSession
    private let isJSON: Bool
    private var facts: [JSONMember] = []

    package var output: CommandOutput { session.output }

    package init(in session: CommandSession, json: Bool) {
        self.session = session
        isJSON = json
    }

    /// Reports a completed step.
    package mutating func tell(_ line: String, _ facts: KeyValuePairs<String, JSONValue> = [:]) throws(OutputError) {
        self.facts += facts.map { JSONMember(name: $0, value: $1) }
        if !isJSON { try output.lines([line]) }
    }

    /// Prints the object for a script.
    package func finish() throws(OutputError) {
        if isJSON { try output.json(JSONValue.object(facts).line) }
    }
}

extension CeremonySteps {
    /// Verifies that the key given by the gateway belongs to a waiting enclave with this manifest.
    ///
    /// - Parameter vouching: nil if no verification was requested; then nothing is done.
    package mutating func verify(
        _ ephemeralKey: QuorumPublicKey,
        under manifest: CheckedManifest,
        by vouching: EnclaveVouching?,
        with client: GatewayClient
    ) async throws {
        guard let vouching else { return }
        let vouched = try await vouching.setupKey(from: client, under: manifest)
        guard vouched.key == ephemeralKey else { throw CommandFailure.otherEphemeralKey(than: vouched.key) }
        try tell(
            "Attested: the ephemeral key, according to \(vouched.attestation.authority)",
            ["attested_by": .string("\(vouched.attestation.root)")])
    }
}
