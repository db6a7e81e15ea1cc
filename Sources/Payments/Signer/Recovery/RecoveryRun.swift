// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import LogGaps
import PaymentJournal
import QuotedText
import Session
package import SignerAPI
import TextFormats
package import Timing

/// The steps of `renclave payments recover`, as calls of `POST payments/recover`.
package struct RecoveryRun: Sendable {
    /// What the audit log has shown.
    package struct Outcome: Sendable {
        package let addresses: [String]
        package let signatureCount: Int64
        /// The IDs that the log and the journal give to different payments.
        package let conflicts: [String]
        /// Why the journal may still be incomplete.
        package let obstacles: [String]
        /// The times of the first and the last entry that the journal has been compared with; 0 if unknown.
        package let period: ClosedRange<Int64>?
        fileprivate let term: String
    }

    /// On an EVM chain, a survey that still finds news after so many is only following new blocks.
    private static let mostSurveys = 1000
    /// Most recoveries take fewer surveys than this, so these get no pause and no remark.
    private static let quickSurveys = 10

    private let call: @Sendable (RecoveryStep) async throws -> RecoveryProgress
    private let clock: any SignerClock
    private let remark: @Sendable (String) -> Void

    package init(
        call: @escaping @Sendable (RecoveryStep) async throws -> RecoveryProgress, clock: any SignerClock,
        remark: @escaping @Sendable (String) -> Void
    ) {
        self.call = call
        self.clock = clock
        self.remark = remark
    }

    /// Imports what the journal lacks, and waits for its outcomes.
    package func importEntries(of log: PaymentLog, fromBookmark: Bool = true) async throws -> Outcome {
        let (start, log) = (try await call(RecoveryStep()), log.waitingAtRateLimit(on: clock))
        let accounts = try start.accounts.map(AccountName.init)
        var known = Bookmark(start.bookmark).flatMap { fromBookmark && $0.gaps.isEmpty ? $0 : nil } ?? Bookmark()
        var extract = known.unmatched
        let reading = try await log.read(after: known.position, of: accounts, caller: start.caller) {
            extract.append($0)
        }
        try await send(extract.corrections)
        let outages = [reading.failure].compactMap(\.self) + reading.outages.map(\.sentence)
        let archived = reading.usedInArchive.isEmpty ? nil : reading.archived
        let gaps = reading.gaps.map(\.sentence) + [archived?.sentence].compactMap(\.self)
        let provesAbsence = accounts.contains { $0.chain.evmID == nil }
        var conflicts: Set<String> = []
        for page in extract.signaturePages(of: RecoveryStep.pageSize) + [[]] {
            let answer = try await call(RecoveryStep { $0.signatures = page })
            conflicts.formUnion(answer.conflicts)
            try await awaitOutcomes(after: answer, provesAbsence: provesAbsence)
        }
        try await send(extract.otherDecisions)
        let count = known.signatureCount + Int64(extract.signatures.count - known.unmatched.signatures.count)
        known.advance(over: reading)
        return Outcome(
            addresses: start.accounts.map(\.address), signatureCount: count, conflicts: conflicts.sorted(),
            obstacles: outages + gaps + conflicts.sorted().map(Self.sentence(ofConflict:)),
            period: known.period, term: start.term)
    }

    private func send(_ requests: [RecoveredRequest]) async throws {
        for page in requests.pages(of: RecoveryStep.pageSize) {
            _ = try await call(RecoveryStep { $0.requests = page })
        }
    }

    /// Tells the signer whether the logs were complete.
    ///
    /// - Returns: all obstacles.
    package func finish(_ outcome: Outcome) async throws -> [String] {
        let step = RecoveryStep {
            $0.isComplete = outcome.obstacles.isEmpty
            $0.term = outcome.term
        }
        let answer = try await call(step)
        guard outcome.obstacles.isEmpty else { return outcome.obstacles }
        return answer.obstacles.map { $0.sentence + ($0.fields.hint.map { " Hint: \($0)." } ?? "") }
    }

    private static func sentence(ofConflict id: String) -> String {
        """
        The audit log and the journal have different payments with the ID \(id.cut(toScalars: 128).quoted). Either or \
        both may have been paid. Check both on-chain, and don't repeat one that was mined or can still be mined.
        """
    }

    /// On Solana and Tron, proving that a transaction was never mined takes any number of surveys.
    private func awaitOutcomes(after first: RecoveryProgress, provesAbsence: Bool) async throws {
        var answer = first
        for count in 0..<(provesAbsence ? Int.max : Self.mostSurveys) {
            if answer.isUpToDate { return }
            if count == Self.quickSurveys {
                remark("Waiting for the node, while the signer finds out which transactions were mined.")
            }
            let next = clock.instant + .milliseconds(250)
            answer = try await call(RecoveryStep())
            if provesAbsence, count >= Self.quickSurveys { try await clock.pause(until: next) }
        }
    }
}

extension AccountName {
    fileprivate init(_ account: RecoveredAccount) throws {
        guard let chain = ChainName(account.chainID) else {
            throw CommandFailure.failed("The signer serves an unknown chain. Upgrade this tool.")
        }
        try self.init(
            chain: chain, address: chain.network.address(in: JSONNode(text: account.address, named: "address")))
    }
}
