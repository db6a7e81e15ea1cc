// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Protocol
import Rules
import Wallets

/// What some operations have taken of their budgets.
///
/// All of it lies in four blocks of memory. Small blocks that outlive their call would break up the heap, and slow
/// every allocation of a signature.
struct CountedOperations: Sendable {
    /// An operation in 32 bytes.
    typealias Name = InlineDigest

    /// A ``Ledger/Counted`` whose budget is in ``budgets``, and whose amount is in ``digits``.
    private struct Entry: Sendable {
        let budget: Int32
        let decimals: Int32
        let digits: Places
        let returnsAt: Int64
        var serial: UInt64
        var logging: Ledger.Logging
    }

    /// A range in half the memory.
    private struct Places: Sendable {
        private let start: Int32
        private let end: Int32

        init(_ range: Range<Int>) { (start, end) = (Int32(range.lowerBound), Int32(range.upperBound)) }

        var range: Range<Int> { Int(start)..<Int(end) }
    }

    private var places: [Name: Places] = [:]
    private var entries: [Entry] = []
    private var budgets: [Budget.Identity] = []
    private var digits: [UInt8] = []

    /// The entries in memory, also those that were replaced.
    var size: Int { entries.count }

    var names: some Collection<Name> { places.keys }

    /// nil for an unknown operation.
    func counted(_ name: Name) -> [Ledger.Counted]? {
        places[name].map { place in
            entries[place.range].map { entry in
                let amount = WholeUnits(Amount(bytes: Array(digits[entry.digits.range])), decimals: Int(entry.decimals))
                return Ledger.Counted(
                    budget: budgets[Int(entry.budget)], amount: amount, returnsAt: entry.returnsAt,
                    serial: entry.serial, logging: entry.logging)
            }
        }
    }

    mutating func set(_ counted: [Ledger.Counted], of name: Name) {
        // A repeated operation changes no amount, and must not push others out.
        if let place = places[name], self.counted(name)?.elementsEqual(counted, by: Self.isSameCharge) == true {
            for (index, one) in zip(place.range, counted) {
                entries[index].serial = one.serial
                entries[index].logging = one.logging
            }
            return
        }
        // A list that grows leaves its earlier blocks in the heap.
        entries.reserveCapacity(Ledger.generationSize + Limits.budgets)
        places[name] = Places(entries.count..<entries.count + counted.count)
        for one in counted {
            let (budget, start) = (place(of: one.budget), digits.count)
            digits += one.amount.smallestUnits.bytes
            entries.append(
                Entry(
                    budget: Int32(budget), decimals: Int32(one.amount.decimals),
                    digits: Places(start..<digits.count), returnsAt: one.returnsAt, serial: one.serial,
                    logging: one.logging))
        }
    }

    /// - Returns: false for an unknown operation.
    @discardableResult mutating func noteEntry(of name: Name, in call: UInt64) -> Bool {
        guard let place = places[name] else { return false }
        for index in place.range where entries[index].logging == .pending(call: call) {
            entries[index].logging = .done
        }
        return true
    }

    private mutating func place(of budget: Budget.Identity) -> Int {
        if let place = budgets.lastIndex(of: budget) { return place }
        budgets.append(budget)
        return budgets.count - 1
    }

    private static func isSameCharge(_ one: Ledger.Counted, _ other: Ledger.Counted) -> Bool {
        one.budget == other.budget && one.amount == other.amount && one.returnsAt == other.returnsAt
    }
}
