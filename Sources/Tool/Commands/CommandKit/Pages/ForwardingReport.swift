// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
package import Members
import Quorum
package import Session
package import TextFormats

/// The progress of forwarding the key to one target: a line for each check, or, for a script, one object.
package struct ForwardingReport: ForwardingProgress {
    package let target: GatewayAddress
    private let output: CommandOutput
    private let isJSON: Bool
    private var checks: [String] = []
    package private(set) var outcome: Result<KeyForwarding.Outcome, CommandFailure>?

    package init(of target: GatewayAddress, output: CommandOutput, json: Bool) {
        self.target = target
        self.output = output
        isJSON = json
    }

    /// Whether the target holds the key.
    package var isDone: Bool { (try? outcome?.get()) != nil }

    /// Prints the target's address.
    package func begin() throws(OutputError) {
        if !isJSON { try output.lines(["Target \(target.text)"]) }
    }

    /// Reports a successful check.
    package mutating func tell(_ line: String) throws(OutputError) {
        checks.append(line)
        if !isJSON { try output.lines(["  \(line)"]) }
    }

    /// Warns of something that does not stop the forwarding.
    package func warn(_ text: String) { output.remark("Warning: \(target.text): \(text)") }

    /// Warns that only the gateway says that the target holds the key.
    package func remarkUnverified() {
        output.remark(
            "Not verified: the gateway at \(target.text) reports that its enclave has the key, but this hasn't "
                + "been checked. To verify it, add --root or --policy.")
    }

    /// Reports the outcome.
    package mutating func end(_ outcome: Result<KeyForwarding.Outcome, CommandFailure>) throws(OutputError) {
        self.outcome = outcome
        if case .failure(let failure) = outcome {
            if !isJSON { try output.lines(["  FAILED"]) }
            output.failure(failure, of: target.text)
        }
    }

    /// For a script.
    package var json: JSONValue {
        let failure: CommandFailure? = if case .failure(let failure) = outcome { failure } else { nil }
        return .fields([
            "url": .string(target.text),
            "done": .bool(isDone),
            "outcome": .string((try? outcome?.get())?.rawValue ?? "failed"),
            "checks": .array(checks.map { .string($0) }),
            "error": failure.map { .string($0.sentence) } ?? .null,
        ])
    }
}
