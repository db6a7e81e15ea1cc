// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Quorum
import RuleAnalysis
import Rules
import TextFormats
import VectorKit

/// A rule as words: each field with its values.
typealias RuleDraft = [String: [String]]

/// The few names, keys and addresses that generated rules and operations share, so that many pairs match.
enum World {
    static let keys = (1...2).map { byte in
        let seed = [UInt8](repeating: UInt8(byte), count: 32)
        // swift-format-ignore: NeverUseForceTry
        return try! QuorumKeyPair(seed: seed.span)
    }
    static let recipients = keys.map { Hex.encode($0.publicKey.bytes) }
    static let callers = ["payouts", "refunds"]
    static let wallets = ["aa", "bb"].map { String(repeating: $0, count: 32) }
    static let methods = ["transfer(address,uint256)", "approve(address,uint256)"]

    static func addresses(_ chain: String) -> [String] {
        [0x11, 0x22].map { (byte: UInt8) in
            chain == "solana"
                ? Base58.usual.encode(Array(repeating: byte, count: 32))
                : "0x" + Hex.encode(Array(repeating: byte, count: 20))
        }
    }

    static func document(_ rules: [RuleDraft]) -> String {
        let known = zip(callers, recipients).map { #"{"name":"\#($0)","public_key":"\#($1.prefix(130))"}"# }
        let written = rules.enumerated().map { index, rule in
            let fields = rule.map { name, values in
                let text = values.map { ["approvals", "chain_ids"].contains(name) ? $0 : "\"\($0)\"" }.joined(
                    separator: ",")
                return name == "to" || name.hasSuffix("s") && name != "approvals"
                    ? ",\"\(name)\":[\(text)]" : ",\"\(name)\":\(text)"
            }
            return #"{"name":"\#(index)"\#(fields.sorted().joined())}"#
        }
        return """
            {"format":"renclave/rules/v1","quorum_key":"\(wallets[0])","namespace":"test","version":1,
            "valid_until":"2100-01-01T00:00:00Z","callers":[\(known.joined(separator: ","))],
            "rules":[\(written.joined(separator: ","))]}
            """
    }

    static func rules(_ drafts: [RuleDraft]) throws -> SigningRules { try SigningRules(Array(document(drafts).utf8)) }
}

/// An operation, and what its generator knows about it without decoding it.
struct OperationDraft {
    /// By the field of a rule that must name them.
    var facts: [String: String] = [:]
    var value = 0
    var tokens = 0
    var fee = 0
    var isReadable = true
    var json = ""
}

extension SeededGenerator {
    private mutating func one<Value>(_ values: [Value]) -> Value { values[Int(next() % UInt64(values.count))] }
    private mutating func some(_ values: [String]) -> [String] { one([values, values, [values[0]], [values[1]]]) }
    private mutating func maybe(_ values: [String]) -> [String]? { one([nil, values]) }
    private mutating func kind() -> String {
        one(Array(repeating: "transaction", count: 8) + ["message", "typed_data", "digest", "export"])
    }
    private mutating func chain(for kind: String) -> String {
        ["transaction", "message"].contains(kind)
            ? one(["ethereum", "ethereum", "solana"]) : kind == "digest" ? "tron" : "ethereum"
    }

    mutating func rule() -> RuleDraft {
        let kind = kind()
        let chain = chain(for: kind)
        var rule: RuleDraft = ["callers": some(World.callers), "seed_types": some(["hot", "cold"]), "allows": [kind]]
        (rule["wallets"], rule["approvals"]) = (maybe(some(World.wallets)), maybe(["2"]))
        guard kind != "export" else { return rule.merging(["recipients": some(World.recipients)]) { $1 } }
        rule["chain"] = [chain]
        if kind == "typed_data" {
            (rule["chain_ids"], rule["contract"]) = (some(["1", "5"]), [one(World.addresses(chain))])
            rule["primary_type"] = [one(["Permit", "Order"])]
        }
        guard kind == "transaction" else { return rule }
        let isForTokens = one([true, false])
        rule["to"] = maybe(some(World.addresses(chain)))
        rule["max_value"] = maybe([one(["0", "10"])])
        if chain == "ethereum" { rule["chain_ids"] = maybe(some(["1", "5"])) }
        if isForTokens { rule["contract"] = [one(World.addresses(chain))] }
        if isForTokens, chain == "ethereum" { rule["method"] = [one(World.methods)] }
        if rule["approvals"] == nil || one([true, false]) {
            rule[isForTokens ? "max_amount" : "max_value"] = [one(["10", "11"])]
            rule["max_fee"] = [one(["4999", "5000", "199999", "200000", "200000"])]
        }
        return rule
    }

