// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Rules
import TextFormats
import VectorKit

// Writes the rules of a scene. The frozen verdicts depend on every random number that is drawn here.
extension Scene {
    private static let changeableFields = [
        "allows", "also", "approvals", "approvers", "arguments", "budgets", "callers", "chain", "chain_ids",
        "contract", "descriptor", "domain", "max_amount", "max_fee", "max_value", "memo", "method", "passkeys",
        "primary_type", "programs", "recipients", "seed_types", "to",
    ]
    private static let kinds = [
        "transaction", "message", "typed_data", "digest", "deploy", "delegate", "unread", "export",
    ]

    /// A rule that is likely to load, and to match one of the models.
    mutating func newRule(named name: String) -> Fields {
        let model = models[random.oneIn(4) ? 1 : 0]
        var rule: Fields = ["name": .string(name), "allows": .texts(allows(model))]
        for field in ["callers", "seed_types"] + fittingFields(for: model) { rule[field] = value(of: field, model) }
        return rule
    }

    /// Removes a field, gives one a new value, adds any, or adds what the other model needs.
    mutating func change(_ rule: inout Fields) {
        let present = Self.changeableFields.filter { rule[$0] != nil }
        let model = random.any(of: models)
        switch random.next() % 8 {
        case 0, 1: rule[random.any(of: present)] = nil
        case 2, 3, 4:
            let field = random.any(of: present)
            rule[field] = value(of: field, model)
        case 5, 6:
            let field = random.any(of: Self.changeableFields)
            rule[field] = value(of: field, model)
        default:
            guard case .array(let words) = rule["allows"] else { return }
            for field in fittingFields(for: models[1]) where rule[field] == nil && !random.oneIn(4) {
                rule[field] = value(of: field, models[1])
            }
            rule["allows"] = .array(words + allows(models[1]).map(JSONValue.string))
        }
    }

    private mutating func allows(_ model: Specimen) -> [String] {
        let subject = OperationKind(subjectOf: model.use).word
        guard let intent = model.use.intent, intent.kind != .authorization else { return [subject] }
        var words = intent.delegations.isEmpty ? [] : ["delegate"]
        if model.isUnread { words.append("unread") }
        return words + (words.isEmpty || random.oneIn(3) ? [subject] : [])
    }

    private mutating func fittingFields(for model: Specimen) -> [String] {
        guard let intent = model.use.intent else { return ["recipients"] + (random.oneIn(4) ? [] : ["approvals"]) }
        let isCountable = [.transaction, .typedData].contains(intent.kind) && model.programs.isEmpty
        let needsApprovals = model.isUnread || !intent.delegations.isEmpty
        let control =
            needsApprovals ? "approvals" : random.any(of: ["approvals", "limits", isCountable ? "budgets" : "limits"])
        var fields = ["chain"] + (control == "limits" ? [] : [control])
        if control == "approvals", !needsApprovals, random.oneIn(3) { fields += ["approvers", "passkeys"] }
        if intent.kind == .authorization, random.oneIn(2) { fields.append("to") }
        guard intent.kind == .transaction || intent.kind == .typedData else { return fields }

        let isTyped = intent.kind == .typedData
        let namesDomain = isTyped && (intent.chainID == nil || intent.typedMessage?.contract == nil || random.oneIn(6))
        if isTyped { fields += ["primary_type"] + (namesDomain ? ["domain"] : ["chain_ids", "contract"]) }
        // A draw for Aptos would change the documents of the frozen verdicts. It gets the field as a flaw.
        if network.family.chainIDs != nil, network.name != "aptos", !isTyped, control == "budgets" || random.oneIn(2) {
            fields.append("chain_ids")
        }
        if !isTyped, control == "limits" || random.oneIn(2) { fields.append("max_fee") }
        if model.isUnread { return fields }
        if !intent.features.isEmpty, !random.oneIn(6) { fields.append("also") }
        if !model.programs.isEmpty { fields.append("programs") }
        if model.descriptor != nil { fields.append("descriptor") }
        if !intent.memos.isEmpty, random.oneIn(2) { fields.append("memo") }
        return fields + effectFields(for: model, intent, needsLimits: control == "limits")
    }

