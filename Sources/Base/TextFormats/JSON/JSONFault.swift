// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What is wrong with a JSON document, and where.
///
/// It contains nothing from the document except names of fields, each of 1 to 64 printable ASCII characters.
package struct JSONFault: Error, Equatable, Sendable {
    package let kind: Kind
    /// From the document's first byte.
    package let offset: Int

    package init(kind: Kind, offset: Int) {
        self.kind = kind
        self.offset = offset
    }

    /// The kinds of faults.
    package enum Kind: Equatable, Sendable {
        // MARK: The file

        case compressed
        case utf16
        case notUTF8
        case endsEarly
        case goesOn
        /// Too many nested arrays and objects.
        case tooDeep

        // MARK: Between values

        /// With the bracket that follows the comma.
        case commaBefore(Unicode.Scalar)
        /// With the bracket that would also be allowed there.
        case noComma(or: Unicode.Scalar)
        case noColon
        case nameWithoutQuotes
        /// A field by its path, such as `shares[1].alias`; nil if its name may not be shown.
        case duplicate(String?)

        // MARK: Values

        case noValue
        case number
        case controlCharacter
        case escape
        case halfSurrogatePair
        case notAnObject
        /// A number with a fraction or exponent, or beyond 64 bits, where only an integer is allowed.
        case noInteger
    }

    /// What is wrong, as the end of a sentence.
    package var words: String {
        switch kind {
        case .compressed: "it is compressed"
        case .utf16: SavedText.Fault.utf16.words
        case .notUTF8: "invalid UTF-8"
        case .endsEarly: "unexpected end of input"
        case .goesOn: "unexpected text after the end of the value"
        case .tooDeep: "it is nested more than \(JSONScanner.maximumDepth) levels deep"
        case .commaBefore(let bracket): "trailing comma before \(bracket)"
        case .noComma(let bracket): "expected a comma or \(bracket) after a value"
        case .noColon: "expected a colon after the field name"
        case .nameWithoutQuotes: #"field names need quotation marks (")"#
        case .duplicate(let name): name.map { "the field \"\($0)\" appears twice" } ?? "a field appears twice"
        case .noValue: #"invalid value: strings need quotation marks ("), and true, false and null must be lowercase"#
        case .number: "invalid number"
        case .controlCharacter: "unescaped line break or other control character in a string"
        case .escape: "invalid escape sequence after a backslash"
        case .halfSurrogatePair: "unpaired Unicode surrogate"
        case .notAnObject: "expected an object { }"
        case .noInteger: "a number isn't a 64-bit integer"
        }
    }

    /// What is wrong and where in a file of several lines, as the end of a sentence.
    package func words(in file: borrowing Span<UInt8>) -> String {
        switch kind {
        case .compressed, .utf16, .notAnObject: words
        default: "\(words) (\(SavedText.place(of: offset, in: file)))"
        }
    }
}
