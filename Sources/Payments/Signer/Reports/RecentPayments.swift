// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Intent
import QuotedText
import SignerAPI
import TextFormats

/// The payments that a report is made of: all open ones, and those that changed last. It does no I/O.
struct RecentPayments: Sendable {
    /// What a report needs of one payment.
    struct Item: Sendable {
        let number: Int64
        let chain: String
        let sender: String
        /// nil for a payment without a symbol from the rules.
        let money: (quantity: WholeUnits, symbol: String)?
        /// Whether the signer still tries to pay it.
        let isOpen: Bool
        /// Whether the signer is asking a node about it.
        let isWatched: Bool
        let isWaiting: Bool
        let list: String?
        /// Whether people are asked about it, or were earlier.
        fileprivate(set) var hasAskedPeople: Bool
        let json: WrittenJSON
        /// Higher for a later change.
        fileprivate var rank = 0

        private static let fields = Fields(ReportCalls.PaymentKeys.keys).names

        init(_ payment: ReportedPayment) {
            number = payment.number
            chain = payment.chainWord
            sender = payment.from
            money = payment.quantity.flatMap { WholeUnits($0) }.map { ($0, payment.symbol ?? "") }
            isWaiting = payment.state == .waiting
            isOpen = (isWaiting ? payment.goesOn : payment.isOpen) && !payment.isCancelling
            isWatched = [.sent, .stuck, .mined].contains(payment.state) && !payment.isFinal
            list = payment.list
            hasAskedPeople = isWaiting && payment.inboxRequest != nil || payment.isRejectedByPerson
            let mark = isOpen ? WrittenJSON(.bool(true)) : nil
            json = .object(payment.json.reportMembers(named: Self.fields) + [("open", mark)])
        }
    }

    private var items: [Int64: Item] = [:]
    private var lastRank = 0

    var hasWatched: Bool { items.values.contains(where: \.isWatched) }
    /// Their reasons and transactions can change without an event.
    var unsettled: [Int64] { items.values.filter { $0.isOpen || $0.isWaiting }.map(\.number) }

    /// The names of those that people may look at: lists that wait for them, then those that they have decided on, and
    /// then those that have ended, because people may have approved them before this signer started.
    var lists: [String] {
        let running = Set(items.values.filter(\.isOpen).compactMap(\.list))
        let rows = items.values.filter { $0.hasAskedPeople || $0.list.map(running.contains) == false }
        func urgency(_ item: Item) -> Int { item.hasAskedPeople ? (item.isWaiting ? 2 : 1) : 0 }
        let names = rows.sorted { (urgency($0), $0.rank) > (urgency($1), $1.rank) }.compactMap(\.list)
        var seen: Set<String> = []
        return Array(names.filter { seen.insert($0).inserted }.prefix(ReportCalls.mostLists))
    }

    /// Their totals can change without an event.
    var listsInInbox: Set<String> { Set(items.values.filter { $0.isWaiting && $0.hasAskedPeople }.compactMap(\.list)) }

    /// - Parameter changed: oldest first.
    mutating func record(_ changed: [Item]) {
        for var item in changed where items[item.number]?.json.bytes != item.json.bytes {
            lastRank += 1
            item.rank = lastRank
            if items[item.number]?.hasAskedPeople == true { item.hasAskedPeople = true }
            items[item.number] = item
        }
        for item in lastChanged.dropFirst(ReportCalls.mostPayments) where !item.isOpen && !item.isWaiting {
            items[item.number] = nil
        }
    }

    private var lastChanged: [Item] { items.values.sorted { $0.rank > $1.rank } }

    /// The field `payments`.
    func list(within bytes: Int) -> WrittenJSON {
        var room = bytes
        let shown = lastChanged.prefix(ReportCalls.mostPayments).prefix { item in
            room -= item.json.bytes.count + 1
            return room >= 0
        }
        return .list(shown.sorted { $0.number > $1.number }.map(\.json))
    }

    /// The field `open`.
    var open: WrittenJSON {
        let open = items.values.filter(\.isOpen)
        var sums: [String: [String: WholeUnits]] = [:]
        for item in open {
            guard let money = item.money else { continue }
            let before = sums[item.chain]?[money.symbol] ?? .zero
            sums[item.chain, default: [:]][money.symbol] = before + money.quantity
        }
        var totals: [WrittenJSON] = []
        for (chain, assets) in sums.sorted(by: { $0.key < $1.key }) {
            for (symbol, sum) in assets.sorted(by: { $0.key < $1.key }) {
                totals.append(.object([("chain", .reported(chain)), ("amount", .reported("\(sum) \(symbol)"))]))
            }
        }
        return .object([
            ("count", WrittenJSON(.number(open.count))),
            ("totals", .list(Array(totals.prefix(ReportCalls.mostAssets)))),
        ])
    }

    /// nil if an open payment from the address has no known asset.
    func amountInFlight(of symbol: String, from sender: String, on chain: String) -> WholeUnits? {
        var sum = WholeUnits.zero
        for item in items.values where item.isOpen && item.sender == sender && item.chain == chain {
            guard let money = item.money else { return nil }
            if money.symbol == symbol { sum = sum + money.quantity }
        }
        return sum
    }
}

extension JSONValue {
    /// Those of its members that a report has.
    func reportMembers(named names: [String]) -> WrittenJSON.Members {
        names.map { name in
            guard let text = text(name) else { return (name, member(name).map { WrittenJSON($0) }) }
            return (name, WrittenJSON.reported(text))
        }
    }
}

extension WrittenJSON {
    /// One odd ID must not make the gateway refuse the whole report.
    static func reported(_ text: String) -> WrittenJSON? {
        text.isEmpty ? nil : .text(text.visible(within: ReportCalls.mostTextBytes))
    }
}
