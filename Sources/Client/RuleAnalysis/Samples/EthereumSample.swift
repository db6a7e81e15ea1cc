// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Chains
import Contract
import Intent
import Networks
import Rules
import TextFormats

/// A transaction or typed data that takes as much as one part of a rule permits.
struct EthereumSample {
    private static let thief = made(0xEE)
    private static let payer = made(0xAA)
    /// Stands for every chain. No rule is likely to name it.
    private static let unusualChain = Amount(987_654_321)
    /// Stands for any amount.
    private static let plenty = Amount(1_000_000_000_000_000).times(1_000_000_000)
    /// A method with more values gets no sample.
    private static let mostValues = 1024

    private let part: RuleShape
    private let methodForAnyCall: TokenMethod

    /// - Parameter methodForAnyCall: `transfer` or `approve`; what the sample calls if the rule permits any method.
    init(_ part: RuleShape, methodForAnyCall: TokenMethod = .transfer) {
        self.part = part
        self.methodForAnyCall = methodForAnyCall
    }

    private static func made(_ byte: UInt8) -> Address {
        EthereumAddress(filledWith: byte).neutral
    }

    private var payee: Payee { part.samplePayees?.first ?? Payee(Self.thief, memo: nil) }
    private var tokens: Amount { part.tokens ?? Self.plenty }

    // MARK: Transactions

    var transaction: JSONValue? {
        let isDeployment = part.subject == .deploy
        guard let data = isDeployment ? [0] : callData else { return nil }
        let fee = part.fee ?? Self.plenty
        // A usual amount of gas that divides the fee, so that the sample costs exactly the limit.
        let usual: UInt32 = data.isEmpty ? 21_000 : 100_000
        let gas = (usual...usual + 4000).first { fee.divided(by: $0).remainder == 0 } ?? 1
        let hasBlob = !isDeployment && part.features.contains(.blobs)
        let price = JSONValue.string("\(fee.divided(by: gas).quotient)")
        let usesPayer = part.cancelling == .only || part.arguments.contains { $0.choices?.contains(.payer) == true }
        return .fields([
            "chainId": .string("\(part.chainID?.number ?? Self.unusualChain)"), "nonce": 0,
            "from": usesPayer ? .string("\(Self.payer)") : nil, "to": isDeployment ? nil : .string("\(target)"),
            "value": .string("\(part.coins ?? Self.plenty)"), "gas": .number(gas),
            "maxFeePerGas": price, "maxPriorityFeePerGas": price, "maxFeePerBlobGas": hasBlob ? 0 : nil,
            "blobVersionedHashes": hasBlob ? [Self.json(.bytes(Array(repeating: 1, count: 32)))] : nil,

            "data": data.isEmpty ? nil : Self.json(.bytes(data)),
        ])
    }

    private var target: Address {
        if part.cancelling == .only { return Self.payer }
        return part.kind.transactions.isCall ? part.contract ?? Self.thief : payee.address
    }

    private var callData: [UInt8]? {
        let method = part.kind.transactions
        guard method.isCall, part.cancelling != .only else { return [] }
        guard let signature = method.signature else { return Self.call(methodForAnyCall, Self.plenty, to: Self.thief) }
        var hints: [ArgumentPath: Value] = [:]
        if method.isPayment, let amount = signature.parameters.last, let receiver = signature.parameters.dropLast().last
        {
            hints[[.field(amount.name)]] = .number(Integer(tokens))
            hints[[.field(receiver.name)]] = .address(part.kind.typedData == .safeCalls ? Self.thief : payee.address)
        }
        let type = ABIType.tuple(signature.parameters)
        guard Self.valueCount(of: type) <= Self.mostValues else { return nil }
        return value(of: type, at: [], hints).map { signature.selector + type.encode($0) + (part.sampleMemo ?? []) }
    }

    /// With one element in each dynamic array. It stops counting above the limit.
    private static func valueCount(of type: ABIType) -> Int {
        switch type {
        case .tuple(let fields): fields.map { valueCount(of: $0.type) }.reduce(0, +)
        case .array(let element, let count):
            min(count ?? 1, mostValues + 1) * min(valueCount(of: element), mostValues + 1)
        case .bool, .address, .string, .bytes, .unsigned, .signed: 1
        }
    }

    private static func call(_ method: TokenMethod, _ amount: Amount, to receiver: Address) -> [UInt8]? {
        (try? MethodSignature(method.rawValue)).map {
            $0.selector + Amount(bytes: receiver.bytes).word + amount.word
        }
    }

    /// A value that the rule's entries permit; amounts are as high as they may be.
    private func value(of type: ABIType, at path: ArgumentPath, _ hints: [ArgumentPath: Value]) -> Value? {
        let bound = part.arguments.first { $0.path == path }
        switch type {
        case .tuple(let fields):
            let values = fields.compactMap { field in
                value(of: field.type, at: path + [.field(field.name)], hints).map { NamedValue(field.name, $0) }
            }
            return values.count == fields.count ? .tuple(values) : nil
        case .array(let element, let count):
            guard let value = value(of: element, at: path + [.each], hints) else {
                return nil
            }
            return .list(Array(repeating: value, count: count ?? 1))
        case .unsigned, .signed:
            if let negative = bound?.negativeNumber(on: part.chainID) { return .number(negative) }
            let wanted = hints[path]?.asAmount ?? (bound?.spends.isEmpty == false ? tokens : nil)
            guard let highest = [wanted, part.highest(at: path)].compactMap(\.self).min() else {
                return .number(bound?.lowest?.value(on: part.chainID) ?? Integer(.zero))
            }
            return .number(Integer(highest))
        case .address where bound?.choices?.contains(.payer) == true && listed(bound, type) == nil:
            return .address(part.kind.isForSafe ? part.contract ?? Self.payer : Self.payer)
        case .address: return listed(bound, type) ?? hints[path] ?? .address(Self.thief)
        case .bool: return listed(bound, type) ?? .truth(true)
        case .bytes(let count):
            return listed(bound, type) ?? hints[path] ?? .bytes(Array(repeating: 0, count: count ?? 0))
        case .string: return listed(bound, type) ?? .text([])
        }
    }

