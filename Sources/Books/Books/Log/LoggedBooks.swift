// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import AuditReader
import AuditReports
import ChainNaming
import Intent
import Networks
import Protocol
import SignedOperations
import TextFormats

/// An amount that moves. Addresses and contracts are in their usual form.
struct Flow: Hashable, Sendable {
    /// The ``asset`` of a chain's own coin.
    static let coin = Movement.coin

    let asset: String
    /// nil if it is unknown, or minted.
    let from: String?
    let to: String?
    let amount: Amount
}

/// A transaction at its first signature.
struct LoggedTransaction: Sendable {
    let time: Int64
    let entry: String
    let payer: String
    /// nil on Solana if another key pays the fee.
    let id: String?
    /// Only on EVM chains.
    let nonce: Int64?
    /// What it moves if it succeeds, as far as the enclave could read it.
    let flows: [Flow]
    let paymentID: String?
    let note: String?
    let caller: String?
    let approvers: [String]
    /// Whether it only uses up a nonce.
    var isCancellation = false
    /// The most that it can cost; nil if the log doesn't say.
    var highestFee: Amount?
}

/// A signature that lets someone else move tokens, without a nonce of the wallet.
struct LoggedPermission: Sendable {
    let entry: String
    let flow: Flow
    /// True for one payment to one recipient, as in EIP-3009. Otherwise the recipient is a spender.
    let isExact: Bool
    let time: Int64
    /// The transaction that sets the allowance, and its nonce; nil for typed data.
    var transaction: String?
    var nonce: UInt64?

    var holding: Holding { Holding(address: flow.from ?? "", asset: flow.asset) }
}

/// What the audit log says about one chain.
struct ChainLog: Sendable {
    private(set) var transactions: [LoggedTransaction] = []
    private var nonces: [String: Set<Int64>] = [:]
    /// The transactions of the other EVM chains. One that pays a rollup's portal also takes a nonce on the rollup.
    var otherChains: [[LoggedTransaction]] = []
    var permissions: [LoggedPermission] = []
    /// The addresses that have signed an EIP-7702 authorization.
    var delegators: Set<String> = []
    /// What transactions in archived files have moved.
    var archivedAssets: Set<String> = []
    /// The names of recipients and the units of tokens, by their addresses.
    var recipients: [String: String] = [:]
    var units: [String: Coin] = [:]

    func has(_ nonce: Int64, of address: String) -> Bool { nonces[address]?.contains(nonce) == true }

    /// How many of these nonces no logged transaction has.
    func countOfLacking(_ nonces: Range<Int64>, of address: String) -> Int {
        nonces.count - self.nonces[address, default: []].count(where: nonces.contains)
    }

    mutating func add(_ transaction: LoggedTransaction) {
        transactions.append(transaction)
        if let nonce = transaction.nonce { nonces[transaction.payer, default: []].insert(nonce) }
    }
}

