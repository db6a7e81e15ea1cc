// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Networks that share their code. Each family has a folder in `Chains`.
package enum Family: Sendable {
    case bitcoin(BitcoinFormat)
    case evm
    case solana
    case tron
    /// With the start of its addresses, and the name of its coin's smallest unit.
    case cosmos(prefix: String, denom: String)
    case xrp
    /// Every signature covers the network's passphrase.
    case stellar(passphrase: String)
    case aptos
    case sui

    /// How a transaction moves tokens, which decides how a rule names them.
    package enum Tokens: Sendable {
        /// The enclave reads none.
        case unknown
        /// By calling a method of the token's contract.
        case byMethod
        /// Beside coins, and several at a time.
        case byInstruction
    }

    /// Where a transaction has room for data that moves nothing.
    package enum Memos: Sendable {
        case nowhere
        /// Only after a method's arguments.
        case inCallData
        /// In an instruction, which every rule permits.
        case inInstruction
        /// In an output, which every rule without receivers permits.
        case inOutput
        /// In a field of its own.
        case inField
    }

    /// How a transaction names its chain, if a network has several.
    package enum ChainIDs: Sendable {
        case numbers, texts
    }

    package var curve: Curve {
        switch self {
        case .bitcoin, .evm, .tron, .cosmos, .xrp: .secp256k1
        case .solana, .stellar, .aptos, .sui: .ed25519
        }
    }

    package var tokens: Tokens {
        switch self {
        case .evm, .tron: .byMethod
        case .solana, .cosmos, .xrp, .stellar, .aptos, .sui: .byInstruction
        case .bitcoin: .unknown
        }
    }

    /// Whether money can move as an object whose type the transaction does not name, and which may be the coin. Only
    /// `unread` permits that, and any other rule permits tokens only with `contract` or `max_amount`.
    package var hasCoinObjects: Bool {
        if case .sui = self { true } else { false }
    }

    /// The decimals of every token; nil if each has its own.
    package var tokenDecimals: Int? {
        switch self {
        case .xrp: Self.xrpTokenDecimals
        case .stellar: Self.stellarDecimals
        case .bitcoin, .evm, .solana, .tron, .cosmos, .aptos, .sui: nil
        }
    }

    /// XRP's tokens have floating amounts of 16 digits, so that this is the precision of one whole token.
    package static let xrpTokenDecimals = 15
    /// Of the coin, and of all tokens.
    package static let stellarDecimals = 7

    package var memos: Memos {
        switch self {
        case .evm: .inCallData
        case .solana: .inInstruction
        case .bitcoin: .inOutput
        case .tron, .cosmos, .xrp, .stellar: .inField
        case .aptos, .sui: .nowhere
        }
    }

    /// What its transactions can have that a rule must name in `also`.
    package var features: [Feature] {
        switch self {
        case .evm: [.blobs, .authorizations, .largeAccessLists]
        case .solana: [.accounts, .staking]
        case .bitcoin: [.foreignInputs]
        case .tron, .cosmos: [.staking]
        case .xrp, .stellar: [.trustLines, .trades]
        case .aptos, .sui: []
        }
    }

    /// nil if rules cannot tell chains apart.
    package var chainIDs: ChainIDs? {
        switch self {
        case .evm, .aptos: .numbers
        case .cosmos: .texts
        case .bitcoin, .solana, .tron, .xrp, .stellar, .sui: nil
        }
    }

    /// The programs that hold the accounts themselves; nil if the family has no programs. A rule lets them pass unread
    /// only with approvals.
    package var corePrograms: [String]? {
        guard case .solana = self else { return nil }
        return [SolanaProgram.system, .token, .token2022].map(\.rawValue)
    }

    /// The instruction to use in place of a transfer that does not name its token.
    package var transferThatNamesToken: String? {
        if case .solana = self { "TransferChecked" } else { nil }
    }

    /// Whether one network stands for many chains, each with its own coin.
    package var hasManyCoins: Bool {
        if case .evm = self { true } else { false }
    }

    /// Whether a waiting transaction is cancelled by one with its nonce that pays nothing to its own sender.
    package var hasCancellations: Bool {
        if case .evm = self { true } else { false }
    }

    /// Whether the enclave tells the creation of a contract from other unread transactions.
    package var readsDeployments: Bool {
        if case .evm = self { true } else { false }
    }

    /// Whether a rule that names a token and no method is for the token's `transfer`.
    package var impliesTransfer: Bool {
        if case .tron = self { true } else { false }
    }

    /// Whether rules can name the quorum's own wallets as recipients.
    package var paysOwnWallets: Bool {
        switch self {
        case .evm, .solana, .tron: true
        case .bitcoin, .cosmos, .xrp, .stellar, .aptos, .sui: false
        }
    }

    /// Whether an account can let the key of another sign for it, so that a rule names it in `from`.
    package var hasControlledAccounts: Bool {
        switch self {
        case .tron, .xrp: true
        case .bitcoin, .evm, .solana, .cosmos, .stellar, .aptos, .sui: false
        }
    }

    /// Whether several keys can hold coins together, as a descriptor says.
    package var hasDescriptors: Bool {
        if case .bitcoin(let format) = self { format.witnessPrefix != nil } else { false }
    }
}

