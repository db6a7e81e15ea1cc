// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import Session
import Tables
import TextFormats

/// The seed data of a wallet to sweep, as a person gave it.
///
/// Any text names a wallet, so misread input names one that is empty. Unusual seed data can be right all the same, so
/// it is tried as given, and is an error only if no wallet of its kind is in use.
package struct Deposit: Equatable, Sendable {
    /// Why a text may not be the seed data that was meant.
    package enum Oddity: CaseIterable, Sendable {
        case severalCells, severalValues, quoted, address, commented, invisible

        fileprivate func applies(to text: String) -> Bool {
            switch self {
            case .severalCells:
                text.contains { SavedTable.separators.contains($0) } || text.drop(while: \.isNumber).hasPrefix(" ")
            case .severalValues: text.contains(",")
            case .quoted: text.contains { "\"“”".contains($0) } || text.hasPrefix("'") || text.hasPrefix("[")
            case .address: text.isPayableAddress
            case .commented: !text.comment.marks.isEmpty
            case .invisible: text.unicodeScalars.contains { !$0.isVisible || $0.properties.isWhitespace && $0 != " " }
            }
        }

        package var explanation: String {
            let table = "To read a file as a table, put the heading \"customer\" above the seed data"
            return switch self {
            case .severalCells: "looks like several cells. \(table), or add --column HEADING=data."
            case .severalValues: "looks like several values. Repeat --data for each."
            case .quoted: "includes quotation marks or brackets. Remove them."
            case .address: "is an address. Specify the customer's seed data, from which the address was derived."
            case .commented: "looks like a comment. Lines are never skipped, so delete it."
            case .invisible: "contains an invisible character. Retype it."
            }
        }
    }

    package let data: String
    /// nil for ordinary seed data.
    package let oddity: Oddity?

    /// Why the seed data may have been misread.
    package var doubt: String? { oddity.map { "The seed data \(data.shown) \($0.explanation)" } }

    /// From a line or a cell of a file.
    init(saved data: String) {
        self.data = data
        oddity = Oddity.allCases.first { $0.applies(to: data) }
    }

    /// From the command line, where no spreadsheet has changed it.
    package init(typed data: String) {
        self.data = data
        oddity = data.contains(",") ? .severalValues : data.isPayableAddress ? .address : nil
    }

    /// From base64, which can't be misread.
    package init(exact data: String) {
        self.data = data
        oddity = nil
    }
}

extension String {
    /// The option that names this seed data, ready to paste.
    package var asSeedDataOption: String {
        let isTypable = !isEmpty && !hasPrefix("-") && utf8.allSatisfy { (0x21...0x7E).contains($0) }
        if isTypable { return "--data \(shellWord)" }
        return isEmpty ? "--data ''" : "--data-base64 \(Base64.encode(Array(utf8)))"
    }
}
