// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import TextFormats

/// An account in a message.
package enum SolanaAccount: Hashable, Sendable, CustomStringConvertible {
    case key([UInt8])
    /// Only the network knows its address.
    case entry(UInt8, table: [UInt8])

    /// Empty if only the network knows them.
    package var bytes: [UInt8] {
        if case .key(let bytes) = self { bytes } else { [] }
    }

    package var description: String {
        switch self {
        case .key(let bytes): Base58.usual.encode(bytes)
        case .entry(let index, let table): "UNKNOWN (entry \(index) of the lookup table \(Base58.usual.encode(table)))"
        }
    }
}

/// What an instruction does. One that differs in any way from a known form is unknown.
package enum SolanaInstruction: Equatable, Sendable {
    /// Tokens that move between two token accounts.
    package struct TokenTransfer: Equatable, Sendable {
        package let program: SolanaAccount
        package let source: SolanaAccount
        package let destination: SolanaAccount
        package let owner: SolanaAccount
        package let amount: UInt64
        /// Only `transferChecked` names the token and its decimals.
        package var mint: SolanaAccount?
        var decimals: UInt8 = 0
    }

    case transfer(from: SolanaAccount, to: SolanaAccount, lamports: UInt64)
    case tokenTransfer(TokenTransfer)
    case createTokenAccount(SolanaAccount, payer: SolanaAccount, owner: SolanaAccount, mint: SolanaAccount)
    case advanceNonce(SolanaAccount)
    case memo([UInt8])
    case unitLimit(UInt32)
    case unitPrice(UInt64)
    /// The size of the heap, or of the loaded accounts.
    case memoryLimit(UInt32)
    case unknown(program: SolanaAccount, accounts: [SolanaAccount], data: [UInt8])

    private enum Program {
        case system, token, tokenAccounts, memo, budget
    }

    static let tokenAccounts = Base58.usual.decode("ATokenGPvbdGVxr1b2hvZbsiqW5xWH25efTNsLJA8knL") ?? []

    private static let programs: [SolanaAccount: Program] = [
        "11111111111111111111111111111111": Program.system, "TokenkegQfeZyiNwAJbNbGKPFXCWuBvf9Ss623VQ5DA": .token,
        "TokenzQdBNbLqP5VEhdkAS6EPFLC1PHnBqCXEpPxuEb": .token, "MemoSq4gqABAXKb96qnH8TysNcWxMyWCqXgDLGmfcHr": .memo,
        "ComputeBudget111111111111111111111111111111": .budget,
    ].reduce(into: [.key(tokenAccounts): .tokenAccounts]) { $0[.key(Base58.usual.decode($1.key) ?? [])] = $1.value }

    init(_ program: SolanaAccount, _ accounts: [SolanaAccount], _ data: [UInt8]) {
        func number(_ range: Range<Int>) -> UInt64 { Amount(bytes: data[range].reversed()).low }
        switch (Self.programs[program], data.first, data.count, accounts.count) {
        case (.system, 2, 12, 2) where number(0..<4) == 2:
            self = .transfer(from: accounts[0], to: accounts[1], lamports: number(4..<12))
        case (.system, 4, 4, 3) where number(0..<4) == 4: self = .advanceNonce(accounts[0])
        case (.token, 3, 9, 3):
            self = .tokenTransfer(
                .init(
                    program: program, source: accounts[0], destination: accounts[1], owner: accounts[2],
                    amount: number(1..<9)))
        case (.token, 12, 10, 4):
            self = .tokenTransfer(
                .init(
                    program: program, source: accounts[0], destination: accounts[2], owner: accounts[3],
                    amount: number(1..<9), mint: accounts[1], decimals: data[9]))
        case (.tokenAccounts, _, 0...1, 6...7) where data.first ?? 0 <= 1 && Self.programs[accounts[5]] == .token:
            self = .createTokenAccount(accounts[1], payer: accounts[0], owner: accounts[2], mint: accounts[3])
        case (.memo, _, _, _): self = .memo(data)
        // The network ignores further bytes and accounts here, so they must not hide a price.
        case (.budget, 2, 5..., _): self = .unitLimit(UInt32(number(1..<5)))
        case (.budget, 3, 9..., _): self = .unitPrice(number(1..<9))
        case (.budget, 1, 5, 0), (.budget, 4, 5, 0): self = .memoryLimit(UInt32(number(1..<5)))
        default: self = .unknown(program: program, accounts: accounts, data: data)
        }
    }

    var words: Statement {
        switch self {
        case .transfer(let from, let to, let lamports):
            return ("Pay", "\(Amount(lamports).text(decimals: 9)) SOL to \(to), from \(from)")
        case .tokenTransfer(let transfer):
            let amount = Amount(transfer.amount).text(decimals: Int(transfer.decimals))
            let token = transfer.mint.map { "of the token \($0)" } ?? "of the smallest unit of an unnamed token"
            return ("Pay", "\(amount) \(token) to the token account \(transfer.destination), from \(transfer.source)")
        case .createTokenAccount(let account, let payer, let owner, let mint):
            return ("Create", "the account \(account) of \(owner) for the token \(mint); \(payer) pays its rent")
        case .advanceNonce(let account): return ("Durable nonce", "\(account)")
        case .memo(let text): return ("Memo", text.shown)
        case .unitLimit(let units): return ("Compute units", "\(units)")
        case .unitPrice(let price): return ("Unit price", "\(price) micro-lamports")
        case .memoryLimit(let bytes): return ("Memory limit", "\(bytes) bytes")
        case .unknown(let program, let accounts, let data):
            return ("UNKNOWN", "a call of \(program) with the data 0x\(Hex.encode(data)) and the accounts \(accounts)")
        }
    }
}

extension SolanaInstruction.TokenTransfer {
    /// Whether the tokens go to one of these accounts, or to the associated token account of one.
    package func pays(oneOf addresses: Set<[UInt8]>) -> Bool {
        addresses.contains(destination.bytes) || addresses.contains { account(of: $0) == destination.bytes }
    }

    /// The first of 255 hashes that is not a point, so that no key can sign for it.
    private func account(of owner: [UInt8]) -> [UInt8]? {
        guard let mint else { return nil }
        let (seeds, end) = (
            owner + program.bytes + mint.bytes, SolanaInstruction.tokenAccounts + "ProgramDerivedAddress".utf8
        )
        return (UInt8(1)...255).reversed().lazy.map { SHA256.digest(seeds + [$0] + end) }.first { !Ed25519.isPoint($0) }
    }
}
