// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeAccess

/// What a reader had found when its node failed. Its transactions are certain, but its totals don't add up yet.
struct PartialHistory: Error {
    let history: ChainHistory
    let cause: any Error

    init(_ history: ChainHistory, cause: any Error) {
        self.history = history
        self.cause = cause
    }
}

extension ChainBooks {
    /// Reads a chain and reconciles it. After a failure, it reports what was found until then.
    mutating func read(
        _ scope: ChainScope, from reader: any HistoryReader, covered: ClosedRange<Int64>, used: Set<String>
    ) async {
        do {
            let history = try await reader.history(of: scope)
            reconcile(consume history, covered: covered, used: used)
        } catch {
            let partial = error as? PartialHistory
            if let partial { reportFindings(inPartial: partial.history, covered: covered, used: used) }
            let failure = (partial?.cause ?? error) as? ChainReader.Failure
            // The unreadable response may have been saved.
            if failure == nil { scope.slices.discard() }
            report(.interrupted, (failure ?? .unreadable).sentence)
        }
    }

    /// Leaves out what is found about balances, because the missing slices may account for it.
    private mutating func reportFindings(
        inPartial history: ChainHistory, covered: ClosedRange<Int64>, used: Set<String>
    ) {
        var draft = self
        draft.reconcile(history, covered: covered, used: used)
        let ofReader = Set(history.findings.map(\.sentence))
        for finding in draft.findings.dropFirst(findings.count) {
            let sentence = String(finding.sentence.trimmingPrefix("\(chain): "))
            guard finding.transaction != nil || ofReader.contains(sentence) else { continue }
            report(finding.kind, sentence, transaction: finding.transaction)
        }
    }
}
