// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Intent
import Networks
import NodeAccess
import PaymentEngine
import PaymentJournal
import Primitives
import SignerAPI
import Synchronization
import TextFormats

// Each family answers one question before an address's first payment: can anyone else move its money? If so, the
// address needs `payments confirm`, which names them. A token's issuer doesn't count, because no address escapes it.

/// The addresses that are known to be past that question, so that their payments cost no lookup.
final class TouchedAddresses: Sendable {
    let known = Mutex<Set<Address>>([])
}

/// Who else can move one address's money.
struct OutsideAccess {
    let sentence: String
    /// Whether the address waits for a confirmation, which would let it pay.
    let isStopped: Bool

    /// Another address, or another party, has another one.
    private var id: String { Hex.encode(Array(SHA256.digest(Array(sentence.utf8)).prefix(8))) }

    /// Refuses a confirmation that would let a shared address pay, unless it names that very access.
    ///
    /// - Parameter accepted: a text with IDs, such as the earlier refusal.
    static func requireConsent(to all: [OutsideAccess], in accepted: String) throws(SignerError) {
        let stopped = all.filter(\.isStopped)
        guard !stopped.allSatisfy({ accepted.contains($0.id) }) else { return }
        let (sentences, ids) = (stopped.map(\.sentence), stopped.map(\.id))
        throw SignerError(
            .needsConfirmation, "\(sentences.joined(separator: " ")) Access IDs: \(ids.joined(separator: ", ")).",
            hint: "to pay from there anyway, repeat the call with this error in accept",
            field: SignerRefusal.outsideAccessField)
    }
}

extension ChainService {
    /// A sweep is never held up, because it takes the money out of anyone else's reach.
    func requireSoleAccess(to payer: Payer, on chain: ChainName) async throws {
        guard !payer.isDeposit, try await isUntouched(payer, on: chain) else { return }
        guard let access = try await outsideAccess(to: payer, on: chain) else { return }
        throw SignerError(
            .needsConfirmation, access,
            hint: "to pay from this address anyway, run renclave payments confirm",
            field: SignerRefusal.outsideAccessField)
    }
}

extension ExpiringService {
    func isUntouched(_ payer: Payer, on chain: ChainName) async throws -> Bool {
        let address = payer.address
        guard !context.touched.known.withLock({ $0.contains(address) }) else { return false }
        let isUntouched = try await context.journal.read { records -> Bool in
            guard let row = try records.accounts(at: [address]).first(where: { $0.chain == chain }) else { return true }
            return (try row.state() as AccountState<ExpiryLedger>).family.isUntouched
        }
        if !isUntouched { context.touched.known.withLock { _ = $0.insert(address) } }
        return isUntouched
    }
}

extension EVMService {
    /// A delegation uses a nonce, so the engine itself asks for a confirmation unless the audit log explains it.
    func isUntouched(_ payer: Payer, on chain: ChainName) async throws -> Bool { false }

    /// An address with a key can get code only by a delegation (EIP-7702).
    func outsideAccess(to payer: Payer, on chain: ChainName) async throws -> String? {
        let account = try EthereumAddress(payer.address.bytes)
        let code = try await nodes.withFailover { node throws(SignerError) in
            try await node.code(of: account, at: .latest)
        }
        guard code != "0x" else { return nil }
        // The code is 0xef0100 and the contract's address.
        let contract = (try? EthereumAddress(Array(Hex.decode(code)?.suffix(20) ?? [])))?.description
        return
            "\(payer.address) is delegated to \(contract ?? "a contract") (EIP-7702), whose code can move its money "
            + "outside the rules. Revoke the delegation in your old wallet app, or move the money to a new wallet."
    }
}

extension TronService {
    func outsideAccess(to payer: Payer, on chain: ChainName) async throws -> String? {
        let account = try await nodes.withFailover { node throws(SignerError) in
            try await node.account(payer.address.bytes)
        }
        guard let outsiders = account?.outsiders, !outsiders.isEmpty else { return nil }
        let keys = outsiders.map { chain.address($0).description }.joined(separator: ", ")
        return
            "The permissions of \(payer.address) let other keys move its money outside the rules: \(keys). Remove them "
            + "in your old wallet app, or move the money to a new wallet."
    }
}

extension SolanaService {
    /// It reads the wallet, and its associated accounts for the tokens in the rules. Payments use no others.
    func outsideAccess(to payer: Payer, on chain: ChainName) async throws -> String? {
        let wallet = payer.address.bytes
        var holdings: [(symbol: String, account: [UInt8])] = []
        for asset in context.rules.names(on: chain, in: try await context.rules.recentOrLast()).currencies {
            guard let mint = asset.contract?.bytes else { continue }
            for program in [SolanaProgram.token, .token2022] {
                guard let account = program.associatedAccount(of: wallet, mint: mint) else { continue }
                holdings.append((asset.symbol, account))
            }
        }
        let accounts = try await existing(among: Set([wallet] + holdings.map(\.account)))
        var found = (accounts[wallet]?.authorities(overWallet: wallet) ?? []).map { $0.words(for: "SOL", on: chain) }
        for (symbol, account) in holdings {
            found += (accounts[account]?.authorities(overTokensOf: wallet) ?? []).map {
                $0.words(for: symbol, on: chain)
            }
        }
        guard !found.isEmpty else { return nil }
        return
            "Others can move the money of \(payer.address) outside the rules: \(found.joined(separator: "; ")). Remove "
            + "their access in your old wallet app, or move the money to a new wallet."
    }
}

extension SolanaAuthority {
    fileprivate func words(for symbol: String, on chain: ChainName) -> String {
        switch self {
        case .overWallet(let key): "\(chain.address(key)) controls its \(symbol)"
        case .owner(let key): "\(chain.address(key)) owns its \(symbol) account"
        case .delegate(let key): "\(chain.address(key)) is a delegate of its \(symbol) account"
        case .closer(let key): "\(chain.address(key)) can close its \(symbol) account"
        }
    }
}