    private func listed(_ bound: ArgumentBound?, _ type: ABIType) -> Value? {
        let values = bound?.listedValues.filter { $0.isOfKind(type) }
        return values?.min { Self.json($0).compact().lexicographicallyPrecedes(Self.json($1).compact()) }
    }

    // MARK: Typed data

    var typedData: JSONValue? {
        guard let name = part.kind.primaryType else { return nil }
        let text = TypedMessage.knownTypes.last { $0.hasPrefix("\(name)(") } ?? MadeUpType(name, for: part).text
        let structs = Self.structs(in: text)
        guard let type = Self.type(name[...], among: structs), let hints, let message = value(of: type, at: [], hints)
        else { return nil }
        let domain =
            part.domain ?? [
                NamedValue("chainId", .number(Integer(part.chainID?.number ?? Self.unusualChain))),
                NamedValue("verifyingContract", .address(part.contract ?? Self.thief)),
            ]
        let declared = structs.map { name, fields in
            JSONMember(
                name: String(name),
                value: .array(
                    fields.map { .fields(["name": .string(String($0.name)), "type": .string(String($0.type))]) }))
        }
        return .fields([
            "types": .object(declared), "primaryType": .string(name), "domain": Self.json(.tuple(domain)),
            "message": Self.json(message),
        ])
    }

    private typealias Struct = (name: Substring, fields: [(type: Substring, name: Substring)])

    private static func structs(in text: String) -> [Struct] {
        text.split(separator: ")").map { declaration in
            let parts = declaration.split(separator: "(")
            let fields = parts.dropFirst().flatMap { $0.split(separator: ",") }.map { $0.split(separator: " ") }
            return (parts.first ?? "", fields.map { ($0.first ?? "", $0.last ?? "") })
        }
    }

    private static func type(_ name: Substring, among structs: [Struct]) -> ABIType? {
        if name.hasSuffix("[]") { return type(name.dropLast(2), among: structs).map { .array($0, count: nil) } }
        guard let fields = structs.first(where: { $0.name == name })?.fields else { return ABIType(simple: name) }
        return .tuple(
            fields.compactMap { field in
                type(field.type, among: structs.filter { $0.name != name }).map { ABIParameter(String(field.name), $0) }
            })
    }

    /// The fields of known types that say who gets how much of which token.
    private var hints: [ArgumentPath: Value]? {
        guard !part.kind.isForSafe else { return hintsForSafe }
        let (amount, token) = (Value.number(Integer(tokens)), Value.address(part.token ?? Self.made(0xCC)))
        var hints: [ArgumentPath: Value] = [
            [.field("value")]: amount, [.field("spender")]: .address(payee.address),
            [.field("to")]: .address(payee.address),
        ]
        for start in ["details", "permitted"].flatMap({ [[ArgumentStep.field($0)], [.field($0), .each]] }) {
            hints[start + [.field("amount")]] = amount
            hints[start + [.field("token")]] = token
        }
        return hints
    }

    private var hintsForSafe: [ArgumentPath: Value]? {
        // A sample is one call, which can cost less than a batch.
        guard part.mostCalls == 1 || part.arguments.isEmpty else { return nil }
        var (target, data) = (payee.address, [UInt8]?([]))
        var coins = part.coins ?? Self.plenty
        if part.canPaySeveral, let other = part.samplePayees?.dropFirst().first {
            data = Self.call(.transfer, .zero, to: other.address)
        } else if part.kind.transactions.isCall {
            data = callData
            if part.kind.typedData != .safeCalls { target = part.token ?? Self.made(0xCC) }
        } else if tokens != .zero, part.token != nil || payee.memo != nil || coins == .zero {
            target = part.token ?? Self.made(0xCC)
            // A contract that the rule does not name gets no coins.
            if part.token == nil { coins = .zero }
            data = Self.call(.transfer, tokens, to: payee.address).map { $0 + (part.sampleMemo ?? []) }
        }
        return data.map { data in
            [
                [.field("to")]: .address(target), [.field("value")]: .number(Integer(coins)),
                [.field("data")]: .bytes(data),
            ]
        }
    }

    private static func json(_ value: Value) -> JSONValue {
        switch value {
        case .number(let number): .string(number.description)
        case .truth(let truth): .bool(truth)
        case .address(let address): .string(address.description)
        case .bytes(let bytes): .string("0x" + Hex.encode(bytes))
        case .text(let text): .string(String(decoding: text, as: UTF8.self))
        case .list(let values): .array(values.map(json))
        case .tuple(let fields): .object(fields.map { JSONMember(name: $0.name, value: json($0.value)) })
        }
    }
}
