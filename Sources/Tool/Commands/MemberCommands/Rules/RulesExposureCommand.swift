// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import Intent
import Members
import Networks
import QuotedText
import RuleAnalysis
import Rules
import Session
import TextFormats

/// `renclave rules exposure`
struct RulesExposureCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "exposure", abstract: "Show how much you could lose if a caller's key were stolen.",
        discussion: """
            Works offline, and adds up what the rules permit without approvals. Allowances count in full, and fees are \
            included in coin amounts. You can pass any request that it shows to renclave rules check.

            If passkeys alone can approve a request, it also shows what a thief could get by taking over the console's \
            server as well. Last, it shows what a thief could get by deceiving the approvers.
            """,
        examples: ["renclave rules exposure rules.json"])

    @Argument(help: ArgumentHelp("The rules.", valueName: "file"), completion: .file())
    var file: String

    @Flag(
        help:
            "Print one JSON object: callers, each with name, total, requests, and any with_console and with_approvals.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let rules = try RulesFile(file, in: session).rules
        let all = rules.callers.map { caller in
            (
                name: caller.name, alone: rules.exposures(of: caller.name),
                more: rules.exposuresWithConsole(of: caller.name),
                approved: rules.exposuresWithApprovals(of: caller.name)
            )
        }
        guard !json else {
            let callers = all.map { name, alone, more, approved in
                JSONValue.fields([
                    "name": .string(name), "total": Self.totalAsJSON(of: alone), "requests": .array(alone.map(\.json)),
                    "with_console": Self.json(of: more), "with_approvals": Self.json(of: approved),
                ])
            }
            try session.output.json(JSONValue.fields(["callers": .array(callers)]).line)
            return .done
        }
        let pages = all.map { name, alone, more, approved in
            var rows = [("Caller", name)] + Self.rows(alone, names: rules.names)
            if !more.isEmpty {
                rows.append(
                    (
                        "Console",
                        "a thief who also controls the console's server could get this too, through passkey approvals"
                    ))
                rows += Self.rows(more, names: rules.names)
            }
            return LabelledLines(rows + Self.rows(withApprovals: approved, names: rules.names)).lines
        }
        try session.output.lines(Array(pages.joined(separator: [""])))
        return .done
    }

    private static func totalAsJSON(of exposures: [Exposure]) -> JSONValue {
        .string(exposures.isEmpty ? "0" : exposures.total(isPlain: true, quote: \.quoted) ?? "no limit")
    }

    private static func json(of exposures: [Exposure]) -> JSONValue? {
        guard !exposures.isEmpty else { return nil }
        return .fields(["total": totalAsJSON(of: exposures), "requests": .array(exposures.map(\.json))])
    }

    private static func rows(withApprovals exposures: [Exposure], names: Names) -> [Statement] {
        guard !exposures.isEmpty else { return [] }
        let requests = exposures.map { exposure in
            let recipients = exposure.isOnlyFee ? ", as fees" : exposure.paysAnyone ? ", to ANYONE" : ""
            return "\(exposure.words(names))\(recipients), under the rule \(exposure.rule.quoted)"
        }
        var rows: [Statement] = [("Approvals", "a thief who deceives the approvers could get this too")]
        rows += labelled("  One request", requests) + labelled("  In total", totals(exposures, names: names))
        if exposures.contains(where: \.budgets.isEmpty) {
            rows.append(("", "to limit this, use --ceiling; see docs/guides/everyday-rules.md"))
        }
        return rows
    }

    private static func labelled(_ label: String, _ texts: [String]) -> [Statement] {
        texts.enumerated().map { ($0.offset == 0 ? label : "", $0.element) }
    }

    /// Where budgets count only some assets, each of the others is named.
    private static func totals(_ exposures: [Exposure], names: Names) -> [String] {
        if let total = exposures.total(quote: \.quoted) { return [total] }
        let counted = exposures.filter { !$0.budgets.isEmpty }
        guard !counted.isEmpty, let limit = counted.total(quote: \.quoted) else {
            return ["no limit, because a request can be repeated"]
        }
        let open = exposures.filter(\.budgets.isEmpty).map {
            "no limit for \($0.subject(names)), which no budget covers under the rule \($0.rule.quoted)"
        }
        return open + ["for everything else, \(limit)"]
    }

    private static func rows(_ exposures: [Exposure], names: Names) -> [Statement] {
        guard !exposures.isEmpty else {
            return [("  In total", "nothing: everything that costs money requires approvals")]
        }
        var rows: [Statement] = []
        for exposure in exposures {
            let place = exposure.staysInOwnWallets ? ", only to your own wallets" : ""
            let words = "\(exposure.words(names))\(place), under the rule \(exposure.rule.quoted)"
            rows.append((rows.isEmpty ? "  One request" : "", words))
        }
        rows += labelled("  In total", totals(exposures, names: names))
        var shown: Set<String> = []
        for exposure in exposures where shown.insert(exposure.rule).inserted {
            let fees =
                exposure.budgets.first(where: \.countsOnlyFees).map { "at most \($0.words)" }
                ?? "up to these amounts on fees"
            let none =
                exposure.staysInOwnWallets
                ? "no example, because only the enclave knows these addresses; a thief can still spend \(fees)"
                : "no example found, so the amounts are only upper bounds"
            let ofRule = exposures.filter { $0.rule == exposure.rule }
            // A rule that pays only the quorum's wallets must not show a cancellation as its example.
            let alike = ofRule.filter { $0.staysInOwnWallets == exposure.staysInOwnWallets }
            let request = alike.compactMap(\.request).first
            rows.append(("  Rule", exposure.rule.quoted))
            if exposure.acceptsPasskeyLists {
                rows.append(("    passkey lists", "ONE TOUCH of each passkey can approve this rule's whole total"))
            }
            if !exposure.walletNames.isEmpty {
                rows.append(("    named wallets", exposure.walletNames.joined(separator: ", ")))
            }
            rows.append(("    request", request?.line ?? none))
            if request != nil {
                rows += alike.filter { $0.request == nil }.map {
                    ("    upper bound", "no example found that reaches the amount for \($0.subject(names))")
                }
            }
            let uncounted = ofRule.compactMap(\.uncounted?.words)
            rows += Set(uncounted).sorted().map { ("    not counted", $0) }
            rows += Set(ofRule.flatMap(\.recipientSeedTypes)).sorted().map { type in
                let words =
                    "a thief can pay any wallet of the type \(type.quoted), with data that only the audit log records; "
                    + "without that log, the money is lost"
                return ("    can be hidden", words)
            }
        }
        return rows
    }
}

