// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

/// An operation as one rule reads it. A Safe's batch has its calls too, if the rule permits batches.
struct BatchReading {
    /// These judge all calls together. Every other condition judges each call as if it were signed alone.
    private static let ofWhole: [ConditionName] = [.coinLimit, .tokenLimit, .budgets, .understood]

    let whole: WalletUse
    /// Empty unless it is a batch.
    private let calls: [WalletUse]

    /// An operation that is judged in one piece.
    init(_ use: WalletUse) {
        whole = use
        calls = []
    }

    /// Reads each call of a batch on its own, and any other operation in one piece.
    init(callsOf use: WalletUse, reading read: (WalletUse) -> WalletUse) {
        guard let intent = use.intent, let batch = intent.batch else {
            self.init(read(use))
            return
        }
        let calls = batch.calls.map { read(use.with(intent.read(as: $0))) }
        let actions = calls.compactMap(\.intent).flatMap(\.actions) + batch.besides
        self.init(whole: use.with(intent.read(as: actions)), calls: calls)
    }

    private init(whole: WalletUse, calls: [WalletUse]) {
        self.whole = whole
        self.calls = calls
    }

    /// The first objection of a condition.
    func objection(of condition: ConditionName, _ objection: (WalletUse) -> Wording?) -> Wording? {
        guard !calls.isEmpty, !Self.ofWhole.contains(condition) else { return objection(whole) }
        for (index, call) in calls.enumerated() {
            if let words = objection(call) { return "Call \(index + 1) of the batch: \(words)" }
        }
        return nil
    }

    /// Whether something holds for any of the pieces that a condition judges.
    func contains(for condition: ConditionName, where holds: (WalletUse) -> Bool) -> Bool {
        calls.isEmpty || Self.ofWhole.contains(condition) ? holds(whole) : calls.contains(where: holds)
    }

    /// The same reading, with the actions that a function leaves.
    func keeping(_ kept: (Action) -> Action?) -> BatchReading {
        func reduced(_ use: WalletUse) -> WalletUse {
            use.intent.map { use.with($0.read(as: $0.actions.compactMap(kept))) } ?? use
        }
        return BatchReading(whole: reduced(whole), calls: calls.map(reduced))
    }
}
