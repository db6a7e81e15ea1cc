// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Primitives
import TextFormats
import VectorKit

/// What a generated request does, as its generator knows without decoding it.
struct Deed {
    enum Form: CaseIterable {
        case payment, transfer, supply, unknownCall, deployment, authorization
        case permit, safePayment, safeTransfer, safeDelegateCall, order
        case bitcoin, solana
    }

    var form: Form
    var chainID = 1
    /// Places in ``Cast/people``.
    var receivers = [0]
    /// The place of the token, or of the called contract, in ``Cast/tokens``.
    var token = 0
    var coins = 0
    var tokens = 0
    var fee = 0
    var memo: String?
    /// The word of `also` that it needs.
    var feature: String?
    /// Solana: whether it calls a program that the enclave cannot read.
    var callsProgram = false
    var isDurable = false

    var chain: String { form == .bitcoin ? "bitcoin" : form == .solana ? "solana" : "ethereum" }
}

/// A generated rule. Amounts are in the smallest unit on chain 1.
struct Sketch {
    enum Form: CaseIterable {
        case payment, transfer, supply, anyCall, deployment, authorization, permit, safe, order, bitcoin, solana
    }

    var form: Form
    var approvals = false
    var chainIDs: [Int]?
    var to: [Int]?
    var token: Int?
    var maxValue: Int?
    var maxAmount: Int?
    var maxFee: Int?
    /// Whether `max_amount`, or the argument's `max`, has the token's symbol.
    var hasSymbol = false
    var memo = false
    var also = false
    var delegate = false
    var programs: String?

    var chain: String { form == .bitcoin ? "bitcoin" : form == .solana ? "solana" : "ethereum" }
}

/// The people, tokens and programs of generated rules and requests.
enum Cast {
    static let people = ["Ann", "Ben", "Exchange"]
    /// The last of the people demands it.
    static let tag = "customer 7"
    static let symbols = ["USD", "EUR"]
    static let program = Base58.usual.encode(bytes(0x77, on: "solana"))
    static let safe = text(0x5A, on: "ethereum")
    static let supply = "supply(address onBehalfOf,(uint256 amount,bool isFinal) order)"

    static func bytes(_ byte: UInt8, on chain: String) -> [UInt8] {
        Array(repeating: byte, count: chain == "solana" ? 32 : 20)
    }

    static func text(_ byte: UInt8, on chain: String) -> String {
        switch chain {
        case "solana": Base58.usual.encode(bytes(byte, on: chain))
        case "bitcoin":
            Base58.usual.encode(
                [0] + bytes(byte, on: chain) + ChainHash.hash256([0] + bytes(byte, on: chain)).prefix(4))
        default: "0x" + Hex.encode(bytes(byte, on: chain))
        }
    }

    static func person(_ place: Int) -> UInt8 { UInt8(0x11 + place) }
    static func token(_ place: Int) -> UInt8 { UInt8(0x21 + place) }