extension Exposure {
    private func chain(of network: Network) -> String {
        guard payers.isEmpty else {
            return "\(network.name), from \(payers.map(\.description).joined(separator: " or "))"
        }
        if let chainID { return chainID.knownName(on: network) ?? "\(network.name) \(chainID)" }
        return network.family.hasManyCoins ? "every \(network.name) chain" : network.name
    }

    /// Such as `fees in ETH on Base`.
    fileprivate func subject(_ names: Names) -> String {
        guard let network else { return "exporting the phrase" }
        let speller = Speller(network, chainID: chainID, names: names)
        let asset: String =
            switch stake {
            case .everything: "any asset"
            case .uncounted: "anything that isn't counted"
            case .token(let token): token.map(speller.text) ?? "any token"
            case .coin: speller.unit(of: .coin)?.symbol ?? "the native coin"
            }
        return "\(isOnlyFee ? "fees in " : "")\(asset) on \(chain(of: network))"
    }

    fileprivate func words(_ names: Names) -> String {
        guard let network else { return "no limit, by exporting the phrase" }
        let chain = chain(of: network)
        let speller = Speller(network, chainID: chainID, names: names)
        switch (stake, most) {
        case (.everything(let way), _): return "no limit on \(chain), through \(way)"
        case (.uncounted, _): return "no limit on \(chain) for anything that isn't counted"
        case (.coin, nil): return "no limit for the native coin on \(chain)"
        case (.token(let token), nil): return "no limit for \(token.map(speller.text) ?? "any token") on \(chain)"
        case (.token(nil), let most?):
            return "at most \(most.description.withThousands) base units of any token on \(chain)"
        case (_, let most?):
            return "at most \(speller.text(Money(most, stake.asset ?? .coin)).withThousands) on \(chain)"
        }
    }

    fileprivate var json: JSONValue {
        let name =
            switch stake {
            case .coin: "coin"
            case .token(let contract): contract?.description ?? "any token"
            case .everything: "everything"
            case .uncounted: "not counted"
            }
        return .fields([
            "chain": network.map { .string($0.name) }, "chain_id": chainID.map { .string("\($0)") },
            "asset": .string(name),
            "most": .string(most?.description ?? "no limit"), "rule": .string(rule),
            "wallet_names": walletNames.isEmpty ? nil : .array(walletNames.map(JSONValue.string)),
            "from": payers.isEmpty ? nil : .array(payers.map { .string($0.description) }),
            "budgets": budgets.isEmpty ? nil : .array(budgets.map { .string($0.name) }),
            "to_own_wallets": staysInOwnWallets ? .bool(true) : nil,
            "to_seed_types": recipientSeedTypes.isEmpty ? nil : .array(recipientSeedTypes.map(JSONValue.string)),
            "passkey_lists": acceptsPasskeyLists ? .bool(true) : nil,
            "not_counted": uncounted.map { .string($0.word) },
            "request": request,
        ])
    }
}

extension Exposure.Uncounted {
    fileprivate var words: String {
        switch self {
        case .method(let signature): "anything else that the contract does in \(signature)"
        case .staking: "staking, which can lock any amount"
        }
    }
}
