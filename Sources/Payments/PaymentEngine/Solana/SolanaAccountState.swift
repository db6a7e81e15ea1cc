// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks

/// An account, with the start of its data.
package struct SolanaAccountState: Sendable {
    /// A mint has this many bytes. A longer account is a token account, unless Token-2022 marks it as a mint.
    private static let mintBytes = 82
    private static let tokenAccountBytes = 165
    /// The number of Token-2022's extension `TransferFeeConfig`.
    private static let transferFeeType: UInt64 = 1

    package let lamports: UInt64
    package let owner: [UInt8]
    let isExecutable: Bool
    package let data: [UInt8]

    package init(lamports: UInt64, owner: [UInt8], isExecutable: Bool, data: [UInt8]) {
        self.lamports = lamports
        self.owner = owner
        self.isExecutable = isExecutable
        self.data = data
    }

    package var kind: AccountKind {
        if isExecutable { return .program }
        if owner == SolanaProgram.system.key, data.isEmpty { return .wallet }
        guard [SolanaProgram.token.key, SolanaProgram.token2022.key].contains(owner) else { return .programData }
        let isMint = data.count == Self.mintBytes || data.dropFirst(Self.tokenAccountBytes).first == 1
        return isMint ? .mint : .tokenAccount
    }

    /// A token account begins with its mint, its owner and its balance.
    package var tokenBalance: UInt64 { number(at: 64, bytes: 8) }

    /// They follow a mint's authority and its supply.
    package var decimals: Int? { kind == .mint ? Int(number(at: 44, bytes: 1)) : nil }

    /// The first epoch from which this mint charges no transfer fee: 0 if it has none, and `.max` if it has no end.
    package var endOfTransferFee: UInt64 {
        guard let start = start(ofExtension: Self.transferFeeType) else { return 0 }
        // After two authorities and the withheld amount come the older and the newer fee. Each has its first epoch,
        // its maximum and its basis points.
        let (older, newer) = (start + 72, start + 90)
        func charges(_ fee: Int) -> Bool { number(at: fee + 8, bytes: 8) > 0 && number(at: fee + 16, bytes: 2) > 0 }
        if charges(newer) { return .max }
        return charges(older) ? number(at: newer, bytes: 8) : 0
    }

    /// Each extension has its type and its length before its value.
    private func start(ofExtension type: UInt64) -> Int? {
        var offset = Self.tokenAccountBytes + 1
        while offset + 4 <= data.count {
            if number(at: offset, bytes: 2) == type { return offset + 4 }
            offset += 4 + Int(number(at: offset + 2, bytes: 2))
        }
        return nil
    }

    private func number(at offset: Int, bytes: Int) -> UInt64 {
        data.dropFirst(offset).prefix(bytes).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
