// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
package import CommandKit
package import PaymentLists
import QuotedText
package import Session
import Tables

extension TableOptions {
    /// For the flag that sets `isExact`.
    package static var exactHelp: ArgumentHelp {
        "Accept seed data as it is, even if it looks like a mistake or no wallet was ever used."
    }

    /// Reads a file of deposit wallets, or a range. Before a command relies on it, it must call
    /// ``DepositList/compare(on:with:)``, and before it succeeds, ``DepositList/requireUse(unless:hasUsedWallet:)``.
    ///
    /// - Parameter terms: what other columns may repeat.
    package func deposits(
        in file: String, terms: [String], isExact: Bool, in session: CommandSession
    ) throws(CommandFailure) -> DepositList {
        if !MemberFiles.exists(file), let range = try DepositList(range: file) {
            guard try choices().isEmpty else { throw .misuse("A range has no columns. Remove the options for them.") }
            return range
        }
        let list = try DepositList(
            file: contents(of: file, in: session), choices: choices(), terms: terms, isExact: isExact)
        if let heading = list.heading { session.output.remark("Reading seed data from the column \(heading.shown).") }
        if list.deposits.isEmpty { session.output.remark("Warning: \(file.quoted) lists no deposits.") }
        return list
    }
}

extension DepositList {
    /// Compares the file's addresses with the enclave's, and warns about rows that have none.
    ///
    /// - Parameter derived: each wallet's seed data with its address, once for each chain.
    /// - Throws: if seed data may name the wrong wallet. That can also happen in a file without addresses.
    package func compare(
        on output: CommandOutput, with derived: [(data: String, address: String)]
    ) throws(CommandFailure) -> Confirmation {
        // Texts that Swift finds equal can give different wallets.
        var addresses: [[UInt8]: Set<String>] = [:]
        for (data, address) in derived { addresses[Array(data.utf8), default: []].insert(address) }
        let result = try confirmation { addresses[Array($0.utf8), default: []].sorted() }
        if case .someRows(let row) = result {
            output.remark("Warning: Rows without an address, such as row \(row), couldn't be checked.")
        }
        return result
    }
}
