// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import LogGaps
import TextFormats

@testable import PaymentEngine
@testable import Signer
@testable import SignerAPI

// Stories about the bookmark and the missing parts of the audit log.

extension Script {
    /// The journal is lost together with the log's entry about a payment.
    func loseEntryWithJournal() async throws {
        let (paid, next) = (try await payAndLoseEntry(), invoice(of: 2))
        try simulation.loseDisk(withBackup: false)
        for _ in 0..<3 {
            try restart()
            try await pay(paid)
            try await wait(seconds: 60)
        }
        try await expect("nothing is signed, however often the log is read") { gateway.log.count == 1 }

        let named = Set(try simulation.readLog()?.missingIDs ?? [])
        let other = LogGap.entries(run: "0", firstNumber: 1).id
        try await expect("consent to another gap doesn't count") {
            try simulation.readLog(accepting: .named([other]))?.obstacle(isRestored: false) != nil
        }
        try simulation.readLog(accepting: .named(named))
        try restart()
        try await pay(next)
        try await expect("the answer outlasts the process", within: 300) { simulation.invoices.settled[next] == .mined }
    }

    /// The log loses an entry, but the journal is intact.
    func passGap() async throws {
        _ = try await payAndLoseEntry()
        let (before, gap) = (try simulation.bookmark, LogGap.entries(run: "0", firstNumber: 0))
        gateway.logState = .partial
        try simulation.readLog(accepting: .everything)
        try await expect("the bookmark stays during an outage") { try simulation.bookmark == before }

        gateway.logState = .complete
        try simulation.readLog()
        try restart()
        let next = invoice(of: 2)
        try await pay(next)
        try await expect("the signer continues", within: 300) { simulation.invoices.settled[next] == .mined }
        try await expect("it still reports the gap") {
            try simulation.bookmark?.gaps == [gap] && simulation.follower?.status.trouble == gap.sentence
        }
        try simulation.readLog(accepting: .named([gap.id]))
        try restart()
        try await expect("a person's answer ends that") { simulation.follower?.status.trouble == nil }
    }

    private func payAndLoseEntry() async throws -> String {
        makesBlocks = true
        let id = invoice(of: 1)
        try await pay(id)
        try await reach("the ID is paid") { simulation.invoices.settled[id] == .mined }
        gateway.lostEntries = 0..<gateway.log.count
        return id
    }

    private func restart() throws {
        simulation.crash()
        try simulation.startSigner()
    }
}