    mutating func operation() -> OperationDraft {
        let kind = kind()
        let chain = chain(for: kind)
        let (wallet, id) = (one(["hot", "cold"] + World.wallets), one(["1", "5"]))
        var draft = OperationDraft(facts: [
            "callers": one(World.callers), "allows": kind, "chain": chain, "chain_ids": id,
        ])
        draft.facts[wallet.count == 64 ? "wallets" : "seed_types"] = wallet
        var content = "\"0x\(World.wallets[0])\""
        if kind == "export" {
            let recipient = one(World.recipients)
            (draft.facts["recipients"], content) = (recipient, "\"\(recipient)\"")
        } else if kind == "typed_data" {
            let (type, contract) = (one(["Permit", "Order"]), one(World.addresses(chain)))
            (draft.facts["primary_type"], draft.facts["contract"]) = (type, contract)
            content = """
                {"types":{"\(type)":[{"name":"a","type":"bool"}],"EIP712Domain":[{"name":"chainId","type":"uint256"},
                {"name":"verifyingContract","type":"address"}]},"primaryType":"\(type)",
                "domain":{"chainId":\(id),"verifyingContract":"\(contract)"},"message":{"a":true}}
                """
        } else if kind == "transaction" {
            let (to, token) = (one(World.addresses(chain)), one([nil, one(World.addresses(chain))]))
            (draft.facts["to"], draft.facts["contract"], draft.isReadable) = (to, token, one(Array(0..<8)) > 0)
            (draft.value, draft.tokens) = (one([0, 0, 0, 10, 11]), token == nil ? 0 : one([10, 11, 12]))
            content = chain == "solana" ? solana(&draft, to, token) : ethereum(&draft, id, to, token)
        }
        let source = wallet.count == 64 ? #""wallet_id":"\#(wallet)""# : #""seed_type":"\#(wallet)","seed_data":"1""#
        draft.json = #"{\#(source),"chain":"\#(chain)","\#(kind == "export" ? "recipient" : kind)":\#(content)}"#
        return draft
    }

    private mutating func ethereum(
        _ draft: inout OperationDraft, _ id: String, _ to: String, _ token: String?
    ) -> String {
        func word(_ digits: some StringProtocol) -> String { String(repeating: "0", count: 64 - digits.count) + digits }
        let (price, method) = (one([1, 2]), one([0, 1]))
        (draft.fee, draft.facts["method"]) = (100_000 * price, token == nil ? nil : World.methods[method])
        let call = ["a9059cbb", "095ea7b3"][method] + word(to.dropFirst(2)) + word(String(draft.tokens, radix: 16))
        return """
            {"chainId":\(id),"nonce":0,"to":"\(token ?? to)","value":\(draft.value),"gas":100000,"gasPrice":\(price),
            "data":"0x\(token == nil ? "" : call)\(draft.isReadable ? "" : "00")"}
            """
    }

    /// Accounts: payer, payee, source of tokens, mint, system program, token program. Coins go in two parts.
    private func solana(_ draft: inout OperationDraft, _ to: String, _ token: String?) -> String {
        func filled(_ byte: UInt8) -> [UInt8] { Array(repeating: byte, count: 32) }
        func amount(_ number: Int) -> [UInt8] { [UInt8(number), 0, 0, 0, 0, 0, 0, 0] }
        let named = [to, token ?? "", "TokenkegQfeZyiNwAJbNbGKPFXCWuBvf9Ss623VQ5DA"].map {
            Base58.usual.decode($0) ?? []
        }
        let hasMint = token != nil && token != to
        var instructions: [[UInt8]] = [draft.value / 2, draft.value - draft.value / 2].map {
            [4, 2, 0, 1, 12, 2, 0, 0, 0] + amount($0)
        }
        let transfer: [UInt8] = [5, 4, 2, hasMint ? 3 : 1, 1, 0, 10, 12]
        if token != nil { instructions.append(transfer + amount(draft.tokens) + [0]) }
        if !draft.isReadable { instructions.append([2, 0, 0]) }
        let head: [[UInt8]] = [
            [1, 0, 2, 6], filled(7), named[0], filled(8), hasMint ? named[1] : filled(9), filled(0), named[2],
            filled(3),
            [UInt8(instructions.count)],
        ]
        draft.fee = 5000
        return "\"\(Base64.encode((head + instructions).flatMap(\.self)))\""
    }
}
