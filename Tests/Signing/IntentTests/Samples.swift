// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks

extension Address {
    static func named(_ name: String) -> Address { Address(bytes: Array(name.utf8), text: name) }
}

extension Transfer {
    init(_ amount: UInt64, _ asset: Asset = .coin, to receiver: String) {
        self.init(Money(Amount(amount), asset), to: Receiver(.named(receiver), among: nil), place: nil, remark: "")
    }
}

extension Action {
    static func memo(_ bytes: [UInt8]) -> Action { .memo(Memo(bytes, in: .instruction)) }
    static func unread(why: String) -> Action { .unread(Unread(Detail("X", "y"), reach: .everything, why: why)) }
}

extension Asset {
    static let dollar = Asset.token(contract: .named("dollar"), decimals: 2)
}

extension Intent {
    /// A transaction on Solana whose fee is 5000.
    convenience init(_ actions: [Action], details: [Detail] = [], on network: String = "solana", chainID: UInt64? = nil)
    {
        self.init(
            network: Network.all.filter { $0.name == network }[0], chainID: chainID.map { .number(Amount($0)) },
            path: nil,
            payer: nil,
            subject: .transaction(Fee(Amount(5000), isExact: false, remark: ""), .untilUsed, .none), actions: actions,
            features: [], order: [],
            details: details)
    }

    /// The lines as a terminal has them.
    func lines(isWhole: Bool = false) -> [String] {
        Screen.rows(of: self, isWhole: isWhole).map { label, text in
            label + String(repeating: " ", count: max(0, Screen.labelColumns - label.count) + 2) + text
        }
    }

    /// The last 23 rows of a terminal with 80 columns; the question takes the 24th.
    var visible: String {
        let rows = lines().flatMap { line in
            stride(from: 0, to: line.count, by: 80).map { line.dropFirst($0).prefix(80) }
        }
        return rows.suffix(23).joined().split(separator: " ").joined(separator: " ")
    }
}
