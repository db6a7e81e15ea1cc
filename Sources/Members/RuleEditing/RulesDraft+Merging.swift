// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import Rules
package import Session
import TextFormats

extension RulesDraft {
    /// Makes the same change here that led from one document to another. It refuses if these rules have changed the
    /// same part in another way.
    package mutating func apply(changeFrom base: SigningRules, to proposed: SigningRules) throws(CommandFailure) {
        let (old, new, own) = try CommandFailure.explaining {
            try (JSONValue(parsing: base.bytes), JSONValue(parsing: proposed.bytes), JSONValue(parsing: text.bytes))
        }
        for name in JSONValue.names(in: [own, new]) where name != "version" {
            // An absent list of recipients or approvers is an empty one.
            let start = old.member(name) ?? new.member(name)?.elements.map { _ in .array([]) }
            let (wanted, active) = (new.member(name), own.member(name))
            guard wanted != old.member(name), name != "valid_until" || active == start else { continue }
            let merged = try ThreeVersions(base: start, proposed: wanted, active: active ?? start).merged(at: [name])
            guard merged != active else { continue }
            if let elements = merged?.elements {
                text.set(name, to: .array([]))
                text.append(contentsOf: elements, to: name)
            } else if let merged {
                text.set(name, to: merged)
            } else {
                text.remove([.member(name)])
            }
        }
    }
}

/// One part of a document; nil where a version doesn't have it.
private struct ThreeVersions {
    let base: JSONValue?
    let proposed: JSONValue?
    let active: JSONValue?

    func merged(at path: [String]) throws(CommandFailure) -> JSONValue? {
        if proposed == base || proposed == active { return active }
        if active == base { return proposed }
        switch (base, proposed, active) {
        case (.object, .object, .object): return try mergedMembers(at: path)
        case (.array(let base), .array(let proposed), .array(let active)):
            return .array(try Self.mergedElements(base, proposed, active, at: path))
        default: throw Self.conflict(at: path)
        }
    }

    private func mergedMembers(at path: [String]) throws(CommandFailure) -> JSONValue {
        // A rule's conditions limit each other. Without both of two lists of recipients, it would pay anyone.
        if path.first == "rules", path.count == 2, changes(in: proposed).union(changes(in: active)).count > 1 {
            throw Self.conflict(at: path)
        }
        var members: [JSONMember] = []
        for name in JSONValue.names(in: [active, proposed].compactMap(\.self)) {
            let part = ThreeVersions(
                base: base?.member(name), proposed: proposed?.member(name), active: active?.member(name))
            if let value = try part.merged(at: path + [name]) { members.append(JSONMember(name: name, value: value)) }
        }
        return .object(members)
    }

    /// The names of the members that differ from the base's.
    private func changes(in version: JSONValue?) -> Set<String> {
        Set(JSONValue.names(in: [base, version].compactMap(\.self)).filter { base?.member($0) != version?.member($0) })
    }

    /// The order of rules matters, so a new element follows the one that it follows in the proposal.
    private static func mergedElements(
        _ base: [JSONValue], _ proposed: [JSONValue], _ active: [JSONValue], at path: [String]
    ) throws(CommandFailure) -> [JSONValue] {
        let areNamed = [base, proposed, active].allSatisfy { Set($0.map(\.identity)).count == $0.count }
        func key(_ element: JSONValue) -> String { areNamed ? element.identity : element.line }
        func byKey(_ list: [JSONValue]) -> [String: JSONValue] {
            Dictionary(list.map { (key($0), $0) }) { first, _ in first }
        }
        let (old, new, own) = (byKey(base), byKey(proposed), byKey(active))
        guard base.map(key).filter({ new[$0] != nil }) == proposed.map(key).filter({ old[$0] != nil }) else {
            throw conflict(at: path)
        }
        var order = active.map(key)
        var previous: String?
        for each in proposed.map(key) {
            if own[each] == nil { order.insert(each, at: previous.flatMap(order.firstIndex).map { $0 + 1 } ?? 0) }
            previous = each
        }
        var merged: [JSONValue] = []
        for each in order {
            let part = ThreeVersions(base: old[each], proposed: new[each], active: own[each])
            let name = (new[each] ?? own[each])?.label ?? ""
            if let value = try part.merged(at: path + [name]) { merged.append(value) }
        }
        return merged
    }

    private static func conflict(at path: [String]) -> CommandFailure {
        .failed(
            "The proposal and the active rules have both changed \(path.map(\.quoted).joined(separator: " > ")). "
                + "Nothing was proposed.",
            hint: "Make the change again with its editing command and --propose. Then drop the old proposal.")
    }
}

extension JSONValue {
    fileprivate var elements: [JSONValue]? { if case .array(let elements) = self { elements } else { nil } }

    fileprivate var label: String? { text("name") ?? text("symbol") }

    /// What stays the same when an entry of a list is edited.
    fileprivate var identity: String {
        guard let label else { return line }
        return ([label] + ["chain", "chain_id"].map { member($0)?.line ?? "" }).joined(separator: "\0")
    }

    /// Each once, in their first order.
    fileprivate static func names(in objects: [JSONValue]) -> [String] {
        var names: [String] = []
        for case .object(let members) in objects { names += members.map(\.name).filter { !names.contains($0) } }
        return names
    }
}
