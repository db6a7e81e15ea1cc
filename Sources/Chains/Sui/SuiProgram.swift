// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent

/// The inputs and the commands of a transaction.
///
/// It does not say what an object is worth, and a call can change an input or a coin for the commands after it. So it
/// is read only if it does nothing but split amounts from the gas coin, and send those.
struct SuiProgram {
    private enum Argument: Hashable {
        case gasCoin
        case input(Int)
        /// A command's only result is its first.
        case result(command: Int, place: Int)
    }

    private enum Command {
        case transfer([Argument], to: Argument)
        case split(Argument, amounts: [Argument])
        case call(MoveName)
        case other
    }

    /// nil for an object, and for a withdrawal from a balance.
    private let inputs: [[UInt8]?]
    private let commands: [Command]

    init(_ reader: inout TransactionReader) throws {
        inputs = try reader.vector(Self.input)
        commands = try reader.vector(Self.command)
        try Effects.requireFew(commands.count)
    }

    func effects(bytes: [UInt8]) throws -> Effects {
        if let payments = try payments() { return payments }
        var effects = Effects()
        var callsOfAliases = 0
        for case .call(let function) in commands {
            effects.details.append(Detail("Function", text: Array(function.text.utf8)))
            if function.package == .move(system: 2), function.module == "address_alias" { callsOfAliases += 1 }
        }
        if callsOfAliases == commands.count {
            effects.details.append(Detail("Program", data: bytes))
            effects.handOver(to: nil, "changes the aliases that can sign for the address")
            return effects
        }
        effects.unread("a program with more than plain payments of SUI", bytes, handsOver: callsOfAliases > 0)
        return effects
    }

    /// nil if it does anything else.
    private func payments() throws -> Effects? {
        var effects = Effects()
        var coins: [Argument: UInt64] = [:]
        for (index, command) in commands.enumerated() {
            switch command {
            case .split(.gasCoin, let amounts):
                for (place, amount) in amounts.enumerated() {
                    guard let bytes = value(of: amount, count: 8) else { return nil }
                    coins[.result(command: index, place: place)] = Amount(bytes: bytes.reversed()).low
                }
            case .transfer(let objects, let receiver):
                guard let bytes = value(of: receiver, count: 32) else { return nil }
                for object in objects {
                    guard let amount = coins.removeValue(forKey: object) else { return nil }
                    try effects.pay(Money(coins: amount), to: .move(bytes), place: "commands[\(index)]")
                }
            case .split, .call, .other: return nil
            }
        }
        return coins.isEmpty ? effects : nil
    }

    private func value(of argument: Argument, count: Int) -> [UInt8]? {
        guard case .input(let index) = argument, index < inputs.count, inputs[index]?.count == count else { return nil }
        return inputs[index]
    }

    // MARK: Reading

    private static func input(_ reader: inout TransactionReader) throws -> [UInt8]? {
        switch try reader.varint() {
        case 0: return try reader.counted()
        case 1:
            switch try reader.varint() {
            case 0, 2: _ = try reader.objectReference()
            case 1:
                // A shared object has an id, its first version, and one of three ways in which it may change.
                let (_, access) = try (reader.take(40), reader.varint())
                guard access <= 2 else { throw RequestError.unknown("kind of access to an object", access) }
            case let number: throw RequestError.unknown("kind of object", number)
            }
        case 2:
            // The most that is taken, the type of the balance, and whose it is: the sender's, the sponsor's, or that
            // of a funder who has given the sender an allowance.
            let (limit, _, balance, _, source) = try (
                reader.varint(), reader.take(8), reader.varint(), MoveType(&reader, of: .sui), reader.varint()
            )
            guard limit == 0, balance == 0, source <= 2 else {
                throw RequestError.malformed("has an unknown kind of withdrawal")
            }
            if source == 2 { _ = try (reader.moveAddress(), reader.moveAddress()) }
        case let number: throw RequestError.unknown("kind of input", number)
        }
        return nil
    }

    private static func command(_ reader: inout TransactionReader) throws -> Command {
        func skipPackage() throws { _ = try (reader.vector { try $0.counted() }, reader.vector { try $0.take(32) }) }
        switch try reader.varint() {
        case 0:
            let function = try MoveName(&reader, of: .sui)
            _ = try reader.vector(argument)
            return .call(function)
        case 1: return .transfer(try reader.vector(argument), to: try argument(&reader))
        case 2: return .split(try argument(&reader), amounts: try reader.vector(argument))
        case 3: _ = try (argument(&reader), reader.vector(argument)) // MergeCoins
        case 4: try skipPackage() // Publish
        case 5: _ = try (reader.option { try MoveType(&$0, of: .sui) }, reader.vector(argument)) // MakeMoveVec
        case 6: _ = try (skipPackage(), reader.take(32), argument(&reader)) // Upgrade
        case let number: throw RequestError.unknown("command", number)
        }
        return .other
    }

    private static func argument(_ reader: inout TransactionReader) throws -> Argument {
        func index() throws -> Int { Int(try reader.number(UInt16.self)) }
        switch try reader.varint() {
        case 0: return .gasCoin
        case 1: return .input(try index())
        case 2: return .result(command: try index(), place: 0)
        case 3: return .result(command: try index(), place: try index())
        case let number: throw RequestError.unknown("kind of argument", number)
        }
    }
}
