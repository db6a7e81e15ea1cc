// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Networks that share their code. Each family has a folder or a file in `Chains`.
package enum Family: Sendable {
    case bitcoin(BitcoinFormat)
    case evm
    case solana
    case tron
    case cosmos(prefix: String)
    case xrp
    case stellar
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

    package var curve: Curve {
        switch self {
        case .bitcoin, .evm, .tron, .cosmos, .xrp: .secp256k1
        case .solana, .stellar, .aptos, .sui: .ed25519
        }
    }

    package var tokens: Tokens {
        switch self {
        case .evm: .byMethod
        case .solana: .byInstruction
        case .bitcoin, .tron, .cosmos, .xrp, .stellar, .aptos, .sui: .unknown
        }
    }

    /// What its transactions can have that a rule must name in `also`.
    package var features: [Feature] {
        switch self {
        case .evm: [.blobs, .authorizations]
        case .solana: [.accounts]
        case .bitcoin: [.foreignInputs]
        case .tron, .cosmos, .xrp, .stellar, .aptos, .sui: []
        }
    }

    /// The programs that hold the accounts themselves; nil if the family has no programs. A rule lets them pass unread
    /// only with approvals.
    package var corePrograms: [String]? {
        guard case .solana = self else { return nil }
        return [SolanaProgram.system, .token, .token2022].map(\.rawValue)
    }

    /// Whether one network stands for many chains, each with its id and its own coin.
    package var hasChainIDs: Bool {
        if case .evm = self { true } else { false }
    }
}

/// Something that a transaction has beyond payments. Rules that do not name it never permit it.
package enum Feature: String, CaseIterable, Sendable {
    /// Ethereum's type 3.
    case blobs
    /// Ethereum's type 4.
    case authorizations
    /// Solana's creation and closing of accounts, and wrapping of SOL.
    case accounts
    /// Bitcoin's inputs that another wallet signs.
    case foreignInputs = "foreign_inputs"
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
}