/// Something that a transaction has beyond payments. A rule permits it by its word.
package enum Feature: String, CaseIterable, Sendable {
    /// Ethereum's type 3.
    case blobs
    /// Ethereum's type 4.
    case authorizations
    /// On Ethereum. A rollup charges for its bytes, beyond the stated fee. Every rule with approvals permits it.
    case largeAccessLists = "large_access_lists"
    /// Solana's creation and closing of accounts, and wrapping of SOL.
    case accounts
    /// Bitcoin's inputs that another wallet signs.
    case foreignInputs = "foreign_inputs"
    /// Locking and releasing coins that stay the wallet's own, and lending what they yield.
    case staking
    /// Letting the account hold a token.
    case trustLines = "trust_lines"
    /// A payment that goes through the ledger's market, where the caller can be the other side.
    case trades
}

/// The programs of Solana whose instructions the enclave reads, by their addresses.
package enum SolanaProgram: String, Sendable {
    case system = "11111111111111111111111111111111"
    case token = "TokenkegQfeZyiNwAJbNbGKPFXCWuBvf9Ss623VQ5DA"
    case token2022 = "TokenzQdBNbLqP5VEhdkAS6EPFLC1PHnBqCXEpPxuEb"
    case tokenAccounts = "ATokenGPvbdGVxr1b2hvZbsiqW5xWH25efTNsLJA8knL"
    case memo = "MemoSq4gqABAXKb96qnH8TysNcWxMyWCqXgDLGmfcHr"
    case firstMemo = "Memo1UhkJRfHyvLMcVucJwxXeuD728EqVDDwQDxFMNo"
    case budget = "ComputeBudget111111111111111111111111111111"
    case stake = "Stake11111111111111111111111111111111111111"
}

/// The curves of wallets' keys.
package enum Curve: String, CaseIterable, Sendable {
    case secp256k1, ed25519
}

/// How Bitcoin or a relative writes addresses and extended public keys.
package struct BitcoinFormat: Sendable {
    /// The first byte of a P2PKH address.
    package let keyPrefix: UInt8
    /// The first byte of a P2SH address.
    package let scriptPrefix: UInt8
    /// The start of a bech32 address; nil without SegWit.
    package let witnessPrefix: String?
    /// The first four bytes of an extended public key.
    package let accountVersion: UInt32
    /// Those that differ by the path's purpose (SLIP-132).
    package let accountVersions: [UInt32: UInt32]
    /// The most that an output can hold, in millions of coins.
    package let mostMillions: UInt64
}
