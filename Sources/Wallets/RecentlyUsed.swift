// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

public import Synchronization

/// Keeps the values that were used last.
@usableFromInline package final class RecentlyUsed<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    @usableFromInline struct Entry {
        @usableFromInline let hash: Int
        @usableFromInline let key: Key
        @usableFromInline let value: Value
    }

    /// The last one is the newest. A search from there is short, because there are few.
    @usableFromInline let entries = Mutex<[Entry]>([])
    private let limit: Int

    package init(limit: Int) {
        self.limit = limit
    }

    /// The value, which then counts as the newest. Other modules inline this, because generic code would look up its
    /// types in every call.
    @inlinable package subscript(key: Key) -> Value? {
        let hash = key.hashValue
        return entries.withLock { entries in
            guard let place = entries.lastIndex(where: { $0.hash == hash && $0.key == key }) else { return nil }
            if place < entries.count - 1 { entries.append(entries.remove(at: place)) }
            return entries.last?.value
        }
    }

    /// Adds a value, and releases the oldest one if there are too many.
    package func keep(_ value: Value, for key: Key) {
        entries.withLock { entries in
            if entries.count >= limit { entries.removeFirst() }
            entries.append(Entry(hash: key.hashValue, key: key, value: value))
        }
    }
}
