// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import Primitives
import Protocol
import TextFormats

/// A payment of SOL or of a token.
struct SolanaTransfer: Equatable, Sendable {
    /// What a token transfer needs beside its amount.
    struct Token: Equatable, Sendable {
        let mint: [UInt8]
        let decimals: UInt8
        /// Token or Token-2022, whichever owns the mint.
        let program: SolanaProgram
        /// The payer's associated account.
        let source: [UInt8]
        /// The recipient's associated account, or the recipient itself if that is a token account.
        let destination: [UInt8]
    }

    /// All that is known about a recipient without a node.
    enum UncheckedRecipient: String, Sendable {
        case inRules = "in_rules"
        case notInRules = "not_in_rules"
    }

    let recipient: [UInt8]
    let amount: UInt64
    let token: Token?
    /// Set if the payment was accepted while no node responded.
    var unchecked: UncheckedRecipient?

    /// The transaction creates the account idempotently, so it stays the same whether or not that exists.
    var createsAccount: Bool { token.map { $0.destination != recipient } ?? false }

    var creditedAccount: [UInt8] { token?.destination ?? recipient }

    var effect: [UInt8] { Self.effect(to: creditedAccount, mint: token?.mint, amount: amount) }

    /// - Parameter account: the one that is credited, because the audit log doesn't always show its owner.
    static func effect(to account: [UInt8], mint: [UInt8]?, amount: UInt64) -> [UInt8] {
        SHA256.digest(Array("solana".utf8) + account + amount.littleEndianBytes + (mint ?? []))
    }
}

/// A message that is ready to be signed.
struct SolanaTransaction: Equatable, Sendable {
    let transfer: SolanaTransfer
    let message: [UInt8]
    /// The finalized slot whose blockhash it has.
    let firstSlot: Int64
    let lastValidHeight: Int64
    /// In lamports, with the rent of a token account that was missing when it was built.
    let fee: UInt64
    /// The same without rent; nil if an earlier release built it.
    var networkFee: Amount?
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
    func message(from payer: [UInt8], reference: [UInt8], blockhash: [UInt8], price: UInt64) -> [UInt8] {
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

    var key: [UInt8] { Self.keys[self] ?? [] }
}

// MARK: - In the journal

extension SolanaTransfer: JSONColumn {
    init(_ fields: JSONBody) throws {
        recipient = try fields.required("recipient").hex(count: 32)
        amount = try fields.required("amount").amount(bits: 64).low
        token = try fields["token"].map { node in
            let fields = try node.object()
            let program = try fields.required("program")
            guard let known = SolanaProgram(rawValue: try program.string()) else {
                throw program.refusal(.outOfRange, "is unknown")
            }
            return try Token(
                mint: fields.required("mint").hex(count: 32),
                decimals: UInt8(fields.required("decimals").number(in: 0...255)), program: known,
                source: fields.required("source").hex(count: 32),
                destination: fields.required("destination").hex(count: 32))
        }
        unchecked = try fields["unchecked"].map { UncheckedRecipient(rawValue: try $0.string()) ?? .notInRules }
    }

    var json: JSONValue {
        let written = token.map {
            JSONValue.fields([
                "mint": .hex($0.mint), "decimals": .number($0.decimals), "program": .string($0.program.rawValue),
                "source": .hex($0.source), "destination": .hex($0.destination),
            ])
        }
        return .fields([
            "recipient": .hex(recipient), "amount": .string("\(amount)"), "token": written,
            "unchecked": unchecked.map { .string($0.rawValue) },
        ])
    }
}

extension SolanaTransaction: JSONColumn {
    init(_ fields: JSONBody) throws {
        try self.init(
            transfer: SolanaTransfer(fields.required("transfer").object()), message: fields.required("message").hex(),
            firstSlot: fields.count("first_slot"), lastValidHeight: fields.count("last_valid_height"),
            fee: UInt64(fields.count("fee")), networkFee: fields["network_fee"]?.amount())
    }

    var json: JSONValue {
        .fields([
            "transfer": transfer.json, "message": .hex(message), "first_slot": .number(firstSlot),
            "last_valid_height": .number(lastValidHeight), "fee": .number(fee),
            "network_fee": networkFee.map { .string("\($0)") },
        ])
    }
}
