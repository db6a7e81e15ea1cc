// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Primitives

/// An account in a message.
enum SolanaAccount: Hashable, Sendable, CustomStringConvertible {
    case key([UInt8])
    /// Only the network knows its address.
    case entry(UInt8, table: [UInt8])

    static let system = program("11111111111111111111111111111111")
    static let token = program("TokenkegQfeZyiNwAJbNbGKPFXCWuBvf9Ss623VQ5DA")
    static let token2022 = program("TokenzQdBNbLqP5VEhdkAS6EPFLC1PHnBqCXEpPxuEb")
    static let tokenAccounts = program("ATokenGPvbdGVxr1b2hvZbsiqW5xWH25efTNsLJA8knL")
    static let memo = program("MemoSq4gqABAXKb96qnH8TysNcWxMyWCqXgDLGmfcHr")
    static let firstMemo = program("Memo1UhkJRfHyvLMcVucJwxXeuD728EqVDDwQDxFMNo")
    static let budget = program("ComputeBudget111111111111111111111111111111")

    private static func program(_ text: String) -> SolanaAccount { .key(Base58.usual.decode(text) ?? []) }

    /// Empty if only the network knows them.
    var bytes: [UInt8] {
        if case .key(let bytes) = self { bytes } else { [] }
    }

    var description: String {
        switch self {
        case .key(let bytes): Base58.usual.encode(bytes)
        case .entry(let index, let table): "UNKNOWN (entry \(index) of the lookup table \(Base58.usual.encode(table)))"
        }
    }

    /// As an intent has it.
    var neutral: Address { Address(bytes: bytes, text: description) }

    /// The associated token account of an owner: the first of 255 hashes that is not a point, so that no key can sign
    /// for it.
    static func associatedAccount(of owner: [UInt8], program: SolanaAccount, mint: SolanaAccount) -> [UInt8]? {
        let seeds = owner + program.bytes + mint.bytes
        let end = tokenAccounts.bytes + "ProgramDerivedAddress".utf8
        for bump in (UInt8(1)...255).reversed() {
            let hash = SHA256.digest(seeds + [bump] + end)
            if !Ed25519.isPoint(hash) { return hash }
        }
        return nil
    }
}

/// What an instruction does. One that differs in any way from a known form is unknown.
enum SolanaInstruction: Equatable, Sendable {
    /// Tokens that move between two token accounts.
    struct TokenTransfer: Equatable, Sendable {
        let program: SolanaAccount
        let source: SolanaAccount
        let destination: SolanaAccount
        /// What leaves the source. A token's own fee is a part of it.
        let amount: UInt64
        /// Only the checked forms name the token and its decimals.
        let mint: SolanaAccount?
        let decimals: UInt8?
    }

    /// A new associated token account.
    struct TokenAccount: Equatable, Sendable {
        let program: SolanaAccount
        let address: SolanaAccount
        let payer: SolanaAccount
        let owner: SolanaAccount
        let mint: SolanaAccount
    }

    case transfer(from: SolanaAccount, to: SolanaAccount, lamports: UInt64)
    case tokenTransfer(TokenTransfer)
    case createTokenAccount(TokenAccount)
    case advanceNonce(SolanaAccount)
    case memo([UInt8])
    case unitLimit(UInt32)
    case unitPrice(UInt64)
    /// The size of the heap, or of the loaded accounts.
    case memoryLimit(UInt32)
    case unknown(program: SolanaAccount, accounts: [SolanaAccount], data: [UInt8])

    /// - Parameter bystanders: the accounts that neither sign nor change.
    init(_ program: SolanaAccount, _ accounts: [SolanaAccount], _ data: [UInt8], bystanders: Set<SolanaAccount>) {
        let call = Call(program: program, accounts: accounts, data: data, bystanders: bystanders)
        let known: SolanaInstruction? =
            switch program {
            case .system: call.ofSystem
            case .token, .token2022: call.ofToken.map(Self.tokenTransfer)
            case .tokenAccounts: call.ofTokenAccounts
            case .memo, .firstMemo: .memo(data)
            case .budget: call.ofBudget
            default: nil
            }
        self = known ?? .unknown(program: program, accounts: accounts, data: data)
    }
}

/// An instruction before it is understood.
private struct Call {
    let program: SolanaAccount
    let accounts: [SolanaAccount]
    let data: [UInt8]
    let bystanders: Set<SolanaAccount>

    private func number(_ range: Range<Int>) -> UInt64 { Amount(bytes: data[range].reversed()).low }

    private func has(tag: [UInt8], bytes count: Int) -> Bool { data.count == count && data.starts(with: tag) }

    /// Whether it has this many accounts, apart from references: bystanders by which a receiver finds its payment.
    private func has(accounts count: Int) -> Bool {
        accounts.count >= count && accounts.dropFirst(count).allSatisfy(bystanders.contains)
    }

    var ofSystem: SolanaInstruction? {
        if has(tag: [2, 0, 0, 0], bytes: 12), has(accounts: 2) {
            return .transfer(from: accounts[0], to: accounts[1], lamports: number(4..<12))
        }
        return has(tag: [4, 0, 0, 0], bytes: 4) && accounts.count == 3 ? .advanceNonce(accounts[0]) : nil
    }

    var ofToken: SolanaInstruction.TokenTransfer? {
        // Transfer
        if has(tag: [3], bytes: 9), has(accounts: 3) {
            return .init(
                program: program, source: accounts[0], destination: accounts[1], amount: number(1..<9), mint: nil,
                decimals: nil)
        }
        // TransferChecked
        if has(tag: [12], bytes: 10) { return checkedTransfer(amountAt: 1) }
        // TransferCheckedWithFee
        if program == .token2022, has(tag: [26, 1], bytes: 19) { return checkedTransfer(amountAt: 2) }
        return nil
    }

    private func checkedTransfer(amountAt start: Int) -> SolanaInstruction.TokenTransfer? {
        guard has(accounts: 4) else { return nil }
        return .init(
            program: program, source: accounts[0], destination: accounts[2], amount: number(start..<start + 8),
            mint: accounts[1], decimals: data[start + 8])
    }

    /// Create and CreateIdempotent. Older clients add the account of the rent.
    var ofTokenAccounts: SolanaInstruction? {
        guard [[], [0], [1]].contains(data), (6...7).contains(accounts.count),
            [.token, .token2022].contains(accounts[5])
        else { return nil }
        return .createTokenAccount(
            .init(program: accounts[5], address: accounts[1], payer: accounts[0], owner: accounts[2], mint: accounts[3])
        )
    }

    var ofBudget: SolanaInstruction? {
        switch (data.first, data.count) {
        // The network ignores further bytes and accounts here, so they must not hide a price.
        case (2, 5...): .unitLimit(UInt32(number(1..<5)))
        case (3, 9...): .unitPrice(number(1..<9))
        case (1, 5), (4, 5): accounts.isEmpty ? .memoryLimit(UInt32(number(1..<5))) : nil
        default: nil
        }
    }
}
