// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// Why a request is refused: by the gateway, the enclave or the tool.
///
/// `message` and `hint` never contain values from the request. The name of an unknown field is repeated only if it has
/// at most 64 printable ASCII characters.
package struct RequestError: Error, Equatable, Sendable {
    /// The reason, from the closed list.
    package private(set) var reason: Reason
    /// The invalid field: a name, or a path such as `shares[1].member_alias`.
    package let field: String?
    /// One sentence for a person.
    package private(set) var message: String
    /// What to do next, such as the name of the field that was probably meant.
    package let hint: String?
    /// The place and cause. Every error about a field of the rules has them. They aren't sent to other processes.
    package private(set) var fault: FieldFault?

    /// Creates an error. `message` and `hint` must not contain values from the request.
    package init(_ reason: Reason, field: String? = nil, message: String, hint: String? = nil) {
        self.reason = reason
        self.field = field
        self.message = message
        self.hint = hint
    }

    /// A refusal of one field.
    ///
    /// - Parameter flaw: completes the sentence `The field "…"`.
    package init(_ reason: Reason, _ field: String, _ flaw: String, hint: String? = nil) {
        self.init(reason, FieldFault(.invalid(flaw), at: .top(field)), hint: hint)
    }

    /// A refusal of a field at any depth.
    package init(_ reason: Reason, _ fault: FieldFault, hint: String? = nil) {
        self.init(reason, field: fault.place.text, message: fault.message(), hint: hint)
        self.fault = fault
    }

    /// The same error under another reason.
    package func reported(as reason: Reason) -> RequestError {
        var error = self
        error.reason = reason
        return error
    }

    /// The same error, naming the signing rule in which it was found.
    package func inRule(_ name: String) -> RequestError {
        var error = self
        error.message = FieldFault.message(message, inRule: name)
        error.fault?.rule = name
        return error
    }

    /// Whether a client would receive the same response for both.
    package static func == (one: Self, other: Self) -> Bool {
        (one.reason, one.field, one.message, one.hint) == (other.reason, other.field, other.message, other.hint)
    }
}

// MARK: The document

extension RequestError {
    /// The error for a body that is not valid JSON.
    init(_ fault: JSONFault, in body: borrowing Span<UInt8>) {
        switch fault.kind {
        case .duplicate(let name):
            let subject = name.map { "The field \"\($0)\"" } ?? "A field"
            self.init(.duplicateKey, field: name, message: "\(subject) appears more than once.")
        case .notAnObject:
            self.init(.wrongType, message: "The body must be a JSON object.")
        case .compressed:
            self.init(
                .invalidJSON, message: "The body is compressed (gzip), which is not supported.",
                hint: "send it uncompressed, without Content-Encoding")
        case .utf16:
            self.init(
                .invalidJSON, message: "The body is in UTF-16, but JSON must be in UTF-8.",
                hint: "encode the body as UTF-8")
        default:
            self.init(.invalidJSON, message: "The body is not valid JSON: \(fault.words(in: body)).")
        }
    }
}

// MARK: One field

extension RequestError {
    /// A required field that is absent.
    package static func missingField(_ field: String) -> RequestError {
        RequestError(.missingField, field: field, message: "The field \"\(field)\" is required.")
    }

    /// A field that the object at `path` does not have. The name is nil if it must not be shown.
    static func unknownField(_ name: String?, in path: String, among fields: [String]) -> RequestError {
        guard let name else {
            let subject = path.isEmpty ? "The body" : "The field \"\(path)\""
            return RequestError(
                .unknownField, field: path.isEmpty ? nil : path,
                message: "\(subject) has an unknown field.")
        }
        let field = path.isEmpty ? name : "\(path).\(name)"
        return RequestError(
            .unknownField, field: field, message: "The field \"\(field)\" is unknown.",
            hint: FieldSuggestion.nearest(to: name, among: fields).map { "did you mean \"\($0)\"?" }
                ?? (fields.isEmpty ? nil : "the known fields are \(fields.joined(separator: ", "))"))
    }

    /// A field with the wrong JSON type; `expected` completes "must be", for example `an integer`.
    package static func wrongType(_ field: String, expected: StaticString) -> RequestError {
        RequestError(.wrongType, field: field, message: "The field \"\(field)\" must be \(expected).")
    }

    /// A value that the field does not allow; `expected` completes "must be", for example `from 1 to 255`.
    package static func outOfRange(_ field: String, expected: String) -> RequestError {
        RequestError(.outOfRange, field: field, message: "The field \"\(field)\" must be \(expected).")
    }

    /// A text that does not decode to bytes; `expected` completes "must be", for example `hex or base64`.
    package static func badEncoding(_ field: String, expected: StaticString) -> RequestError {
        RequestError(.badEncoding, field: field, message: "The field \"\(field)\" must be \(expected).")
    }
}
