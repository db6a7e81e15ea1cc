// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import Wallets

/// What an operation does, in the terms of rules. It is the same for all chains.
struct Effect {
    let kind: Rule.Kind
    let seedType: [UInt8]?
    let walletID: [UInt8]?
    let chain: Chain?
    let recipient: [UInt8]?
    private(set) var chainID: Amount?
    private(set) var primaryType: String?
    /// False if it does something that the enclave cannot read.
    private(set) var isReadable = true
    private(set) var method: TokenCall.Method?
    /// The contract of typed data, or the token of each payment; empty bytes for one that is not named.
    private(set) var contracts: [[UInt8]] = []
    /// Addresses, or Bitcoin's scripts.
    private(set) var payees: [[UInt8]] = []
    /// Solana's tokens go to accounts, which rules can also name by their owners.
    private(set) var tokenPayments: [SolanaInstruction.TokenTransfer] = []
    private(set) var value = Amount.zero
    private(set) var tokens = Amount.zero
    private(set) var fee = Amount.zero
    /// Whether it is still valid when members have approved it.
    private(set) var canWait = true

    init(_ operation: WalletOperation) {
        kind = Rule.Kind(rawValue: operation.kind) ?? .export
        seedType = operation.seed.map { Array($0.type.utf8) }
        (walletID, chain, recipient) = (operation.walletID, operation.order?.chain, operation.recipient?.bytes)
        switch operation.order?.content {
        case .ethereum(let transaction): read(transaction)
        case .solana(let message): read(message)
        case .bitcoin(let spending):
            payees = spending.payments.map(\.script)
            (value, fee) = (Amount(spending.payments.map(\.amount).reduce(0, +)), Amount(spending.fee))
        case .typedData(let data):
            (chainID, primaryType, contracts) = (data.chainID, data.primaryType, [data.contract?.bytes ?? []])
        case .message, .digest, nil: break
        }
    }

    private mutating func read(_ transaction: EthereumTransaction) {
        (chainID, value, fee) = (transaction.chainID, transaction.value, transaction.fee)
        let to = transaction.to?.bytes ?? []
        if let call = transaction.tokenCall {
            (method, contracts, payees, tokens) = (call.method, [to], [call.to.bytes], call.amount)
        } else {
            (isReadable, payees) = (!to.isEmpty && transaction.data.isEmpty, [to])
        }
    }

    private mutating func read(_ message: SolanaMessage) {
        (fee, isReadable) = (message.fee, !message.hasLookupTables)
        if case .advanceNonce = message.instructions.first {} else { canWait = false }
        var created: [SolanaAccount] = []
        for instruction in message.instructions {
            switch instruction {
            case .transfer(_, let to, let lamports):
                payees.append(to.bytes)
                value = value.times(1, plus: lamports)
            case .tokenTransfer(let transfer):
                tokenPayments.append(transfer)
                contracts.append(transfer.mint?.bytes ?? [])
                tokens = tokens.times(1, plus: transfer.amount)
            case .createTokenAccount(let account, _, _, _): created.append(account)
            case .advanceNonce, .memo, .unitLimit, .unitPrice, .memoryLimit: break
            case .unknown: isReadable = false
            }
        }
        // An account costs rent, which its owner can take.
        fee = fee.times(1, plus: 2_039_280 * UInt64(created.count))
        if !created.allSatisfy(tokenPayments.map(\.destination).contains) { isReadable = false }
    }
}
