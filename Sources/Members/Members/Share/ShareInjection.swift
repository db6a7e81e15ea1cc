// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAPI
package import GatewayAccess
import Protocol
package import Quorum
import QuotedText
package import Session
import TextFormats

/// The result of sending shares to an enclave.
package struct ShareInjection: Sendable {
    /// The verdict on one share.
    package struct Verdict: Equatable, Sendable {
        package let alias: String
        /// Why it was refused; nil if it was accepted.
        package let reason: String?

        /// The line for the terminal.
        package var line: String { alias.quoted + (reason.map { "  not accepted: \($0.quoted)" } ?? "  accepted") }
    }

    package let verdicts: [Verdict]
    package let state: String
    /// How many shares the enclave holds.
    package let received: UInt32
    package let threshold: UInt32
    /// The rebuilt key; nil until there are enough shares.
    package let quorumKey: QuorumPublicKey?
    package let hint: String?

    /// Whether the enclave already had the key, so that no share was needed.
    package var isLate: Bool { verdicts.isEmpty && quorumKey != nil }

    /// Reads an answer with status 200.
    ///
    /// - Parameter key: the quorum key of the member's own manifest.
    package init(
        _ answer: GatewayAnswer, from address: GatewayAddress, expecting key: QuorumPublicKey?
    ) throws(CommandFailure) {
        self = try answer.read(InjectShares.call, from: address, ShareInjection.init)
        if let key, let quorumKey, quorumKey != key {
            throw .failed(
                """
                The enclave now has a different quorum key than the manifest: \
                \(Hex.encode(quorumKey.fingerprint)). Check that --url points to the right gateway.
                """)
        }
    }

    /// Reads the fields of that answer.
    package init(_ body: JSONBody) throws(RequestError) {
        let keys = InjectShares.answer
        quorumKey = try body[keys.quorumKey].flatMap { try? QuorumPublicKey($0) }
        guard try body[keys.isWhole] == (quorumKey != nil) else {
            throw .outOfRange(keys.isWhole.name, expected: "true when a key is present")
        }
        verdicts = try Self.verdicts(in: body[keys.shares])
        state = try body[keys.state.reading(Text())]
        received = try body[keys.received]
        threshold = try body[keys.threshold]
        hint = try body[keys.hint]
    }

    /// The verdicts in an answer with any status; empty if it has none.
    package static func verdicts(in answer: GatewayAnswer) -> [Verdict] {
        do throws(RequestError) {
            let body = try JSONBody(refusal: answer.body)
            return try verdicts(in: body[ErrorAnswer.keys.shares] ?? [])
        } catch {
            return []
        }
    }

    private static func verdicts(in shares: [JSONBody]) throws(RequestError) -> [Verdict] {
        let keys = InjectShares.Judgement.keys
        var verdicts: [Verdict] = []
        for share in shares {
            let reason = try share[keys.reason.reading(Text().optional)]
            verdicts.append(
                Verdict(
                    alias: try share[keys.memberAlias],
                    reason: try share[keys.isAccepted] ? nil : reason ?? "no reason given"))
        }
        return verdicts
    }
}
