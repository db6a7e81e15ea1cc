// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Rules
import TextFormats
import VectorKit

/// A condition that the frozen verdicts do not have, so a test adds it to a finished scene.
enum OptIn: CaseIterable {
    case batches, lifetime, payers, channels

    // swift-format-ignore: NeverUseForceTry
    private static let table = try! Dictionary(uniqueKeysWithValues: allCases.map { ($0, try $0.read()) })

    /// Requests that the condition decides, and similar ones that it does not.
    var specimens: [Specimen] { Self.table[self] ?? [] }

    private func read() throws -> [Specimen] {
        switch self {
        case .batches:
            return [try .request("safe-batch-141")]
        case .lifetime:
            let permit = try Specimen.request("x402-permit2-seller")
            let end = Int64(permit.use.intent?.typedMessage?.end?.low ?? 0)
            return [60, 1800, 86400].map { (seconds: Int64) in
                Specimen(permit, "\(seconds) s before its end") {
                    $0.judgedAt = Moment(milliseconds: (end - seconds) * 1000)
                }
            }
        case .payers:
            let own = try ["tron-usdt-active-permission", "tron-trx-tronpy-json", "xrp-xrp-json"].map(Specimen.request)
            let key = Address(bytes: [], text: "another key")
            return own + own.map { Specimen($0, "by another key") { $0.keyAddress = key } }
        case .channels:
            return try ["cosmos-ibc-atom", "cosmos-atom-signdoc-json"].map(Specimen.request)
        }
    }

    func isUsed(by way: SigningRules.Match) -> Bool {
        switch self {
        case .batches: way.use.intent?.batch != nil
        case .lifetime: way.rule.lifetime.milliseconds != nil
        case .payers: way.use.controlledAccount != nil
        case .channels: way.use.intent?.transfers.contains { $0.channel != nil } == true
        }
    }
}

extension Scene {
    /// Gives the condition to most rules. It draws from a generator of its own.
    mutating func add(_ optIn: OptIn, seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let intents = furtherRequests.compactMap(\.use.intent)
        for place in rules.indices where !random.oneIn(4) {
            switch optIn {
            case .batches:
                rules[place]["also"] = ["batches"]
            case .lifetime:
                rules[place]["max_lifetime"] = .string(random.any(of: ["10m", "1h", "2d"]))
            case .payers:
                let accounts = Set(intents.compactMap { $0.payer?.description }).sorted()
                rules[place]["from"] = .texts(random.oneIn(2) ? accounts : [random.any(of: accounts)])
            case .channels:
                let used = intents.flatMap(\.transfers).compactMap { $0.channel?.description }
                rules[place]["channels"] = .texts(random.any(of: [used, used + ["channel-7"], ["channel-7"]]))
            }
        }
    }
}
