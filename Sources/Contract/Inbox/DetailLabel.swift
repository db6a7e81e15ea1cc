// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Approvers sign these words, so changing one invalidates pending approvals.

/// The labels of the details that the terminal or the console recognizes. Both always show any other detail.
///
/// In typed data, a caller can give a field one of these labels, so the label alone doesn't prove who wrote a line.
package enum DetailLabel: String, CaseIterable, Sendable {
    case wallet = "Wallet"
    case imported = "Imported"
    case seedType = "Seed type"
    case seedData = "Seed data"
    case strength = "Strength"
    case walletID = "Wallet id"
    case signedBy = "Signed by"
    case path = "Path"
    case nonce = "Nonce"
    case sequence = "Sequence"
    case gas = "Gas"
    case gasPrice = "Gas price"
    case gasCoin = "Gas coin"
    case blobs = "Blobs"
    case blockhash = "Blockhash"
    case block = "Block"
    case expires = "Expires"
    case lastBlock = "Last block"
    case lastEpoch = "Last epoch"
    case lockTime = "Lock time"
    case spend = "Spend"
    case signer = "Signer"
    case computeUnits = "Compute units"
    case unitPrice = "Unit price"
    case priorityFee = "Priority fee"
    case create = "Create"
}

/// The words within a line by which a reader finds its amount, its recipient or its data.
package enum ScreenPhrase: String, CaseIterable, Sendable {
    case to, of, wei, satoshis, bytes, argument
    case atMost = "at most"
    case unnamedCoin = "of the chain's coin"
    case unknownMethod = "an UNKNOWN method"
    case tokenAccount = "(a token account), from"
    case accountOwner = "the receiver is"
    case ownWallet = "is your wallet"
}
