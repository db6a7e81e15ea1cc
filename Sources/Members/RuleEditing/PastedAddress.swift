// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import RuleAnalysis
package import Session

/// An address as people paste it: with spaces around it, or with its chain in front, such as `eth:0x…`.
package struct PastedAddress {
    /// Without spaces and prefix. The network's reader has not checked it yet.
    package let text: String
    /// The more precise of the given chain and the prefix.
    package let chain: ChainWord?

    /// - Parameter given: the chain that the command line names, if any.
    package init(_ pasted: String, on given: ChainWord?) throws(CommandFailure) {
        let whole = pasted.trimmed
        let colon = whole.lastIndex(of: ":")
        text = colon.map { String(whole[$0...].dropFirst()).trimmed } ?? whole
        guard !text.contains(".") else {
            throw .failed(
                "The address looks like a name, such as an ENS name. renclave doesn't resolve names, because "
                    + "their owners can point them elsewhere.",
                hint: "Ask the recipient for their actual address.")
        }
        guard !text.contains(where: \.isBlank) else {
            throw .failed("The address contains a space or an invisible character.", hint: "Copy it again.")
        }
        guard let colon else {
            chain = given
            return
        }
        guard let prefixed = ChainWord(prefix: String(whole[..<colon])) else {
            throw .failed(
                "The address starts with a chain prefix that renclave doesn't recognize.",
                hint: "If the address is for the chain in these rules, pass only the part after the colon.")
        }
        if let given, !given.agrees(with: prefixed) {
            throw .failed(
                "The address's prefix is for \(prefixed), not for \(given).",
                hint: "Ask the recipient for their address on \(given). A Safe may exist on only one chain.")
        }
        chain = prefixed.chainID == nil ? given ?? prefixed : prefixed
    }
}

extension Character {
    fileprivate var isBlank: Bool {
        isWhitespace || unicodeScalars.allSatisfy(\.properties.isDefaultIgnorableCodePoint)
    }
}

extension String {
    /// Without the spaces and invisible characters at both ends.
    package var trimmed: String { String(drop(while: \.isBlank).reversed().drop(while: \.isBlank).reversed()) }
}
