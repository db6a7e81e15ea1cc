// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import Intent
import Networks
import Rules
import TextFormats

/// `renclave rules exposure`
struct RulesExposureCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "exposure", abstract: "Show what the stolen key of each caller can cost.",
        discussion: """
            It works offline, and counts what the rules permit without approvals. An allowance counts in full, and the \
            fee counts with the coins. Each request that it shows can be given to renclave rules check.
            """)

    @Argument(help: ArgumentHelp("The rules.", valueName: "file"), completion: .file())
    var file: String

    @Flag(help: "Print one JSON object: callers, each with name, total and requests.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let rules = try RulesFile(file, in: session).rules
        let all = rules.callers.map { (name: $0.name, exposures: rules.exposures(of: $0.name)) }
        guard !json else {
            let callers = all.map { name, exposures in
                JSONValue.fields([
                    "name": .string(name), "total": exposures.isEmpty ? "0" : "no limit",
                    "requests": .array(exposures.map(\.json)),
                ])
            }
            try session.output.json(JSONValue.fields(["callers": .array(callers)]).line)
            return .done
        }
        let pages = all.map { LabelledLines([("Caller", $0.name)] + Self.rows($0.exposures, names: rules.names)).lines }
        try session.output.lines(Array(pages.joined(separator: [""])))
        return .done
    }

    private static func rows(_ exposures: [Exposure], names: Names) -> [Statement] {
        guard !exposures.isEmpty else { return [("  In total", "nothing: all that costs money needs approvals")] }
        var rows: [Statement] = []
        for exposure in exposures {
            rows.append(
                (rows.isEmpty ? "  One request" : "", "\(exposure.words(names)), by the rule \(exposure.rule.quoted)"))
        }
        rows.append(("  In total", "no limit, because a request can be repeated"))
        var shown: Set<String> = []
        for exposure in exposures where shown.insert(exposure.rule).inserted {
            let request = exposure.request?.line ?? "none was found, so the amounts are only upper bounds"
            rows += [("  Rule", exposure.rule.quoted), ("    request", request)]
            if let method = exposure.method {
                rows.append(("    not counted", "all else that the contract does in \(method)"))
            }
        }
        return rows
    }
}

extension Exposure {
    private var asset: Asset? {
        switch stake {
        case .coin: .coin
        case .token(let contract): .token(contract: contract, decimals: nil)
        case .everything: nil
        }
    }

    fileprivate func words(_ names: Names) -> String {
        guard let network else { return "no limit, through the export of the phrase" }
        let chain =
            chainID.map { "\(network.name) \($0)" }
            ?? (network.family.hasChainIDs ? "every chain of \(network.name)" : network.name)
        let speller = Speller(network, chainID: chainID, names: names)
        switch (stake, most) {
        case (.everything(let way), _): return "no limit on \(chain), through \(way)"
        case (.coin, nil): return "no limit for the coin on \(chain)"
        case (.token(let token), nil): return "no limit for \(token.map(speller.text) ?? "any token") on \(chain)"
        case (.token(nil), let most?): return "at most \(most) of the smallest unit of any token on \(chain)"
        case (_, let most?): return "at most \(speller.text(Money(most, asset ?? .coin))) on \(chain)"
        }
    }

    fileprivate var json: JSONValue {
        let name =
            switch stake {
            case .coin: "coin"
            case .token(let contract): contract?.description ?? "any token"
            case .everything: "everything"
            }
        return .fields([
            "chain": network.map { .string($0.name) }, "chain_id": chainID.map { .string("\($0)") },
            "asset": .string(name),
            "most": .string(most?.description ?? "no limit"), "rule": .string(rule),
            "not_counted": method.map(JSONValue.string),
            "request": request,
        ])
    }
}
