// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks

/// Someone other than a wallet's key who can take money from one of its accounts.
package enum SolanaAuthority: Equatable, Sendable {
    /// The wallet's own account is assigned to this program, or is a nonce account with this authority.
    case overWallet([UInt8])
    /// Of a token account. It has replaced the wallet.
    case owner([UInt8])
    /// Of a token account, with an allowance that isn't used up.
    case delegate([UInt8])
    /// It can close a token account, and take its rent or its wrapped SOL.
    case closer([UInt8])
}

extension SolanaAccountState {
    /// For the account at a wallet's own address.
    package func authorities(overWallet wallet: [UInt8]) -> [SolanaAuthority] {
        guard owner == SolanaProgram.system.key else { return [.overWallet(owner)] }
        // A nonce account has its version and its state before its authority.
        let isNonce = number(at: 4, bytes: 4) == 1
        return isNonce && key(at: 8) != wallet ? [.overWallet(key(at: 8))] : []
    }

    /// For the account at one of a wallet's associated addresses. The offsets are those of SPL Token's `Account`.
    package func authorities(overTokensOf wallet: [UInt8]) -> [SolanaAuthority] {
        guard kind == .tokenAccount else { return [] }
        guard key(at: 32) == wallet else { return [.owner(key(at: 32))] }
        var found: [SolanaAuthority] = []
        let allowance = number(at: 121, bytes: 8)
        if let delegate = optionalKey(at: 72), delegate != wallet, allowance > 0 { found.append(.delegate(delegate)) }
        if let closer = optionalKey(at: 129), closer != wallet { found.append(.closer(closer)) }
        return found
    }

    private func key(at offset: Int) -> [UInt8] { Array(data.dropFirst(offset).prefix(32)) }

    private func optionalKey(at offset: Int) -> [UInt8]? {
        number(at: offset, bytes: 4) == 0 ? nil : key(at: offset + 4)
    }
}
