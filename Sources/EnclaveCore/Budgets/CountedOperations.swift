// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Rules
import Wallets

/// What some operations have taken of their budgets.
///
/// All of it lies in three blocks of memory. Small blocks that outlive their call would break up the heap, and slow
/// every allocation of a signature.
struct CountedOperations: Sendable {
    /// An operation in 32 bytes.
    typealias Name = InlineDigest

    /// A ``Ledger/Counted`` whose amount is in ``digits``.
    private struct Entry: Sendable {
        let budget: Budget.Identity
        let digits: Range<Int>
        let decimals: Int
        let returnsAt: Int64
        var serial: UInt64
        var pendingCall: UInt64?
    }

    private var places: [Name: Range<Int>] = [:]
    private var entries: [Entry] = []
    private var digits: [UInt8] = []

    /// The entries in memory, also those that were replaced.
    var size: Int { entries.count }

    var names: some Collection<Name> { places.keys }

    /// nil for an unknown operation.
    func counted(_ name: Name) -> [Ledger.Counted]? {
        places[name].map { place in
            entries[place].map { entry in
                let amount = WholeUnits(Amount(bytes: Array(digits[entry.digits])), decimals: entry.decimals)
                return Ledger.Counted(
                    budget: entry.budget, amount: amount, returnsAt: entry.returnsAt, serial: entry.serial,
                    pendingCall: entry.pendingCall)
            }
        }
    }

    mutating func set(_ counted: [Ledger.Counted], of name: Name) {
        // A repeated operation changes no amount, and must not push others out.
        if let place = places[name], self.counted(name)?.elementsEqual(counted, by: Self.isSameCharge) == true {
            for (index, one) in zip(place, counted) {
                entries[index].serial = one.serial
                entries[index].pendingCall = one.pendingCall
            }
            return
        }
        places[name] = entries.count..<entries.count + counted.count
        for one in counted {
            let start = digits.count
            digits += one.amount.smallestUnits.bytes
            entries.append(
                Entry(
                    budget: one.budget, digits: start..<digits.count, decimals: one.amount.decimals,
                    returnsAt: one.returnsAt, serial: one.serial, pendingCall: one.pendingCall))
        }
    }

    /// - Returns: false for an unknown operation.
    @discardableResult mutating func noteEntry(of name: Name, in call: UInt64) -> Bool {
        guard let place = places[name] else { return false }
        for index in place where entries[index].pendingCall == call { entries[index].pendingCall = nil }
        return true
    }

    private static func isSameCharge(_ one: Ledger.Counted, _ other: Ledger.Counted) -> Bool {
        one.budget == other.budget && one.amount == other.amount && one.returnsAt == other.returnsAt
    }
}
