// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks

/// An account, with the start of its data.
package struct SolanaAccountState: Sendable {
    /// A mint has this many bytes. A longer account is a token account, unless Token-2022 marks it as a mint.
    private static let mintBytes = 82
    static let tokenAccountBytes = 165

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

    /// Little-endian. Bytes beyond the data count as zeros.
    func number(at offset: Int, bytes: Int) -> UInt64 {
        data.dropFirst(offset).prefix(bytes).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
