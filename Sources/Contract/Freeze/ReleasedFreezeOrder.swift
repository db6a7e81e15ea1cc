// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// A member's freeze in the form of earlier releases. It has no ID. It voids a version of the rules and all before it,
/// and ends when a higher version is loaded.
package struct ReleasedFreezeOrder: Sendable {
    /// One member's share or draft can name any version, so half of all versions stay out of their reach.
    package static let reachOfOneMember: UInt64 = 1 << 52

    /// A run must show it.
    package let version: UInt64
    /// A higher version that the member has approved.
    package let draftVersion: UInt64?

    package init(text: [UInt8]) throws {
        let object = try JSONNode(signed: text).object(["rules_version", "draft_version"])
        version = UInt64(try object.required("rules_version").number(in: 0...(1 << 53)))
        draftVersion = try object["draft_version"].map { UInt64(try $0.number(in: 0...(1 << 53))) }
    }

    /// The highest version that it voids.
    package var voidedVersion: UInt64 { max(version, min(draftVersion ?? 0, Self.reachOfOneMember)) }
}

extension SignedText {
    /// The order that it claims to be; nil for any other text.
    package var releasedFreezeOrder: ReleasedFreezeOrder? { member == nil ? nil : try? ReleasedFreezeOrder(text: text) }
}
