// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A JSON object whose field `renclave_NOUN` has its version. Errors repeat nothing of it, because it holds tokens.
package struct VersionedFormat {
    let noun: String
    let fields: [String]
    package let version = 1

    /// - Parameter fields: all that an object may have, beside the one with its version.
    package init(noun: String, fields: [String]) {
        self.noun = noun
        self.fields = fields
    }

    package var mark: String { "renclave_\(noun)" }

    /// Parses a file. The error names only the place of a mistake.
    package static func json(in bytes: [UInt8]) throws(CommandFailure) -> JSONValue {
        do {
            return try JSONValue(parsing: bytes)
        } catch {
            throw .failed(
                "It's truncated, modified or not valid JSON (\(SavedText.place(of: error.offset, in: bytes.span))).")
        }
    }

    /// Refuses other files, later versions and unknown fields: a misspelled `certificate` would widen the trust.
    package func check(_ json: JSONValue) throws(CommandFailure) {
        guard case .object(let members) = json, let written = json.member(mark), case .integer = written else {
            throw .failed("It's the wrong kind of file: it has no version number in \"\(mark)\".")
        }
        guard written == .number(version) else {
            throw .failed("It was written by a newer version of renclave. Install that version.")
        }
        guard members.allSatisfy({ $0.name == mark || fields.contains($0.name) }) else {
            throw .failed("It contains an unknown field. The allowed fields are: \(fields.joined(separator: ", ")).")
        }
    }
}

extension JSONValue {
    /// The text in a field; nil if it is missing or `null`.
    package func optionalText(_ name: String) throws(CommandFailure) -> String? {
        guard let value = member(name), value != .null else { return nil }
        guard case .string(let text) = value else { throw .failed("The field \"\(name)\" must be a string.") }
        return text
    }

    /// The text of a field that must be present.
    package func requiredText(_ name: String) throws(CommandFailure) -> String {
        guard let text = try optionalText(name) else { throw .failed("The field \"\(name)\" is missing.") }
        return text
    }
}
