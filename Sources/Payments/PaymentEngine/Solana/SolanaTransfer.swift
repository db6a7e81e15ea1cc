// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
package import Intent
package import Networks
import Primitives
import Protocol
import TextFormats

/// A payment of SOL or of a token.
package struct SolanaTransfer: Equatable, Sendable {
    /// What a token transfer needs beside its amount.
    package struct Token: Equatable, Sendable {
        package let mint: [UInt8]
        package let decimals: UInt8
        /// Token or Token-2022, whichever owns the mint.
        package let program: SolanaProgram
        /// The payer's associated account.
        package let source: [UInt8]
        /// The recipient's associated account, or the recipient itself if that is a token account.
        package let destination: [UInt8]

        package init(mint: [UInt8], decimals: UInt8, program: SolanaProgram, source: [UInt8], destination: [UInt8]) {
            self.mint = mint
            self.decimals = decimals
            self.program = program
            self.source = source
            self.destination = destination
        }
    }

    /// All that is known about a recipient without a node.
    package enum UncheckedRecipient: String, Sendable {
        case inRules = "in_rules"
        case notInRules = "not_in_rules"
    }

    package let recipient: [UInt8]
    package let amount: UInt64
    package let token: Token?
    /// Set if the payment was accepted while no node responded.
    package var unchecked: UncheckedRecipient?

    package init(recipient: [UInt8], amount: UInt64, token: Token?, unchecked: UncheckedRecipient? = nil) {
        self.recipient = recipient
        self.amount = amount
        self.token = token
        self.unchecked = unchecked
    }

    /// The transaction creates the account idempotently, so it stays the same whether or not that exists.
    var createsAccount: Bool { token.map { $0.destination != recipient } ?? false }

    var creditedAccount: [UInt8] { token?.destination ?? recipient }

    package var effect: [UInt8] { Self.effect(to: creditedAccount, mint: token?.mint, amount: amount) }

    /// - Parameter account: the one that is credited, because the audit log doesn't always show its owner.
    package static func effect(to account: [UInt8], mint: [UInt8]?, amount: UInt64) -> [UInt8] {
        SHA256.digest(Array("solana".utf8) + account + amount.littleEndianBytes + (mint ?? []))
    }
}

/// A message that is ready to be signed.
package struct SolanaTransaction: Equatable, Sendable {
    package let transfer: SolanaTransfer
    package let message: [UInt8]
    /// The finalized slot whose blockhash it has.
    package let firstSlot: Int64
    package let lastValidHeight: Int64
    /// In lamports, with the rent of a token account that was missing when it was built.
    package let fee: UInt64
    /// The same without rent; nil if an earlier release built it.
    package var networkFee: Amount?

    package init(
        transfer: SolanaTransfer, message: [UInt8], firstSlot: Int64, lastValidHeight: Int64, fee: UInt64,
        networkFee: Amount? = nil
    ) {
        self.transfer = transfer
        self.message = message
        self.firstSlot = firstSlot
        self.lastValidHeight = lastValidHeight
        self.fee = fee
        self.networkFee = networkFee
    }
}

/// One instruction of a message.
struct SolanaInstruction {
    let program: SolanaProgram
    var accounts: [(key: [UInt8], isWritable: Bool)] = []
    let data: [UInt8]
}

extension SolanaTransfer {
    /// Creating a token account and paying it takes up to about a third of the token's limit.
    var unitLimit: UInt32 { token == nil ? 5000 : 100_000 }

    /// A legacy message, which only the payer signs.
    ///
    /// - Parameter price: in millionths of a lamport for each compute unit.
    package func message(from payer: [UInt8], reference: [UInt8], blockhash: [UInt8], price: UInt64) -> [UInt8] {
        let instructions =
            [
                SolanaInstruction(program: .budget, data: [2] + unitLimit.littleEndianBytes),
                SolanaInstruction(program: .budget, data: [3] + price.littleEndianBytes),
            ] + instructions(from: payer, reference: reference)
        let used = instructions.flatMap { $0.accounts + [($0.program.key, false)] }
        var keys = [payer]
        for (key, isWritable) in used where isWritable && !keys.contains(key) { keys.append(key) }
        let writableCount = keys.count
        for (key, _) in used where !keys.contains(key) { keys.append(key) }
        func place(_ key: [UInt8]) -> UInt8 { UInt8(keys.firstIndex(of: key) ?? 0) }

        // Every count is below 128, so it takes one byte.
        var message: [UInt8] = [1, 0, UInt8(keys.count - writableCount), UInt8(keys.count)]
        message += keys.joined()
        message += blockhash + [UInt8(instructions.count)]
        for each in instructions {
            message += [place(each.program.key), UInt8(each.accounts.count)] + each.accounts.map { place($0.key) }
            message += [UInt8(each.data.count)] + each.data
        }
        return message
    }

    private func instructions(from payer: [UInt8], reference: [UInt8]) -> [SolanaInstruction] {
        guard let token else {
            let accounts = [(payer, true), (recipient, true), (reference, false)]
            return [
                SolanaInstruction(program: .system, accounts: accounts, data: [2, 0, 0, 0] + amount.littleEndianBytes)
            ]
        }
        let createIdempotent = SolanaInstruction(
            program: .tokenAccounts,
            accounts: [
                (payer, true), (token.destination, true), (recipient, false), (token.mint, false),
                (SolanaProgram.system.key, false), (token.program.key, false),
            ], data: [1])
        let transferChecked = SolanaInstruction(
            program: token.program,
            accounts: [
                (token.source, true), (token.mint, false), (token.destination, true), (payer, true), (reference, false),
            ], data: [12] + amount.littleEndianBytes + [token.decimals])
        return (createsAccount ? [createIdempotent] : []) + [transferChecked]
    }
}

extension SolanaProgram {
    private static let keys = Dictionary(
        uniqueKeysWithValues: [Self.system, .token, .token2022, .tokenAccounts, .budget].map {
            ($0, Base58.usual.decode($0.rawValue) ?? [])
        })

    package var key: [UInt8] { Self.keys[self] ?? [] }
}

// MARK: - In the journal
