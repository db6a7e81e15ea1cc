// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The payments that only wait for their turn.
///
/// Single payments take turns with lists, and lists with each other. Within each, the oldest goes first.
struct Backlog: Sendable {
    private var singles: ArraySlice<PaymentKey> = []
    /// The first has the next turn among them. None is empty.
    private var lists: [(name: String, rows: ArraySlice<PaymentKey>)] = []
    private var isTurnOfLists = false

    var isEmpty: Bool { singles.isEmpty && lists.isEmpty }

    /// - Parameter list: nil for the single payments.
    func hasPayments(ofList list: String?) -> Bool {
        guard let list else { return !singles.isEmpty }
        return lists.contains { $0.name == list }
    }

    mutating func insert(_ key: PaymentKey, inList list: String?) {
        guard let list else { return singles.insertInOrder(key) }
        guard let place = lists.firstIndex(where: { $0.name == list }) else { return lists.append((list, [key])) }
        lists[place].rows.insertInOrder(key)
    }

    /// Removes the payment whose turn it is.
    mutating func next(for room: Room) -> PaymentKey? {
        guard room != .full else { return nil }
        let listsCanGo = room == .forAll && !lists.isEmpty
        guard listsCanGo, isTurnOfLists || singles.isEmpty else {
            guard let single = singles.popFirst() else { return nil }
            isTurnOfLists = true
            return single
        }
        isTurnOfLists = false
        var list = lists.removeFirst()
        let row = list.rows.popFirst()
        if !list.rows.isEmpty { lists.append(list) }
        return row
    }

    /// Those that go next, if there is room for all of them.
    func upcoming(_ count: Int) -> [PaymentKey] {
        var rest = self
        return (0..<count).compactMap { _ in rest.next(for: .forAll) }
    }
}

/// Which payments may still be signed ahead of the chain.
enum Room: Sendable {
    case full
    case forSinglePayments
    case forAll
}

extension ArraySlice<PaymentKey> {
    fileprivate mutating func insertInOrder(_ key: PaymentKey) {
        guard let before = lastIndex(where: { $0 <= key }) else { return insert(key, at: startIndex) }
        if self[before] != key { insert(key, at: before + 1) }
    }
}
