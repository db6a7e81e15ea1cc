// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import TextFormats

/// One person's order to stop all signing. All three fields identify it, so no one can end another person's freeze in
/// advance by using its ID.
package struct Freeze: Hashable, Comparable, Sendable {
    /// 16 random bytes.
    package let identifier: [UInt8]
    /// A member, or an approver with `may_freeze`.
    package let author: String
    /// Milliseconds since 1970, by the author's clock.
    package let time: Int64

    package init(identifier: [UInt8], author: String, time: Int64) {
        self.identifier = identifier
        self.author = author
        self.time = time
    }

    /// The oldest is first.
    package static func < (one: Freeze, other: Freeze) -> Bool {
        if one.time != other.time { return one.time < other.time }
        if one.author != other.author { return one.author < other.author }
        return one.identifier.lexicographicallyPrecedes(other.identifier)
    }

    /// Completes "Signing is frozen …".
    package var words: String { "by \(author) since \(Moment(milliseconds: time).text)" }
}

// MARK: As JSON

extension Freeze {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        package let identifier = Field("freeze", Digits(16), "The freeze's ID: random bytes.")
        package let author = Field("by", Text(Limits.aliasBytes), "Who froze signing.")
        package let time = Field(
            "since_ms", Whole<Int64>(ApprovalText.times),
            "When signing was frozen, in milliseconds since 1970, by that person's clock.")
    }

    /// The form of a list of freezes.
    package static let list = List(Object(Keys.keys))

    private static let orderFields = Fields([Keys.keys.identifier, Keys.keys.time])

    package init(_ body: JSONBody) throws(RequestError) {
        try self.init(body, author: body[Keys.keys.author])
    }

    /// Reads a freeze whose author is named beside its signature.
    package init(_ body: JSONBody, author: String) throws(RequestError) {
        try self.init(identifier: body[Keys.keys.identifier], author: author, time: body[Keys.keys.time])
    }

    /// Reads a member's order. Its signature is not verified.
    ///
    /// - Returns: nil for any other text.
    package init?(order: SignedText) {
        guard let author = order.member, let body = try? JSONBody(order.text, Self.orderFields),
            let freeze = try? Freeze(body, author: author)
        else { return nil }
        self = freeze
    }

    /// What a member signs.
    package var orderText: [UInt8] {
        var object = JSONObject()
        object.write(Keys.keys.identifier, identifier)
        object.write(Keys.keys.time, time)
        return object.finished()
    }

    /// What an approver signs. A browser makes the same bytes.
    ///
    /// - Parameter quorumKey: the fingerprint.
    package func approverMessage(quorumKey: [UInt8]) -> [UInt8] {
        Array("renclave/approver-freeze/v2\0\(Hex.encode(quorumKey))\0\(Hex.encode(identifier))\0\(time)".utf8)
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        object.write(Keys.keys.identifier, identifier)
        object.write(Keys.keys.author, author)
        object.write(Keys.keys.time, time)
    }
}
