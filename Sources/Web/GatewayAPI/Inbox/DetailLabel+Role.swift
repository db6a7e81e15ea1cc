// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

// These switches have no default, so a new label doesn't compile until it is classified.
extension DetailLabel {
    /// What a detail tells an approver.
    package enum Role: Sendable {
        /// The wallet's name, or that it is imported. These lines come first.
        case walletName
        /// Where the wallet's key comes from. These lines come next.
        case walletOrigin
        /// Part of every transaction on its chain.
        case routine
        /// Never folded away.
        case unusual
    }

    /// The role of the enclave's own lines with this label.
    package var role: Role {
        switch self {
        case .wallet, .imported: .walletName
        case .seedType, .seedData, .strength, .walletID, .path: .walletOrigin
        case .nonce, .sequence, .gas, .gasPrice, .gasCoin, .blockhash, .block, .expires, .lastBlock, .lastEpoch,
            .lockTime, .spend, .signer, .computeUnits, .unitPrice, .priorityFee:
            .routine
        case .signedBy, .blobs, .create: .unusual
        }
    }

    /// Whether `From` and `Fee` in a transaction's summary make the detail redundant. The nonce isn't: it tells a
    /// replacement from a second payment.
    package var isRedundant: Bool {
        switch self {
        case .walletID, .strength, .path, .blockhash, .gas, .gasPrice, .computeUnits, .unitPrice, .priorityFee: true
        case .wallet, .imported, .seedType, .seedData, .signedBy, .nonce, .sequence, .gasCoin, .blobs, .block, .expires,
            .lastBlock, .lastEpoch, .lockTime, .spend, .signer, .create:
            false
        }
    }
}
