// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// Parsers for the values of settings. Each returns `nil` for an invalid text.
///
/// Lists are separated by commas. They have no empty or repeated items, and may have spaces around a comma.
package enum SettingText {
    /// A decimal number in `range`: only digits, without a sign, space or leading zero.
    package static func unsigned<T: FixedWidthInteger>(_ text: some StringProtocol, in range: ClosedRange<T>) -> T? {
        guard text.utf8.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }) else { return nil }
        guard text.utf8.count == 1 || text.utf8.first != UInt8(ascii: "0") else { return nil }
        guard let value = T(text), range.contains(value) else { return nil }
        return value
    }

    /// Only `true` or `false`: a typing error must not count as `false`.
    package static func bool(_ text: String) -> Bool? {
        switch text {
        case "true": true
        case "false": false
        default: nil
        }
    }

    /// One port or a list of them, 1 to 65535, in the order given.
    package static func ports(_ text: String) -> [UInt16]? {
        list(text) { unsigned($0, in: 1...UInt16.max) }
    }

    /// A list of uids or gids, in the order given. 4294967295 is refused, because to the kernel it means "no change".
    package static func userIDs(_ text: String) -> [UInt32]? {
        list(text) { unsigned($0, in: 0...(UInt32.max - 1)) }
    }

    /// A list of names, each of 1 to 253 visible ASCII characters, in the order given. (253: the longest DNS name.)
    package static func names(_ text: String) -> [String]? {
        names(text) { $0 }
    }

    /// A list of such names, converted by `item`, which returns nil for an invalid name.
    package static func names<Item: Hashable>(_ text: String, as item: (String) -> Item?) -> [Item]? {
        list(text) { name in
            let isName = (1...253).contains(name.utf8.count) && name.utf8.allSatisfy { (0x21...0x7E).contains($0) }
            return isName ? item(String(name)) : nil
        }
    }

    /// A list whose items are all among `choices`, in the order given.
    package static func names(_ text: String, among choices: Set<String>) -> [String]? {
        list(text) { choices.contains(String($0)) ? String($0) : nil }
    }

    /// Exactly `byteCount` bytes in hexadecimal digits of either case.
    package static func hex(_ text: String, byteCount: Int) -> [UInt8]? {
        Hex.decode(text).flatMap { $0.count == byteCount ? $0 : nil }
    }

    private static func list<Item: Hashable>(_ text: String, item: (Substring) -> Item?) -> [Item]? {
        guard text.first != " ", text.last != " " else { return nil }
        var items: [Item] = []
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            guard let value = item(withoutOuterSpaces(part)) else { return nil }
            items.append(value)
        }
        return Set(items).count == items.count ? items : nil
    }

    private static func withoutOuterSpaces(_ text: Substring) -> Substring {
        var text = text.drop { $0 == " " }
        while text.last == " " { text.removeLast() }
        return text
    }
}
