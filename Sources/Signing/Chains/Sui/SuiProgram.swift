// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent

/// The inputs and the commands of a transaction.
struct SuiProgram {
    enum Input {
        case bytes([UInt8])
        /// The network demands that the sender owns it, unless it can never change.
        case ownedObject
        /// From the sender's address balance.
        case withdrawal(UInt64, of: MoveType)
        /// A shared or received object, or a withdrawal from another's balance.
        case other
    }

    enum Argument: Hashable {
        case gasCoin
        case input(Int)
        /// A command's only result is its first.
        case result(command: Int, place: Int)
    }

    enum Command {
        case transfer([Argument], to: Argument)
        case split(Argument, amounts: [Argument])
        case merge([Argument], into: Argument)
        case call(MoveName, [Argument])
        case other
    }

    let inputs: [Input]
    let commands: [Command]

    init(_ reader: inout TransactionReader) throws {
        inputs = try reader.vector(Self.input)
        commands = try reader.vector(Self.command)
        try Effects.requireFew(commands.count)
    }

    func effects(bytes: [UInt8], sender: Address, isSponsored: Bool) throws -> Effects {
        if let payments = SuiPayments(self, sender: sender, isSponsored: isSponsored) { return try payments.effects() }
        var effects = Effects()
        var callsOfAliases = 0
        for case .call(let function, _) in commands {
            effects.details.append(Detail("Function", text: Array(function.text.utf8)))
            if function.package == .move(system: 2), function.module == "address_alias" { callsOfAliases += 1 }
        }
        if callsOfAliases == commands.count {
            effects.details.append(Detail("Program", data: bytes))
            effects.handOver(to: nil, "changes the aliases that can sign for the address")
            return effects
        }
        effects.unread("a program that does more than make plain payments", bytes, handsOver: callsOfAliases > 0)
        return effects
    }

    // MARK: Reading

    private static func input(_ reader: inout TransactionReader) throws -> Input {
        switch try reader.varint() {
        case 0: .bytes(try reader.counted())
        case 1: try object(&reader)
        case 2: try withdrawal(&reader)
        case let number: throw RequestError.unknown("input type", number)
        }
    }

    private static func object(_ reader: inout TransactionReader) throws -> Input {
        switch try reader.varint() {
        case 0:
            _ = try reader.objectReference()
            return .ownedObject
        case 1:
            // A shared object has an id, its first version, and one of three ways in which it may change.
            let (_, access) = try (reader.take(40), reader.varint())
            guard access <= 2 else { throw RequestError.unknown("object access mode", access) }
        case 2: _ = try reader.objectReference()
        case let number: throw RequestError.unknown("object type", number)
        }
        return .other
    }

    /// The amount, the type of the balance, and whose it is: the sender's, the sponsor's, or that of a funder who has
    /// given the sender an allowance.
    private static func withdrawal(_ reader: inout TransactionReader) throws -> Input {
        let (limit, amount, balance, type, source) = try (
            reader.varint(), reader.number(UInt64.self), reader.varint(), MoveType(&reader, of: .sui), reader.varint()
        )
        guard limit == 0, balance == 0, source <= 2 else {
            throw RequestError.malformed("has an unknown withdrawal type")
        }
        if source == 2 { _ = try (reader.moveAddress(), reader.moveAddress()) }
        return source == 0 ? .withdrawal(amount, of: type) : .other
    }

    private static func command(_ reader: inout TransactionReader) throws -> Command {
        func skipPackage() throws { _ = try (reader.vector { try $0.counted() }, reader.vector { try $0.take(32) }) }
        switch try reader.varint() {
        case 0: return .call(try MoveName(&reader, of: .sui), try reader.vector(argument))
        case 1: return .transfer(try reader.vector(argument), to: try argument(&reader))
        case 2: return .split(try argument(&reader), amounts: try reader.vector(argument))
        case 3:
            let target = try argument(&reader)
            return .merge(try reader.vector(argument), into: target)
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
        case let number: throw RequestError.unknown("argument type", number)
        }
    }
}
