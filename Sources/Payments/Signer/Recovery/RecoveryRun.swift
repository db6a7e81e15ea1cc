// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import QuotedText
import Session
package import TextFormats

/// The steps of a recovery, as calls of `POST payments/recover`. `renclave payments recover` and a signer that catches
/// up after a failover both take them, so both require the same evidence.
package struct RecoveryRun: Sendable {
    /// What the audit log has shown.
    package struct Outcome: Sendable {
        package let addresses: [String]
        package let signatureCount: Int64
        /// The IDs that the log and the journal give to different payments.
        package let conflicts: [String]
        /// Why the journal may still be incomplete.
        package let obstacles: [String]
        package let hasOtherPayers: Bool
        let hasReachedHead: Bool
        /// nil from a signer of an earlier release.
        fileprivate let term: JSONValue?
        fileprivate let bookmark: Bookmark?
    }

    /// Tells a person why nothing happens for a while.
    package static let expiryRemark =
        "Waiting for transactions from before the restore to expire. This takes several minutes, and requires "
        + "nodes that keep their transaction history."
    /// On an EVM chain, a survey that still finds news after so many is only following new blocks.
    private static let mostSurveys = 1000
    /// Most recoveries take fewer surveys than this, so these get no pause and no remark.
    private static let quickSurveys = 10
    /// Over twice as long as it takes on Tron until every earlier transaction has expired.
    private static let longestExpiry = Duration.seconds(900)

    private let call: @Sendable (JSONValue) async throws -> JSONValue
    private let remark: @Sendable (String) -> Void

    package init(
        call: @escaping @Sendable (JSONValue) async throws -> JSONValue, remark: @escaping @Sendable (String) -> Void
    ) {
        self.call = call
        self.remark = remark
    }

    /// Stops the signer, and imports what its journal may have lost. A gateway can have a lost request signed late, so
    /// the log is read only after the expiry.
    package func importEntries(of log: any PaymentLog, fromBookmark: Bool = true) async throws -> Outcome {
        let first = try await call(.object([]))
        remark("The signer won't make any payments until this recovery is complete.")
        let start = try await awaitExpiry(after: first)
        let accounts = start.list("accounts")
        let known = (fromBookmark ? start.member("bookmark") : nil).flatMap { Bookmark($0) } ?? Bookmark()
        var extract = known.unmatched
        let reading = try await log.read(after: known.position, of: accounts) { extract.append($0) }
        var outages = reading.outages
        outages += try await importRequests(of: extract)
        let provesAbsence = accounts.contains { $0.text("chain_id").flatMap { ChainName($0) }?.evmID == nil }
        var conflicts: Set<String> = []
        for page in extract.signaturePages(of: Recovery.pageSize) + [[]] {
            let answer = try await call(.fields(["signatures": .array(page)]))
            for case .string(let id) in answer.list("conflicts") { conflicts.insert(id) }
            try await awaitOutcomes(after: answer, provesAbsence: provesAbsence)
        }
        let count = known.signatureCount + Int64(extract.signatures.count - known.unmatched.signatures.count)
        return Outcome(
            addresses: accounts.compactMap { $0.text("address") }, signatureCount: count, conflicts: conflicts.sorted(),
            obstacles: outages + reading.gaps + conflicts.sorted().map(Self.sentence(ofConflict:)),
            hasOtherPayers: reading.hasOtherPayers, hasReachedHead: reading.position != nil, term: start.member("term"),
            bookmark: outages.isEmpty ? reading.position.map { Bookmark(position: $0, signatureCount: count) } : nil)
    }

    /// Moves the bookmark, and lets the signer pay again if the log was complete.
    ///
    /// - Returns: all obstacles.
    package func finish(_ outcome: Outcome) async throws -> [String] {
        let bookmark = outcome.term == nil ? nil : outcome.bookmark?.json
        let answer = try await call(
            .fields(["complete": .bool(outcome.obstacles.isEmpty), "term": outcome.term, "bookmark": bookmark]))
        let errors = outcome.obstacles.isEmpty ? answer.list("obstacles") : []
        return outcome.obstacles
            + errors.map { ($0.text("error") ?? "") + ($0.text("hint").map { " Hint: \($0)." } ?? "") }
    }

    private static func sentence(ofConflict id: String) -> String {
        """
        The audit log and the journal have different payments with the ID \(id.cut(toScalars: 128).quoted). Either or \
        both may have been paid. Check both on-chain, and don't repeat one that was mined or can still be mined.
        """
    }

    /// - Returns: the first response that doesn't wait for earlier transactions to expire.
    private func awaitExpiry(after first: JSONValue) async throws -> JSONValue {
        var answer = first
        if answer.member("awaits_expiry") == .bool(true) { remark(Self.expiryRemark) }
        let deadline = ContinuousClock.now + Self.longestExpiry
        while answer.member("awaits_expiry") == .bool(true) {
            guard .now < deadline else {
                throw CommandFailure.failed(
                    "The node's finalized block is behind or isn't advancing, so the recovery can't continue.",
                    hint: "Check the node with renclave doctor --node CHAIN=URL, and then run this command again.")
            }
            try await Task.sleep(for: .seconds(1))
            answer = try await call(.object([]))
        }
        return answer
    }

    /// On Solana and Tron, proving that a transaction was never mined takes any number of surveys.
    private func awaitOutcomes(after first: JSONValue, provesAbsence: Bool) async throws {
        var answer = first
        for count in 0..<(provesAbsence ? Int.max : Self.mostSurveys) {
            if answer.member("up_to_date") == .bool(true) { return }
            if count == Self.quickSurveys {
                remark("Waiting for the node, while the signer finds out which transactions were mined.")
            }
            let next = ContinuousClock.now + .milliseconds(250)
            answer = try await awaitExpiry(after: call(.object([])))
            if provesAbsence, count >= Self.quickSurveys { try await Task.sleep(until: next) }
        }
    }

    /// - Returns: why the journal may lack rejections.
    private func importRequests(of extract: LogExtract) async throws -> [String] {
        do {
            for page in extract.requestPages(of: Recovery.pageSize, at: .now) {
                _ = try await call(.fields(["requests": .array(page)]))
            }
            return []
        } catch let refusal as SignerRefusal where refusal.reason == Reason.unknownField.rawValue {
            return ["The signer is too old to import rejections, so it could pay a rejected ID. Upgrade the signer."]
        }
    }
}
