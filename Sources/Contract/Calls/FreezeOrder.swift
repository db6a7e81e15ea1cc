// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// A member's order to void a version of the rules, and all before it.
package struct FreezeOrder: Sendable {
    /// A run must show it.
    package let version: UInt64
    /// A higher version that the member has approved.
    package let draftVersion: UInt64?

    package init(version: UInt64, draftVersion: UInt64? = nil) {
        self.version = version
        self.draftVersion = draftVersion
    }

    package init(text: [UInt8]) throws {
        let object = try JSONNode(signed: text).object(["rules_version", "draft_version"])
        version = UInt64(try object.required("rules_version").number(in: 0...(1 << 53)))
        draftVersion = try object["draft_version"].map { UInt64(try $0.number(in: 0...(1 << 53))) }
    }

    /// The highest version that it voids.
    package var voidVersion: Int64 { Int64(clamping: max(version, draftVersion ?? 0)) }

    /// What the member signs.
    package var text: [UInt8] {
        JSONValue.fields(["rules_version": .number(version), "draft_version": draftVersion.map { .number($0) }])
            .compact()
    }
}

extension SignedText {
    /// The order that it claims to be; nil for any other text.
    package var freezeOrder: FreezeOrder? { member == nil ? nil : try? FreezeOrder(text: text) }
}

extension JSONNode {
    /// Reads the JSON of a signed text.
    package init(signed text: [UInt8]) throws(RequestError) {
        guard let node = try? JSONNode(parsing: text, name: "text") else {
            throw RequestError(.badEncoding, "text", "is not valid JSON")
        }
        self = node
    }
}