    /// A token has one decimal on chain 1 and on Solana, and two on chain 5.
    static func document(_ sketches: [Sketch]) -> [UInt8] {
        let assets = symbols.enumerated().flatMap { place, symbol in
            [
                ("ethereum", #""chain_id":1,"decimals":1"#), ("ethereum", #""chain_id":5,"decimals":2"#),
                ("solana", #""decimals":1"#),
            ].map {
                #"{"symbol":"\#(symbol)","chain":"\#($0)","contract":"\#(text(token(place), on: $0))",\#($1)}"#
            }
        }
        let addresses = people.enumerated().flatMap { place, name in
            ["ethereum", "bitcoin", "solana"].map { chain in
                let memo = place == 2 ? #","memo":"\#(tag)""# : ""
                return
                    #"{"name":"\#(name)","chain":"\#(chain)","address":"\#(text(person(place), on: chain))"\#(memo)}"#
            }
        }
        let document = """
            {"format":"renclave/rules/v1","quorum_key":"\(World.wallets[0])","namespace":"test","version":1,
            "valid_until":"2100-01-01","callers":[{"name":"app","public_key":"\(World.recipients[0].prefix(130))"}],
            "assets":[\(assets.joined(separator: ","))],"addresses":[\(addresses.joined(separator: ","))],
            "rules":[\(sketches.enumerated().map { $1.json(name: "\($0)") }.joined(separator: ","))]}
            """
        return Array(document.utf8)
    }
}

extension Sketch {
    private var amount: String? {
        maxAmount.map { hasSymbol ? "\($0 / 10).\($0 % 10) \(Cast.symbols[token ?? 0])" : "\($0)" }
    }

    func json(name: String) -> String {
        var fields = [#""name":"\#(name)","callers":["app"],"seed_types":["hot"],"chain":"\#(chain)""#]
        func add(_ name: String, text: String?) { if let text { fields.append(#""\#(name)":"\#(text)""#) } }
        func add(_ name: String, _ json: String?) { if let json { fields.append(#""\#(name)":\#(json)"#) } }
        let isTyped = [.permit, .safe, .order].contains(form)
        let kind = isTyped ? "typed_data" : form == .deployment ? "deploy" : "transaction"
        add("allows", "\(form == .authorization ? ["delegate"] : [kind] + (delegate ? ["delegate"] : []))")
        add("approvals", approvals ? "2" : nil)
        add("chain_ids", chainIDs?.description)
        add("to", to?.map { Cast.people[$0] }.description)
        add("contract", text: form == .safe ? Cast.safe : token.map { Cast.symbols[$0] })
        add("method", text: [.transfer: "transfer(address,uint256)", .supply: Cast.supply, .anyCall: "*"][form])
        add("primary_type", text: [.permit: "Permit", .safe: "SafeTx", .order: "Order"][form])
        add("max_value", text: maxValue?.description)
        add("max_fee", text: maxFee?.description)
        add("memo", memo ? "true" : nil)
        add("also", also ? "\([["bitcoin": "foreign_inputs", "solana": "accounts"][chain] ?? "blobs"])" : nil)
        add("programs", programs.map { "\([$0])" })
        let limit =
            #"{"max":"\#(amount ?? "")"\#(form == .supply ? #","spends":"\#(Cast.symbols[token ?? 0])""# : "")}"#
        switch form {
        case .supply: add("arguments", #"{"onBehalfOf":{"in":["Ann"]},"order.amount":\#(limit),"1.1":"any"}"#)
        case .order: add("arguments", #"{"taker":{"in":["Ann"]},"amounts":{"each":\#(limit)}}"#)
        default: add("max_amount", text: amount)
        }
        return "{\(fields.joined(separator: ","))}"
    }
}

extension SeededGenerator {
    private mutating func pick<Value>(_ values: Value...) -> Value { values[Int(next() % UInt64(values.count))] }
    private mutating func place(below count: Int) -> Int { Int(next() % UInt64(count)) }

    mutating func sketch() -> Sketch {
        var rule = Sketch(form: Sketch.Form.allCases[place(below: Sketch.Form.allCases.count)])
        let form = rule.form
        let isTyped = [.permit, .safe, .order].contains(form)
        rule.approvals = form == .authorization || pick(false, false, true)
        let hasLimits = !rule.approvals || pick(true, false)
        if rule.chain == "ethereum" { rule.chainIDs = pick([1], [1, 5], isTyped ? [5] : nil) }
        if ![.supply, .anyCall, .deployment, .order].contains(form) { rule.to = pick(nil, [0], [0, 1], [1, 2]) }
        if [.transfer, .supply, .permit, .order].contains(form) { rule.token = pick(0, 1) }
        if form == .anyCall { rule.token = rule.approvals ? pick(nil, 0) : pick(0, 1) }
        if form == .solana { rule.token = pick(nil, 0, 1) }
        rule.hasSymbol = form == .safe || pick(true, false)
        if [.supply, .order].contains(form) || form == .safe && pick(true, false) { rule.maxAmount = pick(10, 11) }
        if hasLimits, [.transfer, .permit].contains(form) || form == .solana && rule.token != nil {
            rule.maxAmount = pick(10, 11)
        }
        let needsValue = [.payment, .bitcoin].contains(form) || form == .solana && rule.token == nil
        if hasLimits, ![.authorization, .permit, .order].contains(form) {
            rule.maxValue = pick(10, 11, needsValue ? 0 : nil)
        }
        if hasLimits, !isTyped, form != .authorization { rule.maxFee = pick(150_000, 300_000) }
        rule.memo = [.transfer, .supply, .safe, .bitcoin].contains(form) && pick(true, false, false)
        rule.also = !isTyped && ![.deployment, .authorization].contains(form) && pick(true, false, false)
        rule.delegate = form == .safe && rule.approvals && pick(true, false)
        if form == .solana { rule.programs = pick(nil, nil, Cast.program, rule.approvals ? "*" : nil) }
        return rule
    }

    mutating func deed() -> Deed {
        var deed = Deed(form: Deed.Form.allCases[place(below: Deed.Form.allCases.count)])
        let form = deed.form
        deed.chainID = pick(1, 1, 5)
        deed.receivers = deed.chain == "ethereum" ? [pick(0, 0, 1, 2)] : pick([0], [1], [2], [0, 1], [1, 2])
        deed.token = pick(0, 1)
        if ![.authorization, .permit, .order, .safeDelegateCall].contains(form) {
            deed.coins = pick(0, 0, 0, 10, 11, 12)
        }
        if [.transfer, .supply, .permit, .safeTransfer, .order].contains(form) {
            deed.tokens = pick(10, 11, 12, 100, 110)
        }
        if form == .solana { deed.tokens = pick(0, 0, 10, 11, 12) }
        if [.transfer, .supply, .safeTransfer, .bitcoin, .solana].contains(form) {
            deed.memo = pick(nil, nil, Cast.tag, "other")
        }
        if [.payment, .transfer, .supply, .unknownCall].contains(form) { deed.feature = pick(nil, nil, nil, "blobs") }
        if form == .bitcoin { deed.feature = pick(nil, nil, "foreign_inputs") }
        if form == .solana { deed.feature = pick(nil, nil, "accounts") }
        deed.callsProgram = form == .solana && pick(true, false, false)
        deed.isDurable = pick(true, false)
        if [.payment, .transfer, .supply, .unknownCall, .deployment, .bitcoin, .solana].contains(form) {
            deed.fee = pick(150_000, 150_000, 150_001, 300_000, 300_001)
        }
        return deed
    }
}
