// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Names one document of rules.
package struct RulesMark: Hashable, Sendable {
    /// Stands for no rules at all.
    package static let noRules = RulesMark(version: 0, hash: nil)

    package let version: UInt64
    /// The document's SHA-256; nil if only the version is known.
    package let hash: [UInt8]?

    package init(version: UInt64, hash: [UInt8]?) {
        self.version = version
        self.hash = hash
    }

    /// Whether both can name the same document.
    package func matches(_ other: RulesMark) -> Bool {
        guard let hash, let otherHash = other.hash else { return version == other.version }
        return version == other.version && hash == otherHash
    }

    /// Whether these are the other rules, or newer ones.
    package func isAtLeast(_ other: RulesMark) -> Bool { version > other.version || matches(other) }

    /// The oldest rules that are at least both. For two documents with one version, that is the next version.
    package func joined(with other: RulesMark) -> RulesMark {
        guard version == other.version else { return version > other.version ? self : other }
        guard matches(other) else { return RulesMark(version: version + 1, hash: nil) }
        return hash == nil ? other : self
    }
}

// MARK: As JSON

extension RulesMark {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        let version = Field("version", Whole<Int64>(0...(1 << 54)), "The rules version, or 0 if there are no rules.")
        let hash = Field("hash", Digits(32).optional, "The document's SHA-256, if it is known.")
    }

    package init(_ body: JSONBody) throws(RequestError) {
        try self.init(version: UInt64(body[Keys.keys.version]), hash: body[Keys.keys.hash])
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        object.write(Keys.keys.version, Int64(clamping: version))
        if let hash { object.write(Keys.keys.hash, hash) }
    }
}
