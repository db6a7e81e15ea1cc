// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

/// What a program pays, if it does nothing but withdraw, split, merge and send the sender's money.
///
/// The bytes do not say what an object is worth, and an unknown call can change any value for the commands after it. So
/// this follows each coin and balance through all commands, and gives up at the first that it cannot follow. It need
/// not tell coins from balances: if a type does not fit, the network fails the whole transaction.
struct SuiPayments {
    private typealias Argument = SuiProgram.Argument

    /// The program does more than pay.
    private struct Unreadable: Error {}

    /// A coin or a balance.
    private struct Funds {
        /// The gas coin or the input that it comes from, whose type it has.
        let origin: Argument
        /// nil if only the network knows it.
        var amount: UInt64?
        /// Whether it was split or merged, so that it is change if it goes to the sender.
        var isRest = false
    }

    private let inputs: [SuiProgram.Input]
    private let sender: Address
    private let isSponsored: Bool
    /// What is not yet used up.
    private var funds: [Argument: Funds] = [.gasCoin: Funds(origin: .gasCoin)]
    /// By origin. An object has none until a call names its type, or it is merged with a known one.
    private var assets: [Argument: Asset] = [.gasCoin: .coin]
    private var payments: [(amount: UInt64, origin: Argument, receiver: Address, command: Int)] = []

    /// nil if the program does anything else.
    init?(_ program: SuiProgram, sender: Address, isSponsored: Bool) {
        inputs = program.inputs
        self.sender = sender
        self.isSponsored = isSponsored
        for case (let index, .ownedObject) in inputs.enumerated() {
            funds[.input(index)] = Funds(origin: .input(index))
        }
        do {
            for (index, command) in program.commands.enumerated() { try follow(command, at: index) }
        } catch {
            return nil
        }
        // The gas coin and the inputs stay with their owners. A result must go somewhere.
        for case .result in funds.keys { return nil }
    }

    func effects() throws -> Effects {
        var effects = Effects()
        for payment in payments {
            let asset = assets[payment.origin]
            try effects.pay(
                Money(Amount(payment.amount), asset ?? .token(contract: nil, decimals: nil)), to: payment.receiver,
                place: "commands[\(payment.command)]",
                remark: asset == nil ? ", from a coin object of ANY type, including SUI" : "")
        }
        if payments.isEmpty { effects.details.append(Detail("Program", "only rearranges the wallet's own coins")) }
        return effects
    }

    // MARK: Commands

    private mutating func follow(_ command: SuiProgram.Command, at index: Int) throws {
        switch command {
        case .split(let source, let amounts): try split(source, amounts: amounts, at: index)
        case .merge(let sources, let target): for source in sources { try merge(source, into: target) }
        case .transfer(let objects, let receiver):
            let receiver = try address(receiver)
            for object in objects { try send(object, to: receiver, at: index) }
        case .call(let function, let arguments): try call(function, arguments, at: index)
        case .other: throw Unreadable()
        }
    }

    /// Each of these functions has the type of its first argument's coin as its only type argument.
    private mutating func call(_ function: MoveName, _ arguments: [Argument], at index: Int) throws {
        guard function.package == .move(system: 2), function.types.count == 1,
            let type = function.types[0].nameOfCoin, let first = arguments.first
        else { throw Unreadable() }
        // A withdrawal is its own origin.
        try learn(SuiFamily.asset(type), of: funds[first]?.origin ?? first)
        let result = Argument.result(command: index, place: 0)
        switch (function.inPackage, arguments.count) {
        case ("coin::redeem_funds", 1), ("balance::redeem_funds", 1):
            guard case .withdrawal(let amount, let withdrawn) = try input(first), withdrawn.nameOfCoin == type else {
                throw Unreadable()
            }
            funds[result] = Funds(origin: first, amount: amount)
        case ("coin::into_balance", 1), ("coin::from_balance", 1):
            let converted = try take(first)
            funds[result] = converted
        case ("balance::split", 2): try split(first, amounts: [arguments[1]], at: index)
        case ("coin::send_funds", 2), ("balance::send_funds", 2): try send(first, to: address(arguments[1]), at: index)
        // It fails unless the coin is empty.
        case ("coin::destroy_zero", 1): _ = try take(first)
        default: throw Unreadable()
        }
    }

    private mutating func split(_ source: Argument, amounts: [Argument], at index: Int) throws {
        guard var rest = funds[source], !amounts.isEmpty else { throw Unreadable() }
        for (place, argument) in amounts.enumerated() {
            let part = Amount(bytes: try bytes(argument, count: 8).reversed()).low
            if let whole = rest.amount {
                guard part <= whole else { throw Unreadable() }
                rest.amount = whole - part
            }
            funds[.result(command: index, place: place)] = Funds(origin: rest.origin, amount: part)
        }
        rest.isRest = true
        funds[source] = rest
    }

    private mutating func merge(_ source: Argument, into target: Argument) throws {
        // A sponsor keeps its gas coin, with all that is merged into it.
        if target == .gasCoin, isSponsored { throw Unreadable() }
        let added = try take(source)
        guard let before = funds[target], !isOfSponsor(added) else { throw Unreadable() }
        if let asset = assets[added.origin] { try learn(asset, of: before.origin) }
        if let asset = assets[before.origin] { try learn(asset, of: added.origin) }
        var merged = Funds(origin: before.origin, amount: nil, isRest: true)
        if let one = before.amount, let other = added.amount {
            guard other <= UInt64.max - one else { throw Unreadable() }
            merged.amount = one + other
        }
        funds[target] = merged
    }

    private mutating func send(_ source: Argument, to receiver: Address, at index: Int) throws {
        let sent = try take(source)
        if sent.isRest, receiver == sender, !isOfSponsor(sent) { return }
        guard let amount = sent.amount else { throw Unreadable() }
        payments.append((amount, sent.origin, receiver, index))
    }

    // MARK: Values

    /// Such funds are never the sender's change: the same signature can count for a sponsor that is a multisig account.
    private func isOfSponsor(_ part: Funds) -> Bool { isSponsored && part.origin == .gasCoin }

    /// Uses up a coin or a balance. The gas coin never leaves whole, so a flexible approval can leave it open.
    private mutating func take(_ source: Argument) throws -> Funds {
        guard source != .gasCoin, let taken = funds.removeValue(forKey: source) else { throw Unreadable() }
        return taken
    }

    private mutating func learn(_ asset: Asset, of origin: Argument) throws {
        if let known = assets[origin], known != asset { throw Unreadable() }
        assets[origin] = asset
    }

    private func input(_ argument: Argument) throws -> SuiProgram.Input {
        guard case .input(let index) = argument, index < inputs.count else { throw Unreadable() }
        return inputs[index]
    }

    private func bytes(_ argument: Argument, count: Int) throws -> [UInt8] {
        guard case .bytes(let bytes) = try input(argument), bytes.count == count else { throw Unreadable() }
        return bytes
    }

    private func address(_ argument: Argument) throws -> Address { .move(try bytes(argument, count: 32)) }
}
