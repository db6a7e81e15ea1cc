// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A valid member set with its keys. Only the check creates one.
///
/// QuorumOS does not compare a threshold with the size of its set. Here the threshold is 1 to n for a manifest set and
/// 2 to n for a share set, n is at most 255, and every alias, encryption point and signing point is unique.
package struct CheckedMembers: Equatable, Sendable {
    /// What the members of a set do.
    package enum Role: Equatable, Sendable {
        /// They approve manifests.
        case manifestSet
        /// They hold shares.
        case shareSet

        /// The lowest allowed threshold.
        package var lowestThreshold: Int {
            switch self {
            case .manifestSet: 1
            case .shareSet: 2
            }
        }
    }

    /// A share's x is one non-zero byte.
    package static let most = ShareCollection.maximumCount

    package let set: MemberSet
    /// In the order of the members.
    package let keys: [QuorumPublicKey]

    /// The number of members that are needed.
    package var threshold: Int { Int(set.threshold) }

    /// Checks a set.
    ///
    /// - Parameter areNew: whether the set is for a genesis. Names that differ only in their Unicode form then count as
    ///   equal. Existing sets may keep such members, because their shares could not be used otherwise.
    /// - Throws: ``ManifestFlaw`` with ``QuorumError/badThreshold``, ``QuorumError/duplicateMember``, or the error of a
    ///   key; a key with two equal points is ``QuorumError/badPublicKey``.
    package init(_ set: MemberSet, as role: Role, areNew: Bool = false) throws(ManifestFlaw) {
        guard set.members.count <= Self.most, set.threshold >= role.lowestThreshold,
            set.threshold <= set.members.count
        else { throw ManifestFlaw(.badThreshold, at: .threshold(role)) }
        var keys: [QuorumPublicKey] = []
        let count = set.members.count
        var aliases = Set<[UInt8]>(minimumCapacity: count)
        var names = Set<String>(minimumCapacity: count)
        var encryptionPoints = Set<[UInt8]>(minimumCapacity: count)
        var signingPoints = Set<[UInt8]>(minimumCapacity: count)
        for (index, member) in set.members.enumerated() {
            let key: QuorumPublicKey
            do {
                key = try QuorumPublicKey(member.publicKey)
            } catch {
                throw ManifestFlaw(error, at: .memberKey(role, index))
            }
            guard key.encryptionPoint != key.signingPoint else {
                throw ManifestFlaw(.badPublicKey, at: .memberKey(role, index))
            }
            let isNewName = names.insert(member.alias).inserted
            guard aliases.insert(Array(member.alias.utf8)).inserted, isNewName || !areNew else {
                throw ManifestFlaw(.duplicateMember, at: .memberAlias(role, index))
            }
            guard encryptionPoints.insert(key.encryptionPoint).inserted,
                signingPoints.insert(key.signingPoint).inserted
            else { throw ManifestFlaw(.duplicateMember, at: .memberKey(role, index)) }
            keys.append(key)
        }
        self.set = set
        self.keys = keys
    }

    private init(_ set: MemberSet, keys: [QuorumPublicKey]) {
        self.set = set
        self.keys = keys
    }

    /// The same members in QuorumOS's order, which its client expects in a manifest.
    package func sorted() -> CheckedMembers {
        let pairs = zip(set.members, keys).sorted { $0.0 < $1.0 }
        return CheckedMembers(
            MemberSet(threshold: set.threshold, members: pairs.map(\.0)), keys: pairs.map(\.1))
    }

    /// The position of a member in the set, from 0.
    package func index(of member: QuorumMember) -> Int? {
        set.members.firstIndex { $0.isSamePerson(as: member) }
    }

    /// The position of the member with an alias, from 0. An exact match comes first, then a name that differs only in
    /// its Unicode form.
    package func index(ofAlias alias: String) -> Int? {
        set.members.firstIndex { $0.alias.isSameText(as: alias) } ?? set.members.firstIndex { $0.alias == alias }
    }
}

/// What is wrong with a manifest, and where.
package struct ManifestFlaw: Error, Equatable, Sendable {
    /// A part of a manifest; members are counted from 0.
    package enum Place: Equatable, Sendable {
        case quorumKey
        case threshold(CheckedMembers.Role)
        case memberAlias(CheckedMembers.Role, Int)
        case memberKey(CheckedMembers.Role, Int)
    }

    package let error: QuorumError
    package let place: Place

    package init(_ error: QuorumError, at place: Place) {
        self.error = error
        self.place = place
    }
}
