// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// A fact for a screen, which no rule judges.
package struct Detail: Sendable {
    /// What the fact says.
    package enum Content: Sendable {
        case words(Wording)
        /// What a caller wrote, in UTF-8 or not. A screen never lets it pass for the enclave's words.
        case text([UInt8])
        /// Bytes of any length.
        case data([UInt8])
    }

    package let label: String
    package let content: Content
    /// Whether it only tells how the fee comes about.
    package private(set) var isOfFee = false

    package init(_ label: String, _ words: Wording) {
        self.label = label
        content = .words(words)
    }

    package init(_ label: DetailLabel, _ words: Wording) {
        self.init(label.rawValue, words)
    }

    /// A price or a limit that makes up the fee.
    package init(ofFee label: DetailLabel, _ words: Wording) {
        self.init(label, words)
        isOfFee = true
    }

    package init(_ label: String, text: [UInt8]) {
        self.label = label
        content = .text(text)
    }

    package init(_ label: String, data: [UInt8]) {
        self.label = label
        content = .data(data)
    }
}

/// A reader's own words, with values in them. Values become text only on a screen, which most signatures never have.
package struct Wording: Sendable, ExpressibleByStringInterpolation {
    /// Words, or a value.
    package enum Piece: Sendable {
        case value(any CustomStringConvertible & Sendable)
        case money(Money)
        case address(Address)
    }

    /// Collects the pieces of a literal.
    package struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var pieces: [Piece] = []

        package init(literalCapacity: Int, interpolationCount: Int) {
            pieces.reserveCapacity(2 * interpolationCount + 1)
        }

        /// Adds words.
        package mutating func appendLiteral(_ words: String) { pieces.append(.value(words)) }

        /// Adds a number or a path; never a text that a caller chose.
        package mutating func appendInterpolation(_ value: some CustomStringConvertible & Sendable) {
            pieces.append(.value(value))
        }

        /// Adds an address, which a screen shows with its name.
        package mutating func appendInterpolation(_ address: Address) { pieces.append(.address(address)) }

        /// Adds other words.
        package mutating func appendInterpolation(_ words: Wording) { pieces += words.pieces }

        /// Adds an amount with its unit.
        package mutating func appendInterpolation(_ money: Money) { pieces.append(.money(money)) }
    }

    package let pieces: [Piece]

    /// The words without symbols and names.
    package var plainText: String {
        pieces.map { piece in
            switch piece {
            case .value(let value): value.description
            case .money(let money): money.amount.description
            case .address(let address): address.description
            }
        }.joined()
    }

    package init(stringLiteral words: String) {
        pieces = [.value(words)]
    }

    package init(stringInterpolation: StringInterpolation) {
        pieces = stringInterpolation.pieces
    }
}
