// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Finds the known addresses that another address can be mistaken for.
///
/// Apps shorten an address to its ends, so thieves generate one whose ends match. Two random addresses match in six
/// characters at their ends with a probability of at most 4 in 10 million, or once in 2,400 against 1,024 names.
package struct LookAlikes: Sendable {
    private struct Ends: Sendable {
        let address: Address
        /// In lower case, and without the start that all addresses of its kind share.
        let text: ArraySlice<UInt8>

        init(_ address: Address) {
            self.address = address
            let lowered = Array(address.description.lowercased().utf8)
            text = lowered.dropFirst(Self.commonStart(of: Array(address.description.utf8), lowered: lowered))
        }

        // Six matches include either the first three characters or the last four.
        var start: ArraySlice<UInt8> { text.prefix(3) }
        var ending: ArraySlice<UInt8> { text.suffix(4) }

        func matchCount(with other: Ends) -> Int {
            zip(text, other.text).prefix { $0 == $1 }.count
                + zip(text.reversed(), other.text.reversed()).prefix { $0 == $1 }.count
        }

        /// `0x`; Bech32's prefix, separator and version; or the one character that a version byte fixes.
        private static func commonStart(of text: [UInt8], lowered: [UInt8]) -> Int {
            if text.starts(with: "0x".utf8) { return 2 }
            guard text == lowered, let separator = text.lastIndex(of: UInt8(ascii: "1")) else { return 1 }
            return separator + 2
        }
    }

    private static let fewestMatches = 6

    private let byStart: [ArraySlice<UInt8>: [Ends]]
    private let byEnding: [ArraySlice<UInt8>: [Ends]]

    /// - Parameter known: addresses of one network.
    package init(among known: [Address]) {
        let all = known.map(Ends.init)
        byStart = Dictionary(grouping: all, by: \.start)
        byEnding = Dictionary(grouping: all, by: \.ending)
    }

    /// A different known address that matches in at least six characters, counted at both ends together.
    package func first(like address: Address) -> Address? {
        let ends = Ends(address)
        let candidates = byEnding[ends.ending, default: []] + byStart[ends.start, default: []]
        return candidates.first { $0.address != address && $0.matchCount(with: ends) >= Self.fewestMatches }?.address
    }

    /// A different known address with the same last four characters.
    func first(endingLike address: Address) -> Address? {
        byEnding[Ends(address).ending]?.first { $0.address != address }?.address
    }
}
