// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Members with a threshold: the manifest set, the share set or the set of a genesis.
///
/// The members keep the order in which they were read, because a manifest's hash depends on it.
package struct MemberSet: Equatable, Sendable {
    /// The number of members that are needed. It is not compared with the size of the set when it is read.
    package var threshold: UInt32
    package var members: [QuorumMember]

    package init(threshold: UInt32, members: [QuorumMember]) {
        self.threshold = threshold
        self.members = members
    }

    /// Whether both have the same threshold and the same members in the same order.
    package func hasSamePeople(as other: MemberSet) -> Bool {
        threshold == other.threshold && members.elementsEqual(other.members) { $0.isSamePerson(as: $1) }
    }
}
