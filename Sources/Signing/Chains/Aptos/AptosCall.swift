// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent

/// A call of an entry function.
struct AptosCall {
    /// Where a function of the framework names what it pays.
    private enum Source {
        case coin, typeArgument, firstArgument
    }

    /// The functions of 0x1 that pay. Receivers and amounts are their last two arguments.
    private static let transfers: [String: (source: Source, isBatch: Bool)] = [
        "aptos_account::transfer": (.coin, false),
        "aptos_account::batch_transfer": (.coin, true),
        "aptos_account::transfer_coins": (.typeArgument, false),
        "aptos_account::batch_transfer_coins": (.typeArgument, true),
        "aptos_account::transfer_fungible_assets": (.firstArgument, false),
        "aptos_account::batch_transfer_fungible_assets": (.firstArgument, true),
        "coin::transfer": (.typeArgument, false),
        "primary_fungible_store::transfer": (.firstArgument, false),
    ]

    /// How the functions of 0x1 begin that change who can sign for an account.
    private static let handOvers = [
        "account::rotate_", "account::offer_", "account::upsert_", "account_abstraction::add_",
        "multisig_account::create_with_existing_account", "multisig_account::add_owner",
        "multisig_account::remove_owner", "multisig_account::swap_owner",
        "multisig_account::update_signatures_required",
    ]

    private let function: MoveName
    private let arguments: [[UInt8]]

    init(_ reader: inout TransactionReader) throws {
        function = try MoveName(&reader, of: .aptos)
        arguments = try reader.vector { try $0.counted() }
        try Effects.requireFew(arguments.count)
    }

    func effects() throws -> Effects {
        var effects = Effects()
        effects.details = [Detail("Function", text: Array(function.text.utf8))]
        let isOfFramework = function.package == .move(system: 1)
        if isOfFramework, let (source, isBatch) = Self.transfers[function.inPackage],
            let asset = try asset(from: source)
        {
            for (receiver, amount) in try payments(isBatch: isBatch) {
                try effects.pay(Money(Amount(amount), asset), to: receiver, place: nil)
            }
        } else if isOfFramework, Self.handOvers.contains(where: function.inPackage.hasPrefix) {
            effects.details += arguments.map { Detail("Argument", data: $0) }
            effects.handOver(to: nil, "changes who can sign for the account")
        } else {
            effects.unread("an unknown function", arguments.flatMap(\.counted))
        }
        return effects
    }

    /// nil for a type of coin that has type arguments itself.
    private func asset(from source: Source) throws -> Asset? {
        guard arguments.count == (source == .firstArgument ? 3 : 2) else {
            throw RequestError.malformed("has the wrong number of arguments for \(function.inPackage)")
        }
        switch source {
        case .coin: return .coin
        case .firstArgument:
            return AptosFamily.asset(try TransactionReader.whole(arguments[0]) { try $0.moveAddress() }.description)
        case .typeArgument:
            guard function.types.count == 1 else { return nil }
            return function.types[0].nameOfCoin.map(AptosFamily.asset)
        }
    }

    private func payments(isBatch: Bool) throws -> some Sequence<(Address, UInt64)> {
        func values<Value>(_ bytes: [UInt8], _ read: (inout TransactionReader) throws -> Value) throws -> [Value] {
            try TransactionReader.whole(bytes) { isBatch ? try $0.vector(read) : [try read(&$0)] }
        }
        let receivers = try values(arguments[arguments.count - 2]) { try $0.moveAddress() }
        let amounts = try values(arguments[arguments.count - 1]) { try $0.number(UInt64.self) }
        guard receivers.count == amounts.count else {
            throw RequestError.malformed("must have one amount for each recipient")
        }
        return zip(receivers, amounts)
    }
}
