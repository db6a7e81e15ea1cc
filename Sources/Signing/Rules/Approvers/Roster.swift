// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Intent
import Primitives
package import Protocol
package import Quorum

/// All who can approve now: the present members, then the people whom the rules add.
package struct Roster: Sendable {
    package let people: [Approver]

    /// Members can change after the rules were approved. An entry that no longer fits them is left out.
    package init(_ members: CheckedMembers, adding entries: [Approver] = []) {
        let present = zip(members.set.members, members.keys).map { member, key in
            let entry = entries.first { $0.isNamed(member.alias) && $0.member == key.fingerprint }
            return Approver(
                name: member.alias, member: key.fingerprint, key: key, passkey: entry?.passkey,
                mayFreeze: entry?.mayFreeze == true)
        }
        let (names, points) = (Set(present.map(\.name)), Set(members.keys.map(\.signingPoint)))
        people =
            present
            + entries.filter { $0.member == nil && !names.contains($0.name) && points.isDisjoint(with: $0.points) }
    }

    /// Refuses entries that have a member's key under another name.
    package static func requireOneNameForEachKey(_ members: CheckedMembers, _ entries: [Approver]) throws(RequestError)
    {
        for (member, key) in zip(members.set.members, members.keys) {
            guard let twin = entries.first(where: { $0.points.contains(key.signingPoint) && !$0.isNamed(member.alias) })
            else { continue }
            throw RequestError(
                .badRules, "approvers", "assigns \(twin.name) the same key as the member \(member.alias)",
                hint: "each person can count only once, so use a different key")
        }
    }

    /// Those of them whose approvals count under a rule.
    ///
    /// - Parameter isForMembers: whether the operation is one that only members approve, with their own keys.
    package func panel(_ terms: ApprovalTerms, isForMembers: Bool) -> Panel {
        let named = people.filter { person in terms.names?.contains(person.name) ?? (person.member != nil) }
        guard isForMembers else {
            return Panel(people: named, mostPasskeys: terms.mostPasskeys, acceptsLists: terms.acceptsPasskeyLists)
        }
        return Panel(people: named.filter { $0.member != nil }, mostPasskeys: 0)
    }

    /// Those of them who can reject: the members, and the approvers of the rule.
    package func objectors(_ terms: ApprovalTerms?) -> Panel {
        Panel(
            people: people.filter { $0.member != nil || terms?.names?.contains($0.name) == true }, mostPasskeys: 0,
            acceptsLists: terms?.acceptsPasskeyLists == true)
    }

    /// Those of them whom the rules entitle to freeze.
    package var freezers: Panel { Panel(people: people.filter(\.mayFreeze), mostPasskeys: 0) }
}

/// The people whose approvals count for one operation.
package struct Panel: Sendable {
    package let people: [Approver]
    /// How many approvals may come from passkeys.
    package let mostPasskeys: Int
    /// Whether a passkey's signature of a list counts for each message in it.
    package var acceptsLists = false

    /// Why a signature of a message is not by one of them; nil if it is.
    ///
    /// - Throws: a failure of the machine.
    package func objection(to signed: ApproverSignature, of message: [UInt8]) throws -> RequestError? {
        guard let person = people.first(where: { $0.isNamed(signed.name) }) else {
            return RequestError(
                .unknownMember, "name", "doesn't match anyone who can approve this",
                hint: "the approvers are \(people.map(\.name).listed)")
        }
        var message = message
        if let path = signed.assertion?.listPath {
            guard acceptsLists, path.count.isMultiple(of: SHA256.byteCount) else {
                return RequestError(
                    .badApproval, "list_path", #"requires a rule with "passkey_lists", and whole hashes"#,
                    hint: "decide on this request by itself, or with a key")
            }
            message = Self.list(containing: message, at: path)
        }
        return try person.objection(to: signed, of: message).map { RequestError(.badApproval, "signature", $0) }
    }

    /// What a passkey signs for a list: the root of a Merkle tree. The prefixes keep a node from passing as a leaf.
    private static func list(containing message: [UInt8], at path: [UInt8]) -> [UInt8] {
        var node = SHA256.digest([0] + message)
        for start in stride(from: 0, to: path.count, by: SHA256.byteCount) {
            let sibling = Array(path[start..<start + SHA256.byteCount])
            node = SHA256.digest([1] + (node.lexicographicallyPrecedes(sibling) ? node + sibling : sibling + node))
        }
        return Array("renclave/list/v1\0".utf8) + node
    }

    /// Who counts. A person counts once, and passkeys only up to their number.
    package func counted(byKey: [String], byPasskey: [String]) -> (byKey: [String], byPasskey: [String]) {
        let withKey = people.filter { byKey.contains(where: $0.isNamed) }
        let withPasskey = people.filter { byPasskey.contains(where: $0.isNamed) && !withKey.contains($0) }
        return (withKey.map(\.name), withPasskey.prefix(mostPasskeys).map(\.name))
    }
}

extension Approver {
    fileprivate func objection(to signed: ApproverSignature, of message: [UInt8]) throws -> String? {
        if let assertion = signed.assertion {
            guard let passkey else {
                return "was created with a passkey, but the rules don't list a passkey for this person"
            }
            return try passkey.objection(to: assertion, signature: signed.signature, of: message)
        }
        guard let key else { return "was created with a key, but the rules list only a passkey for this person" }
        do {
            try key.verify(signed.signature, of: message)
            return nil
        } catch {
            if error.isOfTheMachine { throw error }
            return "wasn't created with this person's key, or was created for a different message"
        }
    }
}
