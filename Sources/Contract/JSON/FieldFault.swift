// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Which field of a document is invalid, and why.
///
/// Code that reacts to a ``RequestError``, or words it differently, uses this instead of the message.
package struct FieldFault: Sendable {
    /// What is wrong with the field.
    package enum Cause: Equatable, Sendable {
        /// Its object has no such field. The list is empty if the reader doesn't say which fields it has.
        case unknown(knownFields: [String])
        case missing
        /// The text completes the sentence `The field "…"`.
        case invalid(String)
    }

    package var place: JSONNode.Place
    package let cause: Cause
    /// The name of the signing rule that contains the field.
    package var rule: String?

    package init(_ cause: Cause, at place: JSONNode.Place) {
        self.place = place
        self.cause = cause
    }

    /// The message for a person.
    ///
    /// - Parameter subject: what to call the field instead of its path, such as the option that supplied its value.
    package func message(subject: String? = nil) -> String {
        let flaw =
            switch cause {
            case .unknown: "is unknown"
            case .missing: "is required"
            case .invalid(let flaw): flaw
            }
        let sentence = "\(subject ?? Self.subject(for: place.text)) \(flaw)."
        return rule.map { Self.message(sentence, inRule: $0) } ?? sentence
    }

    /// Gives a message from another process a new subject. A message about anything but this field stays as it is.
    package static func message(_ message: String, about field: String, subject: String) -> String {
        let usual = Self.subject(for: field)
        return message.hasPrefix(usual) ? subject + message.dropFirst(usual.count) : message
    }

    private static func subject(for field: String) -> String { "The field \"\(field)\"" }

    static func message(_ sentence: String, inRule name: String) -> String {
        "\(sentence) This is in the rule \"\(name)\"."
    }
}
