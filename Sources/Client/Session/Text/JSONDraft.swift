// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A JSON text that is changed in place, so that all else stays as its author wrote it, byte for byte.
package struct JSONDraft {
    /// The name of a member, or the index of an element.
    package enum Step: Hashable, ExpressibleByStringLiteral {
        case member(String)
        case element(Int)

        package init(stringLiteral name: String) { self = .member(name) }
    }

    /// Leads from the root to a value.
    package typealias Path = [Step]

    /// A member or an element.
    private struct Item {
        let step: Step
        /// Of a member, where its name begins.
        let start: Int
        let value: JSONWalker.Value

        var end: Int { value.range.upperBound }
    }

    package private(set) var bytes: [UInt8]

    /// - Returns: nil unless the text is a JSON object.
    package init?(_ bytes: [UInt8]) {
        guard bytes.beginsAsObject, (try? JSONValue.oneLine(bytes)) != nil else { return nil }
        self.bytes = bytes
    }

    // MARK: Reading

    /// Whether there is a value other than `null`.
    package func has(_ path: Path) -> Bool { value(at: path).map { $0.kind != .null } ?? false }

    /// The steps to all members or elements.
    package func steps(in path: Path) -> [Step] { value(at: path).map(items)?.map(\.step) ?? [] }

    /// nil unless the value is a string.
    package func string(at path: Path) -> String? { value(at: path).flatMap(string) }

    /// The value if it is a string, or else all strings inside it.
    package func strings(at path: Path) -> [String] { value(at: path).map(strings) ?? [] }

    /// The first object in a list of the document whose field has this text.
    package func entry(in list: String, with field: String = "name", _ text: String) -> Path? {
        steps(in: [.member(list)]).map { [.member(list), $0] }.first { string(at: $0 + [.member(field)]) == text }
    }

    private func string(_ value: JSONWalker.Value) -> String? {
        value.kind == .string ? JSONText(string: value.range).string(in: bytes.span) : nil
    }

    private func strings(_ value: JSONWalker.Value) -> [String] {
        string(value).map { [$0] } ?? items(of: value).flatMap { strings($0.value) }
    }

    private func value(at path: Path) -> JSONWalker.Value? {
        var value = JSONWalker.whole(bytes.span)
        for step in path {
            guard let item = items(of: value).first(where: { $0.step == step }) else { return nil }
            value = item.value
        }
        return value
    }

    private func items(of container: JSONWalker.Value) -> [Item] {
        var walker = JSONWalker(in: container.range)
        var items: [Item] = []
        while container.kind == .array, let value = walker.nextElement(bytes.span) {
            items.append(Item(step: .element(items.count), start: value.range.lowerBound, value: value))
        }
        while container.kind == .object, let (key, value) = walker.nextMember(bytes.span) {
            items.append(Item(step: .member(key.string(in: bytes.span)), start: key.range.lowerBound - 1, value: value))
        }
        return items
    }

    // MARK: Changing

    /// Replaces a member's value, or adds the member.
    package mutating func set(_ name: String, to new: JSONValue, in object: Path = []) {
        if let old = value(at: object + [.member(name)]) {
            bytes.replaceSubrange(old.range, with: new.spaced.utf8)
        } else if let container = value(at: object) {
            add("\(JSONValue.string(name).line): \(new.spaced)", to: container)
        }
    }

    /// Adds an element to a member that is a list, or makes that list.
    package mutating func append(_ element: JSONValue, to name: String, in object: Path = []) {
        guard let list = value(at: object + [.member(name)]), list.kind == .array else {
            return set(name, to: .array([element]), in: object)
        }
        add(element.spaced, to: list)
    }

    /// Adds several elements in one pass over the text, each on its own line.
    package mutating func append(contentsOf elements: [JSONValue], to name: String, in object: Path = []) {
        guard let first = elements.first else { return }
        append(first, to: name, in: object)
        guard let list = value(at: object + [.member(name)]), let last = items(of: list).last else { return }
        var gap = separator(before: last.start)
        if !gap.contains(0x0A) { gap = Array((bytes.contains(0x0D) ? ",\r\n    " : ",\n    ").utf8) }
        let rest: [UInt8] = elements.dropFirst().flatMap { gap + Array($0.spaced.utf8) }
        bytes.insert(contentsOf: rest, at: last.end)
    }

    /// Puts a value before an element of a list, if that is present. It is set off as that element is.
    package mutating func insert(_ element: JSONValue, before path: Path) {
        guard let start = value(at: path)?.range.lowerBound else { return }
        bytes.insert(contentsOf: Array(element.spaced.utf8) + separator(before: start), at: start)
    }

    /// Removes a member or an element, if present.
    package mutating func remove(_ path: Path) {
        guard let container = value(at: Array(path.dropLast())) else { return }
        let items = items(of: container)
        guard let place = items.firstIndex(where: { $0.step == path.last }) else { return }
        if place > 0 {
            bytes.removeSubrange(items[place - 1].end..<items[place].end)
        } else if items.count > 1 {
            bytes.removeSubrange(items[0].start..<items[1].start)
        } else {
            bytes.removeSubrange(container.range.dropFirst().dropLast())
        }
    }

    /// Gives a member another name.
    package mutating func rename(_ path: Path, to name: String) {
        guard let container = value(at: Array(path.dropLast())),
            let item = items(of: container).first(where: { $0.step == path.last })
        else { return }
        bytes.replaceSubrange(item.start..<item.value.range.lowerBound, with: "\(JSONValue.string(name).line): ".utf8)
    }

    /// The new item is set off as the last one is.
    private mutating func add(_ text: String, to container: JSONWalker.Value) {
        guard let last = items(of: container).last else {
            return bytes.replaceSubrange(container.range.dropFirst().dropLast(), with: text.utf8)
        }
        bytes.insert(contentsOf: separator(before: last.start) + Array(text.utf8), at: last.end)
    }

    /// A comma, and the layout before an item.
    private func separator(before start: Int) -> [UInt8] {
        let gap = Array(bytes[..<start].reversed().prefix { SavedText.isWhiteSpace($0) }.reversed())
        return [UInt8(ascii: ",")] + (gap.isEmpty ? [UInt8(ascii: " ")] : gap)
    }
}

extension JSONValue {
    /// The value on one line, with a space after each colon and comma.
    package var spaced: String {
        switch self {
        case .array(let elements): return "[\(elements.map(\.spaced).joined(separator: ", "))]"
        case .object(let members):
            let texts = members.map { "\(JSONValue.string($0.name).line): \($0.value.spaced)" }
            return "{\(texts.joined(separator: ", "))}"
        case .null, .bool, .integer, .string: return line
        }
    }
}
