// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Networks

/// One chain of a network that has several.
package enum ChainID: Hashable, Comparable, Sendable, CustomStringConvertible {
    case number(Amount)
    case text(String)

    /// Reads a chain id that is a text; nil unless it is short and plain, because screens show it as it is.
    package init?(text bytes: [UInt8]) {
        guard (1...50).contains(bytes.count), bytes.isAlphanumeric(or: "._-") else { return nil }
        self = .text(String(decoding: bytes, as: UTF8.self))
    }

    /// Reads a chain id of the rules.
    package init(_ node: JSONNode, on network: Network?) throws(RequestError) {
        guard network?.family.chainIDs == .texts else {
            self = .number(try node.amount(bits: 64))
            return
        }
        guard let text = ChainID(text: try node.utf8()) else {
            throw node.refusal(.badRules, "must be 1 to 50 letters, digits, periods or hyphens")
        }
        self = text
    }

    /// nil for a text.
    package var number: Amount? {
        if case .number(let number) = self { number } else { nil }
    }

    /// The name of a common chain; nil for any other. Other families use the same numbers for other chains.
    package func knownName(on network: Network) -> String? {
        guard case .evm = network.family else { return nil }
        return EVMChain.all.first { self == .number(Amount($0.identifier)) }?.name
    }

    /// The id for people, such as `8453 (Base)`.
    package func shown(on network: Network) -> String {
        knownName(on: network).map { "\(self) (\($0))" } ?? description
    }

    package var description: String {
        switch self {
        case .number(let number): number.description
        case .text(let text): text
        }
    }
}
