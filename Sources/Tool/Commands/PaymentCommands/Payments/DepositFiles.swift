// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import CommandKit
package import PaymentLists
import QuotedText
package import Session

extension TableOptions {
    /// Reads a file of deposit wallets. Before a command relies on it, it must ``DepositList/compare(on:with:)`` it.
    ///
    /// - Parameter terms: what other columns may repeat.
    package func deposits(
        in file: String, terms: [String], in session: CommandSession
    ) throws(CommandFailure) -> DepositList {
        let list = try DepositList(file: contents(of: file, in: session), choices: choices(), terms: terms)
        if let heading = list.heading { session.output.remark("Reading seed data from the column \(heading.shown).") }
        if list.deposits.isEmpty { session.output.remark("Warning: \(file.quoted) lists no deposits.") }
        return list
    }
}

extension DepositList {
    /// Compares the file's addresses with the enclave's, and warns about rows that have none.
    ///
    /// - Parameter derived: each wallet's seed data with its address, once for each chain.
    /// - Throws: if the address in a row isn't that of its seed data, which then names the wrong wallet.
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
