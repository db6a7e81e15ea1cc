// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit

@testable import PaymentLists
@testable import SignerAPI
@testable import Tables

/// Reads a file as payments, as deposits, and as one amount. What is read keeps its digits, and reads the same again.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let input = unsafe FuzzInput(start, count)
    let bytes = Array(input.rest)
    check(amount: String(decoding: bytes, as: UTF8.self))
    for meanings in [[], ["a=data"]] {
        _ = try? DepositList(file: bytes, choices: ColumnChoices(ignoring: [], meanings: meanings))
    }
    if let list = try? PaymentList(file: bytes) { check(list) }
    if let list = try? PaymentList(file: bytes, choices: ColumnChoices(ignoring: ["b"], meanings: ["a=to"])) {
        check(list)
    }
    if let choices = try? ColumnChoices(ignoring: [], meanings: [], accepting: ["c=d", "c=<number>"]),
        let list = try? PaymentList(file: bytes, choices: choices, asset: "USDC")
    {
        check(list)
        precondition(list.rows.allSatisfy { $0.amount.uppercased().hasSuffix(" USDC") }, "another asset is paid")
    }
    _ = try? RecipientTable(file: bytes, choices: ColumnChoices(), chain: nil)
    return 0
}

private func check(_ list: PaymentList) {
    precondition(Set(list.rows.map(\.id)).count == list.rows.count, "an id twice")
    precondition(!list.rows.isEmpty || !list.faults.isEmpty, "a list of nothing")
    precondition(Set(list.rows.map(\.number)).isDisjoint(with: list.faults.map(\.row)), "a bad row is paid")
    for row in list.rows {
        precondition(!row.id.isEmpty && !row.to.isEmpty, "an empty cell is paid")
        checkPlain(row.amount)
        let id = PaymentID(row.id).text
        precondition(SimilarIDs([id]).first(like: id) != nil, "an id is not similar to itself")
    }
}

private func check(amount written: String) {
    func digits(_ text: String) -> [UInt8] { text.utf8.filter { (0x30...0x39).contains($0) } }
    do {
        let amount = try TypedAmount(written)
        let symbolFirst = amount.text.split(separator: " ").reversed().joined()
        precondition([amount.text, symbolFirst].map(digits).contains(digits(written)), "an amount has other digits")
        checkPlain(amount.text)
    } catch {
        guard case .ambiguous(let thousands, let decimal) = error else { return }
        for advice in [thousands, decimal] {
            precondition((try? TypedAmount("\(advice) X"))?.text == "\(advice) X", "the advice is refused too")
        }
    }
}

private func checkPlain(_ amount: String) {
    precondition((try? TypedAmount(amount, pointIsDecimal: true))?.text == amount, "an amount is read as another")
}
