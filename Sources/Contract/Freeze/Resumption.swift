// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A member's consent to end freezes under one document of rules.
package struct Resumption: Equatable, Sendable {
    private struct Keys: FieldSet {
        static let keys = Keys()

        let freezes = Field("ends", Freeze.list, "The freezes to end.")
        let rules = Field("rules", Object(RulesMark.Keys.keys), "The rules to resume under.")
    }

    private static let fields = Fields(Keys.keys)

    package let member: String
    package let freezes: Set<Freeze>
    package let rules: RulesMark

    package init(member: String, freezes: [Freeze], rules: RulesMark) {
        self.member = member
        self.freezes = Set(freezes)
        self.rules = rules
    }

    /// Reads a member's text. Its signature is not verified.
    package init(_ signed: SignedText) throws(RequestError) {
        guard let member = signed.member else { throw RequestError(.missingField, "member_alias", "is required") }
        let body = try JSONBody(signed.text, Self.fields)
        try self.init(
            member: member, freezes: body[Keys.keys.freezes].map(Freeze.init), rules: RulesMark(body[Keys.keys.rules]))
    }

    /// Whether it names exactly these rules. Older and newer ones alike may still permit the thief whom its own remove.
    package func counts(under held: RulesMark) -> Bool { held.matches(rules) }

    /// What the member signs.
    package var text: [UInt8] {
        var object = JSONObject()
        object.write(Keys.keys.freezes, freezes.sorted()) { $1.write(to: &$0) }
        object.write(Keys.keys.rules) { rules.write(to: &$0) }
        return object.finished()
    }
}
