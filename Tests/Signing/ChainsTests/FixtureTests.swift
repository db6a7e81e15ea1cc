// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import Intent
import Networks
import Primitives
import Quorum
import RuleAnalysis
import Rules
import Testing
import TextFormats
import VectorKit
import Wallets

@testable import Chains

/// A file in `Tests/Fixtures/chains`, whose README describes it.
struct Fixture: CustomTestStringConvertible, Sendable {
    private static let folder = Vectors.ownFolder.deletingLastPathComponent().appending(path: "Fixtures/chains")
    static let all = ((try? FileManager.default.subpathsOfDirectory(atPath: folder.path)) ?? [])
        .filter { $0.hasSuffix(".json") }.sorted().map(Fixture.init)

    let testDescription: String
    var url: URL { Self.folder.appending(path: testDescription) }

    func fields() throws -> JSONBody { try JSONNode(parsing: Array(Data(contentsOf: url))).object() }
}

@Suite("the cases of each chain")
struct FixtureTests {
    private let wallet: Wallet

    init() throws {
        wallet = try .of()
    }

    @Test("a request has its intent, its screen, and its answer or its refusal", arguments: Fixture.all)
    func run(fixture: Fixture) throws {
        let fields = try fixture.fields()
        do {
            let answer = try answer(fields, of: fixture)
            #expect(fields["refusal"] == nil)
            let expected = try fields.required("answer").object()
            for name in expected.names { #expect(try answer[name] == expected.required(name).string(), "\(name)") }
        } catch let error as RequestError {
            let expected = try #require(fields["refusal"], "\(error)").object()
            #expect(try error.reason.rawValue == expected.required("reason").string())
            #expect(try "\(error.message) \(error.hint ?? "")".contains(expected.required("says").string()), "\(error)")
        }
    }

    @Test("every network has an address that another library gave")
    func coverage() throws {
        let published = try Vector("chains.json", isOwn: true).cases.list[0].addresses.list.map(\.chain.string)
        let own = try Fixture.all.map { try $0.fields() }.filter { try $0["answer"]?.object()["address"] != nil }
            .map { try $0.required("request").object().required("chain").string() }
        #expect(Set(published + own) == Set(Network.all.map(\.name)))
    }

    @Test("the table in docs/reference/chains.md has each network once, with its path, coin and what it signs")
    func table() throws {
        let page = Vectors.ownFolder.appending(path: "../../docs/reference/chains.md")
        let lines = try String(contentsOf: page, encoding: .utf8).split(
            separator: "\n", omittingEmptySubsequences: false)
        let rows = lines.drop { !$0.hasPrefix("| `chain` | first path |") }.dropFirst(2).prefix { $0.hasPrefix("|") }
        let expected = Network.all.map { network in
            let kinds = network.signs.map { "`\($0.rawValue)`" }.joined(separator: ", ")
            let coin = "\(network.coin.symbol), \(network.coin.decimals)"
            return "| `\(network.name)` | `\(network.defaultPath)` | \(coin) | \(kinds) |"
        }
        #expect(rows.map(String.init) == expected)
    }

    @Test("only the networks that were released with digests sign them")
    func digests() {
        let released = ["litecoin", "dogecoin", "tron", "cosmos", "osmosis", "xrp", "stellar", "sui"]
        #expect(Network.all.filter { $0.signs.contains(.digest) }.map(\.name) == released)
        #expect(Network.all.allSatisfy { $0.signs.contains(.transaction) })
    }

    private func answer(_ fields: JSONBody, of fixture: Fixture) throws -> [String: String] {
        let body = try JSONNode(parsing: fields.required("request").written).object()
        guard SigningKind.allCases.contains(where: { body[$0.rawValue] != nil }) else {
            let network = try Network(in: body, path: nil)
            let key = try wallet.key(at: DerivationPath(in: body) ?? network.defaultPath, on: network.family.curve)
            return ["address": try network.address(of: key).description]
        }
        var request = try SigningRequest(body)
        if fields["rules"] != nil { request.foreignInputs = .allBut(fingerprint: wallet.names.fingerprint) }
        let signable = try request.read()
        try compare(signable.intent, with: fields, of: fixture)
        if let rules = fields["rules"] { try decide(signable.intent, by: rules) }
        let keys = Keychain(wallet, for: request.network)
        let texts = try signable.sign(with: keys, entropy: EntropySource())
        #expect(signable.isAnswered(by: texts))
        return [
            "signature": texts.signature, "psbt": texts.psbt, "signed_transaction": texts.transaction,
            "transaction_id": texts.identifier, "hint": signable.hint,
            "address": try signable.address(of: signable.key(in: keys)).description,
        ].compactMapValues(\.self)
    }

    private func compare(_ intent: Intent, with fields: JSONBody, of fixture: Fixture) throws {
        let screen = Screen.rows(of: intent).map { $0.label.isEmpty ? $0.text : "\($0.label): \($0.text)" }
        func recorded(_ name: String) throws -> [String] {
            try fields.required(name).elements(atMost: 1000).map { try $0.string() }
        }
        // The intent is what rules judge, so only a new fixture gets one written.
        let isNew = Snapshot.isRewriting && fields["intent"] == nil
        if !isNew { try #require(recorded("intent") == intent.facts) }
        if Snapshot.isRewriting {
            return try fixture.write(fields, replacing: ["intent": intent.facts, "screen": screen])
        }
        #expect(try recorded("screen") == screen, "\(Snapshot.hint)")
    }

    private func decide(_ intent: Intent, by rules: JSONNode) throws {
        let key = Hex.encode(P256.compressed(try QuorumKeyPair.generate(from: EntropySource()).publicKey.signingPoint))
        let subjects = #"{"callers":["app"],"seed_types":["hot"],"#
        let list = try rules.elements(atMost: 16).map {
            subjects + String(decoding: $0.written.dropFirst(), as: UTF8.self)
        }
        let document = """
            {"format":"renclave/rules/v1","quorum_key":"\(key.suffix(64))","namespace":"test","version":1,
            "valid_until":"2100-01-01","callers":[{"name":"app","public_key":"\(key)"}],
            "rules":[\(list.joined(separator: ","))]}
            """
        let use = WalletUse(origin: WalletOrigin(type: "hot", data: "", strength: 256), walletID: nil, .sign(intent))
        let all = try SigningRules(Array(document.utf8))
        guard all.rule(for: use, by: "app") == nil else { return }
        let failure = try #require(all.nearest(to: use, by: "app")).failure
        throw RequestError(
            .notPermitted, message: "fails: \(failure.condition). \(all.text(failure.objection, to: use))")
    }
}

extension Fixture {
    /// Writes the lists of lines, and leaves every other field as it is.
    fileprivate func write(_ fields: JSONBody, replacing lists: [String: [String]]) throws {
        let kept = try fields.names.filter { lists[$0] == nil }.map {
            "  \"\($0)\": \(String(decoding: try fields.required($0).written, as: UTF8.self))"
        }
        let written = lists.sorted { $0.key < $1.key }.map { name, lines in
            let quoted = lines.map { "    " + String(decoding: JSONValue.string($0).compact(), as: UTF8.self) }
            return "  \"\(name)\": [\n\(quoted.joined(separator: ",\n"))\n  ]"
        }
        try Data("{\n\((kept + written).joined(separator: ",\n"))\n}\n".utf8).write(to: url)
    }
}

extension Intent {
    /// What rules judge, one fact on each line.
    fileprivate var facts: [String] {
        let subject =
            switch subject {
            case .transaction(let fee, let lifetime, _): "transaction, fee \(fee.amount), valid \(lifetime)"
            case .typedData(let message):
                "typed_data \(message.primaryType) of \(message.contract?.description ?? "no contract")"
            case .message, .digest, .authorization: kind.rawValue
            }
        return ["\(network.name)\(chainID.map { " \($0)" } ?? ""): \(subject)"] + actions.map(\.fact)
            + features.map { "with \($0.rawValue)" }.sorted()
    }
}

extension Action {
    fileprivate var fact: String {
        func text(_ transfer: Transfer) -> String {
            guard case .token(let contract, _) = transfer.money.asset else {
                return "\(transfer.money.amount) to \(transfer.receiver.address)"
            }
            return
                "\(transfer.money.amount) of \(contract?.description ?? "some token") to \(transfer.receiver.address)"
        }
        return switch self {
        case .pay(let transfer): "pay \(text(transfer))"
        case .allow(let transfer): "allow \(text(transfer))"
        case .change(let transfer): "change \(text(transfer))"
        case .stake(let transfer): "stake \(text(transfer))"
        case .unstake(let unstaking): "unstake \(unstaking.words.plainText)"
        case .trust(let limit, _): "trust \(limit.amount) of \(limit.asset.contract?.description ?? "the coin")"
        case .call(let call): "call \(call.method ?? "unread") of \(call.contract) with \(call.value)"
        case .deploy(let code, let value): "deploy \(code.count) bytes with \(value)"
        case .delegate(let delegation): "delegate to \(delegation.target?.description ?? "another")"
        case .memo(let memo): "memo of \(memo.bytes.count) bytes"
        case .unread(let unread): "unread: \(unread.detail.label)"
        }
    }
}