    private mutating func effectFields(for model: Specimen, _ intent: Intent, needsLimits: Bool) -> [String] {
        let (isTyped, isSafe) = (intent.kind == .typedData, intent.typedMessage?.primaryType == TypedMessage.safeType)
        let callsToken = intent.calls.first?.isOfToken == true
        let namesMethod =
            !intent.calls.isEmpty && intent.delegations.isEmpty && !(isSafe && callsToken && random.oneIn(2))
        let isOtherMethod = namesMethod && !callsToken
        var fields = namesMethod ? ["method"] + (isTyped ? [] : ["contract"]) : []
        if model.callsSupply || isTyped && !isSafe && random.oneIn(3) { fields.append("arguments") }
        if isOtherMethod ? isSafe : !model.receivers.isEmpty && random.oneIn(2) { fields.append("to") }
        if !model.tokens.isEmpty, !intent.spending.isEmpty, !isOtherMethod {
            if needsLimits || random.oneIn(2) { fields.append("max_amount") }
            if network.family.tokens == .byInstruction, random.oneIn(2) { fields.append("contract") }
        }
        let isForCoins = !namesMethod && !fields.contains("max_amount")
        if !isTyped || isSafe, isForCoins ? needsLimits || random.oneIn(2) : model.coins != .zero {
            fields.append("max_value")
        }
        return fields
    }

    // MARK: Values

    mutating func value(of field: String, _ model: Specimen) -> JSONValue? {
        let intent = model.use.intent
        switch field {
        case "callers": return .texts(random.any(of: [["app"], ["app"], ["app"], ["app", "other"], ["other"]]))
        case "seed_types": return .texts(random.any(of: [["hot"], ["hot"], ["hot"], ["hot", "cold"]]))
        case "allows": return .texts(allows(model) + [random.any(of: Self.kinds)])
        case "chain": return .string(random.oneIn(40) ? random.any(of: Network.all).name : network.name)
        case "approvals": return .number(random.any(of: [1, 2, 2]))
        case "approvers":
            return .texts(random.any(of: [["alice", "bob"], ["alice", "dora"], ["alice", "bob", "erik"]]))
        case "passkeys": return .number(random.any(of: [0, 1]))
        case "recipients": return .texts(random.any(of: [[World.recipients[0]], World.recipients]))
        case "memo": return .bool(!random.oneIn(8))
        case "descriptor": return .string(model.descriptor ?? "wsh()")
        case "primary_type": return .string(intent?.typedMessage?.primaryType ?? random.any(of: ["Permit", "SafeTx"]))
        case "programs": return .texts(random.oneIn(5) || model.programs.isEmpty ? ["*"] : model.programs)
        case "also":
            let own = intent?.features.map(\.rawValue).sorted() ?? []
            let words = network.family.features.filter { $0 != .staking } + [.staking]
            return .texts(own.isEmpty ? [random.any(of: words).rawValue] : own)
        case "chain_ids":
            let own = [intent?.chainID ?? .number(Amount(1))]
            return .array((chains.isEmpty || random.oneIn(2) ? own : chains).map(\.json))
        case "max_value": return limit(near: model.coins, coin, decimals: network.coin.decimals)
        case "max_fee": return limit(near: model.fee, coin, decimals: network.coin.decimals)
        case "max_amount": return tokenLimit(for: model, mustHaveSymbol: intent?.kind == .typedData)
        default: return naming(field, model)
        }
    }

