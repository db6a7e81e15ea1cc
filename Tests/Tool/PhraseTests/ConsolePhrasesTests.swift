// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import Foundation
import GatewayAPI
import Intent
import Networks
import RuleAnalysis
import Rules
import SignedOperations
import Testing
import VectorKit

@Suite("the console's phrases")
struct ConsolePhrasesTests {
    /// To give the console another enum, add a line here, and run `make snapshots`.
    private static var script: GeneratedScript {
        var script = GeneratedScript()
        script.table("SUMMARY", of: SummaryLabel.self)
        script.list("NON_EFFECTS", of: SummaryLabel.self) { !$0.role.isEffect }
        script.list("ALARMS", of: SummaryLabel.self) { $0.role.isAlarm }
        script.list("PLAIN_LABELS", of: SummaryLabel.self) { $0.role.isPlain }
        script.table("OPERATION", of: SigningKind.self, text: \.title)
        script.table("DETAIL", of: DetailLabel.self)
        script.list("WALLET_DETAILS", of: DetailLabel.self) { $0.role == .walletName || $0.role == .walletOrigin }
        script.list("ROUTINE_DETAILS", of: DetailLabel.self) { $0.role == .routine }
        script.table("SCREEN_PHRASE", of: ScreenPhrase.self)
        script.table("NOTE_MARK", of: NoteMark.self)
        script.table("TOKEN_METHOD", of: TokenMethod.self)
        script.table("RULE_LABEL", of: RuleLine.Label.self)
        script.table("RULE_PHRASE", of: RulePhrase.self)
        script.table("RULE_MARK", of: RuleMark.self)
        script.list("BROAD_MARKS", of: RuleMark.self) { $0.isBroad }
        script.table("CHANGE_PHRASE", of: RuleChange.Phrase.self)
        script.table("TOTAL_LABELS", of: ActionKind.self) { $0.total?.rawValue ?? "" }
        return script
    }

    @Test("phrases.js has the words that the enclave and the tool write")
    func isCurrent() throws {
        let file = Vectors.ownFolder.appending(path: "../../Sources/Tool/CConsolePage/Page/phrases.js")
        let text = Self.script.text
        #expect(try Snapshot.text(at: file, for: text) == text, "\(Snapshot.hint)")
    }
}

extension SummaryLabel.Role {
    fileprivate var isEffect: Bool {
        switch self {
        case .payment, .otherEffect, .alarm: true
        case .circumstance, .sum, .recipientNote, .recipientAlarm: false
        }
    }

    fileprivate var isPlain: Bool { self == .circumstance || self == .payment || self == .recipientNote }

    fileprivate var isAlarm: Bool {
        switch self {
        case .alarm, .recipientAlarm: true
        case .circumstance, .sum, .recipientNote, .payment, .otherEffect: false
        }
    }
}

extension RuleMark {
    /// Whether the console warns of "broad permissions". It has separate warnings for any recipient and for no budget.
    fileprivate var isBroad: Bool {
        switch self {
        case .any, .unread, .whatever, .phrase, .handOver, .uncounted, .otherChains: true
        case .anyAmount, .anyone, .others: false
        }
    }
}
