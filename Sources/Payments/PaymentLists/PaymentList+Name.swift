// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import QuotedText
import SignerAPI
import TextFormats

extension PaymentList {
    /// The size limit for a list's name.
    package static let mostNameBytes = 128

    /// Whether a signer accepts it as a list's name.
    package static func isName(_ text: String) -> Bool {
        (1...mostNameBytes).contains(text.utf8.count) && text.unicodeScalars.allSatisfy(\.isVisible)
    }

    /// Such as `payouts-3fa9c1`. The digits come from the IDs, so that two files with one name are two lists.
    ///
    /// - Parameter path: nil for standard input.
    package func defaultName(forFile path: String?) -> String {
        let file = path?.split(separator: "/").last ?? ""
        let stem = String(file[..<(file.lastIndex(of: ".") ?? file.endIndex)]).visible(within: 64)
        let identifiers = rows.map { PaymentID($0.id).text }.sorted().joined(separator: "\n")
        return "\(stem.isEmpty ? "list" : stem)-\(Hex.encode(Array(SHA256.digest(Array(identifiers.utf8)).prefix(3))))"
    }
}