    /// The fields that name what the model has.
    private mutating func naming(_ field: String, _ model: Specimen) -> JSONValue? {
        let intent = model.use.intent
        switch field {
        case "budgets":
            let symbols =
                (random.oneIn(6) ? [] : [coin]) + (random.oneIn(3) ? ["POL"] : [])
                + tokens.filter { model.tokens.contains($0.contract) || random.oneIn(4) }.map(\.symbol)
            let period = random.any(of: ["daily", "daily", "hourly"])
            let names = symbols.map { "\(period) \($0)" }
            return .texts(names.filter { name in budgets.contains { $0["name"] == .string(name) } })
        case "contract":
            let contract = intent?.typedMessage?.contract ?? intent?.calls.first?.contract ?? model.tokens.first
            return (contract ?? model.receivers.first).map { .string("\($0)") }
        case "method":
            let own = model.callsSupply ? Cast.supply : intent?.calls.first.map { $0.method ?? "*" }
            return .string(random.oneIn(10) ? "*" : own ?? TokenMethod.transfer.rawValue)
        case "to":
            if !addresses.isEmpty, random.oneIn(2), let name = random.any(of: addresses)["name"] { return [name] }
            let called = intent?.calls.filter { !$0.isOfToken || random.oneIn(8) }.map(\.contract) ?? []
            let more = random.oneIn(3) ? models[1].receivers : []
            return .texts((called + model.receivers + more).map(\.description))
        case "domain":
            let fields = intent?.typedMessage?.domain ?? []
            return .object(fields.map { JSONMember(name: $0.name, value: .string($0.value.written ?? "")) })
        default: return arguments(for: model)
        }
    }

    private mutating func arguments(for model: Specimen) -> JSONValue {
        if model.callsSupply {
            var amount: Fields = random.oneIn(3) ? [:] : ["max": .string(random.any(of: ["100", "300"]))]
            if !random.oneIn(3) { amount["spends"] = token(of: model).map { .string($0.symbol) } }
            return .sorted(["0": "any", "order.amount": amount.isEmpty ? "any" : .sorted(amount), "1.1": "any"])
        }
        guard let message = model.use.intent?.typedMessage, model.use.intent?.calls.isEmpty == true else {
            return .sorted(["0": "any", "1": .sorted(["max": .string(random.any(of: ["99", "100"]))])])
        }
        let entries = message.fields.map { field in
            guard let text = field.value.written, random.oneIn(3) else { return (field.name, JSONValue.string("any")) }
            return (field.name, .sorted(["in": [.string(text)]]))
        }
        return .sorted(Fields(entries) { first, _ in first })
    }

    private func token(of model: Specimen) -> Token? { tokens.first { model.tokens.contains($0.contract) } }

    private mutating func tokenLimit(for model: Specimen, mustHaveSymbol: Bool) -> JSONValue {
        let token = token(of: model) ?? tokens.first
        return limit(near: model.tokenAmount, token?.symbol ?? coin, decimals: token?.decimals ?? 0, mustHaveSymbol)
    }

    private mutating func limit(
        near amount: Amount, _ symbol: String, decimals: Int, _ mustHaveSymbol: Bool = false
    ) -> JSONValue {
        let choices = [amount, amount, amount.times(3), amount.reduced(by: Amount(1)), amount.times(3, plus: 50)]
        let most = min(random.oneIn(20) ? .zero : random.any(of: choices), .highest)
        let hasSymbol = mustHaveSymbol ? !random.oneIn(5) : random.oneIn(2)
        return .string(hasSymbol ? "\(most.text(decimals: decimals)) \(symbol)" : "\(most)")
    }
}

extension Specimen {
    fileprivate var isUnread: Bool {
        guard let intent = use.intent, intent.kind == .transaction else { return false }
        return intent.unread.contains { if case .everything = $0.reach { true } else { false } }
    }

    fileprivate var programs: [String] {
        (use.intent?.unread ?? []).compactMap {
            if case .instruction(let instruction) = $0.reach { instruction.program.description } else { nil }
        }
    }
}

extension Value {
    /// As a rule names it; nil for arrays and structs.
    fileprivate var written: String? {
        switch self {
        case .number(let number): number.description
        case .address(let address): address.description
        case .text(let text): String(decoding: text, as: UTF8.self)
        case .bytes(let bytes): "0x" + Hex.encode(bytes)
        case .truth, .list, .tuple: nil
        }
    }
}
