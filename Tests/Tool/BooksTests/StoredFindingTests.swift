// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Books

@Suite("the findings that a checkpoint remembers")
struct StoredFindingTests {
    private static let time: Int64 = 1_800_000_000_000
    /// These are in people's state files. Don't update them after a rewording.
    static let released: [(StoredFinding, Finding.Kind, String)] = [
        (
            .missingRules(entry: "loaded them"), .uncheckable,
            "The evidence is missing rules: the enclave loaded them. Add them with --rules."
        ),
        (
            .chainWithoutNode(name: "Base", word: "base", lastSignature: time), .doubtful,
            """
            Your wallets were used on Base, which has no node. Its last signature is from 2027-01-15 08:00:00 UTC. Add \
            --node base=URL.
            """
        ),
        (
            .unsupportedChain("xrp", lastSignature: time), .uncheckable,
            """
            The log has signatures for xrp, the last at 2027-01-15 08:00:00 UTC. Only EVM chains, Solana and Tron are \
            compared.
            """
        ),
        (
            .unreadableCharge, .uncheckable,
            "The log has a charge to a budget that this release can't read. Run the check again with a newer release."
        ),
        (
            .exceededBudget("daily", time: time, signed: "2 ETH", limit: "1 ETH"), .unexplained,
            """
            At 2027-01-15 08:00:00 UTC, 2 ETH was signed within the window of the budget "daily", which allows 1 ETH. \
            Check whether the members approved a new grant based on a truncated audit log.
            """
        ),
        (
            .unknownLimit(budget: "daily", time: time), .uncheckable,
            """
            The limit of the budget "daily" at 2027-01-15 08:00:00 UTC is unknown, because the logs don't include the \
            entry that loaded its rules, or those rules aren't available.
            """
        ),
        (.flawedLine("Line 1", mayBeHarmless: true), .uncheckable, "Line 1"),
        (.flawedLine("Line 1", mayBeHarmless: false), .unexplained, "Line 1"),
    ]

    @Test("each finding keeps the kind and the text that released versions gave it", arguments: released)
    func unchanged(stored: StoredFinding, kind: Finding.Kind, text: String) {
        #expect(Finding(stored).kind == kind)
        #expect(Finding(stored).sentence == text)
    }
}
