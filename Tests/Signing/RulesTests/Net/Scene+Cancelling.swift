// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Networks
import TextFormats
import VectorKit

// The frozen verdicts have no `"also":["cancel"]`, so the other tests add it to a finished scene.
extension Scene {
    /// Gives the word to some rules for Ethereum, takes it from those of them that have it, and adds requests that
    /// cancel. It draws from a generator of its own.
    mutating func toggleCancelling(seed: UInt64) {
        guard network.family.hasCancellations else { return }
        furtherRequests = Specimen.cancellations
        var random = SeededGenerator(seed: seed)
        for place in rules.indices where !random.oneIn(3) {
            guard case .array(let allows) = rules[place]["allows"], allows.contains("transaction"),
                !allows.contains("unread")
            else { continue }
            var words: [JSONValue] = []
            if case .array(let present) = rules[place]["also"] { words = present }
            let toggled: [JSONValue] = words.contains("cancel") ? words.filter { $0 != "cancel" } : words + ["cancel"]
            rules[place]["also"] = toggled.isEmpty ? nil : .array(toggled)
        }
    }
}
