// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import SignerAPI
import TextFormats

@testable import PaymentEngine
@testable import PaymentJournal
@testable import Signer

// The I/O of `LogFollower`, on the simulated log. The engine and the journal decide, as they do in a signer.

extension Simulation {
    /// - Returns: what an engine that has asked for the reading gets.
    func readLog() throws -> LogReport {
        let (generation, records) = (signer.generation, signer.records)
        var (report, bookmark) = (LogReport(), try records.bookmark(0) ?? Bookmark())
        report.isNew = try records.bookmark(0) == nil && !records.hasPayments(of: records.accounts())
        switch gateway.logState {
        case .complete: break
        case .partial, .hidden: report.missing = ["A log is lost."]
        case .unreachable: report.failure = "The gateway is down."
        }
        if [.complete, .partial].contains(gateway.logState) {
            try importEntries(after: Int(bookmark.signatureCount))
            bookmark.signatureCount = Int64(gateway.log.count)
        }
        report.hasGoneBack = try records.stopsNewAccounts()
        guard generation == signer.generation, let isRestored = signer.engine?.isRestored else { return report }
        if report.hasGoneBack || isRestored { try deliver(.request(0, .take(report))) }
        guard generation == signer.generation, report.obstacle(isRestored: isRestored) == nil else { return report }
        if report.hasGoneBack { seen["recovery", default: 0] += 1 }
        try records.save(bookmark, as: 0)
        if report.hasGoneBack { try records.admitNewAccounts() }
        (report.hasGoneBack, report.isNew) = (false, false)
        return report
    }

    private func importEntries(after count: Int) throws {
        let (entries, requests) = (gateway.log.dropFirst(count), gateway.people?.log ?? [])
        let known = try KnownPayments(
            ids: entries.compactMap(\.id) + requests.map(\.id), transactions: [], in: signer.records)
        for entry in requests where entry.isRejection || !entry.isPassing && !known.wasInInbox(entry.id) {
            let review = entry.isRejection ? Review(rejections: [Rejection(note: entry.note)]) : Review(exposure: .held)
            try signer.records.addRecovered(review, of: PaymentID(entry.id), caller: "")
        }
        let unknown = entries.filter { !known.matches($0.transaction, for: $0.id, nonce: $0.slot) }
        let lacking = unknown.filter { $0.id.map(known.hasAttempt) == false }
        if !lacking.isEmpty, firstReading == nil { try signer.records.markAsGoneBack() }
        if !lacking.isEmpty, firstReading != nil { seen["other journal", default: 0] += 1 }
        firstReading = firstReading ?? now
        if !unknown.isEmpty { try deliver(.request(0, signer.recoveryRequest(for: unknown))) }
    }
}
