// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

public import Synchronization

/// Keeps the values that were used last.
@usableFromInline package final class RecentlyUsed<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    @usableFromInline struct Entry: Sendable {
        @usableFromInline let hash: Int
        @usableFromInline let key: Key
        @usableFromInline let value: Value

        @inlinable init(hash: Int, key: Key, value: Value) {
            self.hash = hash
            self.key = key
            self.value = value
        }
    }

    /// The last one is the newest. A search from there is short, because there are few.
    @usableFromInline let entries = Mutex<[Entry]>([])
    @usableFromInline let limit: Int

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

    /// The value that was used last.
    @inlinable package var newest: Value? { entries.withLock { $0.last?.value } }

    /// Adds a value.
    ///
    /// - Returns: the oldest one, which has left, if there were too many.
    @discardableResult @inlinable package func keep(_ value: Value, for key: Key) -> (key: Key, value: Value)? {
        let entry = Entry(hash: key.hashValue, key: key, value: value)
        return entries.withLock { entries -> (key: Key, value: Value)? in
            entries.append(entry)
            guard entries.count > limit else { return nil }
            let oldest = entries.removeFirst()
            return (oldest.key, oldest.value)
        }
    }
}