/// What a reconciliation needs of audit logs. It keeps little of each entry, because there can be millions.
package struct LoggedBooks: Sendable {
    /// By the id of an EVM chain, and otherwise by the network's name.
    private(set) var chains: [String: ChainLog] = [:]
    /// The quorum's addresses with their labels, by network. An EVM address is the same on every chain.
    private(set) var wallets: [String: [String: String]] = [:]
    /// The time of the last signature on each chain, also on those that can't be reconciled.
    private(set) var lastSignatures: [String: Int64] = [:]
    private(set) var governance = Governance()
    /// The SHA-256 of the rules that archived files have loaded.
    private(set) var archivedRules: Set<[UInt8]> = []
    /// The times of the first and the last entry.
    package private(set) var span: ClosedRange<Int64>?

    private var reader = SignatureReader()
    private var transactionIDs: Set<String> = []
    private var transactionsWithoutID = SeenTransactions()
    private var permissions: Set<String> = []
    /// Lets equal texts share their memory.
    private var texts: Set<String> = []

    package init() {}

    static func key(of chain: ChainName) -> String { chain.network == .ethereum ? chain.id : chain.network.name }

    /// Adds an address to check.
    mutating func add(wallet address: String, label: String?, on network: String) {
        let known = wallets[network]?[address]
        wallets[network, default: [:]][address] = label ?? known ?? ""
    }

    /// Takes the next verified entry.
    package mutating func add(_ entry: AuditEntry) {
        let event = entry.event
        span = min(span?.lowerBound ?? .max, event.time)...max(span?.upperBound ?? 0, event.time)
        governance.add(entry)
        if let signature = reader.add(LoggedEntry(entry)) { add(signature, event.facts) }
    }

    /// Takes a verified entry of a checkpoint, for its rules, addresses, assets and permissions.
    package mutating func add(archived entry: AuditEntry) {
        if entry.event.kind == .rules, let hash = entry.event.decision.operation { archivedRules.insert(hash) }
        if let signature = reader.add(LoggedEntry(entry)) { add(signature, entry.event.facts, isArchived: true) }
    }

    private mutating func add(_ signature: SignedOperation, _ facts: AuditFacts, isArchived: Bool = false) {
        let (entry, movements) = (signature.entry, signature.actions)
        guard let account = entry.payer else { return lastSignatures["a release that logged no amounts"] = entry.time }
        let (network, kind) = (account.chain, entry.signingKind)
        guard kind != .message else { return }
        let chain = shared(network == Network.ethereum.name ? account.chainID ?? "0" : network)
        if kind == .transaction || !movements.isEmpty && chain != "0" {
            lastSignatures[chain] = max(lastSignatures[chain] ?? 0, entry.time)
        }
        guard Network(named: network)?.family.paysOwnWallets == true, let from = account.address else { return }
        let payer = shared(from)
        // A Safe has its own owners, and its own books.
        guard entry.primaryType != TypedMessage.safeType else { return }
        addWallets(of: facts, payer: payer, on: network)
        addNames(in: movements, on: chain)
        addPermissions(in: movements, of: entry, payer: payer, on: chain, isTransaction: kind == .transaction)
        if kind == .authorization { chains[chain, default: ChainLog()].delegators.insert(payer) }
        guard kind == .transaction else { return }
        // A checkpoint can lack the first actions of a transaction.
        guard isArchived else { return addTransaction(signature, payer: payer, on: chain) }
        chains[chain, default: ChainLog()].archivedAssets.formUnion(movements.compactMap(\.asset))
    }

    private mutating func shared(_ text: String) -> String { texts.insert(text).memberAfterInsert }

    private mutating func addWallets(of facts: AuditFacts, payer: String, on network: String) {
        add(wallet: payer, label: facts.walletName, on: network)
        // Only a top-up logs a deposit wallet's data. A sweep that needs none has it in its note.
        if wallets[network]?[payer] == "", facts.paymentID?.hasPrefix("sweep:") == true,
            let note = facts.note.map(SweepNote.label(in:)), note.contains(" ")
        {
            add(wallet: payer, label: note, on: network)
        }
        guard let own = facts.toWallet, let address = own.text("address") else { return }
        let derived = own.text("seed_type").map { "\($0) \(own.text("seed_data") ?? "")" }
        add(wallet: address, label: own.text("wallet_name") ?? derived, on: network)
    }

    private mutating func addNames(in movements: [Movement], on chain: String) {
        for movement in movements {
            if let name = movement.name, let address = movement.owner ?? movement.recipient {
                chains[chain, default: ChainLog()].recipients[address] = name
            }
            if let asset = movement.asset, let symbol = movement.symbol, let decimals = movement.decimals {
                chains[chain, default: ChainLog()].units[asset] = Coin(symbol, decimals: Int(decimals))
            }
        }
    }

    private mutating func flow(of movement: Movement, from payer: String) -> Flow? {
        guard let asset = movement.asset, let amount = movement.amount else { return nil }
        return Flow(asset: shared(asset), from: payer, to: movement.owner ?? movement.recipient, amount: amount)
    }

    private mutating func addPermissions(
        in movements: [Movement], of entry: LoggedEntry, payer: String, on chain: String, isTransaction: Bool
    ) {
        for movement in movements where movement.effect == .allows || movement.action == .pay && !isTransaction {
            guard let flow = flow(of: movement, from: payer) else { continue }
            let operation = entry.operation ?? ""
            // The same bytes can be signed again, but used only once.
            guard permissions.insert("\(operation) \(flow.asset) \(flow.to ?? "")").inserted else { continue }
            chains[chain, default: ChainLog()].permissions.append(
                LoggedPermission(
                    entry: entry.name, flow: flow, isExact: movement.action == .pay, time: entry.time,
                    transaction: entry.transactionID, nonce: entry.nonce))
        }
    }

    /// A node reports one execution for each transaction ID, even if two of the quorum's wallets have signed it.
    private mutating func isFirst(_ signature: SignedOperation) -> Bool {
        guard let id = signature.entry.transactionID else { return transactionsWithoutID.insert(signature) }
        return transactionIDs.insert(id).inserted
    }

    private mutating func addTransaction(_ signature: SignedOperation, payer: String, on chain: String) {
        guard isFirst(signature) else { return }
        let entry = signature.entry
        let flows = signature.actions.compactMap { movement -> Flow? in
            guard let flow = flow(of: movement, from: payer), flow.amount != .zero else { return nil }
            switch movement.effect {
            case .moves: return flow
            case .locks: return Flow(asset: flow.asset, from: payer, to: nil, amount: flow.amount)
            case .allows, .takesNothing: return nil
            }
        }
        let transaction = LoggedTransaction(
            time: entry.time, entry: entry.name, payer: payer, id: entry.transactionID,
            nonce: entry.nonce.map { Int64($0) }, flows: flows,
            paymentID: entry.paymentID, note: entry.note, caller: entry.caller.map { shared($0) },
            approvers: signature.approvers, isCancellation: signature.purpose == .cancellation,
            highestFee: entry.movements.last { $0.action == .fee }?.amount)
        chains[chain, default: ChainLog()].add(transaction)
    }

    /// With what was signed for every EVM chain at once.
    func log(of chain: ChainName) -> ChainLog {
        var log = chains[Self.key(of: chain)] ?? ChainLog()
        guard chain.network == .ethereum else { return log }
        // The known portals are on Ethereum.
        log.otherChains = chains.filter { $0.key != chain.id && $0.key == "1" }.map(\.value.transactions)
        if let everywhere = chains["0"] {
            log.permissions += everywhere.permissions
            log.delegators.formUnion(everywhere.delegators)
        }
        return log
    }
}

extension Movement {
    /// What a logged action can account for in its payer's balance.
    fileprivate enum Effect {
        case moves
        /// The coins leave the balance, but no one gets them.
        case locks
        case allows
        case takesNothing
    }

    fileprivate var effect: Effect {
        switch action {
        case .pay, .call, .deploy: .moves
        // Tron stakes within the account. With another recipient, it only lends what staked coins yield.
        case .stake where payer.chain == "tron": recipient == payer.address ? .locks : .takesNothing
        case .stake: .moves
        case .allow: .allows
        case .change, .unstake, .trust, .memo, .fee: .takesNothing
        // These have no amount, so they excuse no loss.
        case .delegate, .unread, .unknown: .takesNothing
        }
    }
}
