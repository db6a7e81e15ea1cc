// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Members

@Suite("the figures of audit logs for a new grant")
struct LoggedFiguresTests {
    /// What became of the log of one instance.
    enum Fate {
        case atHand, copied, uncopied, copiedBesideUncopied, forgedCopyBesideOriginal, damaged
    }

    private func figures(_ fate: Fate) -> LoggedFigures {
        var figures = LoggedFigures(since: 0, charges: [])
        figures.note(entriesOf: "another log", from: 0, to: 1)
        switch fate {
        case .atHand: break
        case .copied: (figures.missing, figures.cutCopies) = (["Silent."], ["Cut."])
        case .uncopied: (figures.missing, figures.gapsBesideCopies) = (["Gone."], ["Gone."])
        case .copiedBesideUncopied:
            (figures.missing, figures.cutCopies) = (["Silent.", "Gone."], ["Cut."])
            figures.gapsBesideCopies = ["Gone."]
        case .forgedCopyBesideOriginal: figures.unusableCopies = ["Forged."]
        case .damaged: figures.flaws = ["Damaged."]
        }
        return figures
    }

    @Test(
        "a copy counts only with consent, and consent never covers a log without a copy",
        arguments: [
            (Fate.atHand, LoggedFigures.Verdict.usable, LoggedFigures.Verdict.usable),
            (.copied, .needsConsent("Silent. Cut."), .usable),
            (.uncopied, .unusable("Gone."), .unusable("Gone.")),
            (.copiedBesideUncopied, .unusable("Silent."), .unusable("Gone.")),
            (.forgedCopyBesideOriginal, .needsConsent("Forged."), .usable),
            (.damaged, .unusable("Damaged."), .unusable("Damaged.")),
        ])
    func fetchedLogs(fate: Fate, withoutConsent: LoggedFigures.Verdict, withConsent: LoggedFigures.Verdict) {
        #expect(figures(fate).verdict(hasOwnFiles: false, acceptsCopies: false) == withoutConsent)
        #expect(figures(fate).verdict(hasOwnFiles: false, acceptsCopies: true) == withConsent)
    }

    @Test(
        "a member's own file may stand for a missing log, but a cut copy still needs consent",
        arguments: [
            (Fate.uncopied, LoggedFigures.Verdict.usable, LoggedFigures.Verdict.usable),
            (.copied, .needsConsent("Cut."), .usable),
            (.damaged, .unusable("Damaged."), .unusable("Damaged.")),
        ])
    func ownFiles(fate: Fate, withoutConsent: LoggedFigures.Verdict, withConsent: LoggedFigures.Verdict) {
        #expect(figures(fate).verdict(hasOwnFiles: true, acceptsCopies: false) == withoutConsent)
        #expect(figures(fate).verdict(hasOwnFiles: true, acceptsCopies: true) == withConsent)
    }
}
