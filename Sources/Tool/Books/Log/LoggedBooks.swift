// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import Intent
import Networks
import Operations
import Protocol
import Signer
import TextFormats

/// An amount that moves. Addresses and contracts are in their usual form.
struct Flow: Hashable, Sendable {
    /// The ``asset`` of a chain's own coin.
    static let coin = "coin"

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
}

/// A signature that lets someone else move tokens, without a nonce of the wallet.
struct LoggedPermission: Sendable {
    let entry: String
    let flow: Flow
    /// True for one payment to one recipient, as in EIP-3009. Otherwise the recipient is a spender.
    let isExact: Bool
}

/// What the audit log says about one chain.
struct ChainLog: Sendable {
    var transactions: [LoggedTransaction] = []
    var permissions: [LoggedPermission] = []
    /// The addresses that have signed an EIP-7702 authorization.
    var delegators: Set<String> = []
    /// The names of recipients and the units of tokens, by their addresses.
    var recipients: [String: String] = [:]
    var units: [String: Coin] = [:]

    /// How many of these nonces no logged transaction has.
    func countOfLacking(_ nonces: Range<Int64>, of address: String) -> Int {
        let logged = transactions.lazy.filter { $0.payer == address }.compactMap(\.nonce).filter(nonces.contains)
        return nonces.count - Set(logged).count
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
    /// The times of the first and the last entry.
    package private(set) var span: ClosedRange<Int64>?

    private var seen: Set<String> = []
    private var earlierMovements: [Movement] = []
    private var earlierApprovers: [String] = []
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
        if event.kind == .actions { return earlierMovements += entry.movements }
        if event.kind == .approval { return earlierApprovers.append(PaymentBook.approver(in: event.text)) }
        defer {
            earlierMovements = []
            earlierApprovers = []
        }
        guard event.kind == .signature else { return }
        guard let intent = event.facts.intent, let network = intent.text("chain") else {
            return lastSignatures["a release that logged no amounts"] = event.time
        }
        let kind = intent.text("kind").flatMap(SigningKind.init)
        guard kind != .message else { return }
        let movements = (earlierMovements + entry.movements).filter { $0.action != "fee" }
        let chain = shared(network == Network.ethereum.name ? entry.chainID ?? "0" : network)
        if kind == .transaction || !movements.isEmpty && chain != "0" {
            lastSignatures[chain] = max(lastSignatures[chain] ?? 0, event.time)
        }
        guard Network(named: network)?.family.paysOwnWallets == true, let from = intent.text("from") else { return }
        let payer = shared(from)
        // A Safe has its own owners, and its own books.
        guard intent.text("primary_type") != TypedMessage.safeType else { return }
        addWallets(of: event.facts, payer: payer, on: network)
        addNames(in: movements, on: chain)
        addPermissions(in: movements, of: entry, payer: payer, on: chain, isTransaction: kind == .transaction)
        if kind == .authorization { chains[chain, default: ChainLog()].delegators.insert(payer) }
        if kind == .transaction { addTransaction(entry, movements, payer: payer, on: chain) }
    }

    private mutating func shared(_ text: String) -> String { texts.insert(text).memberAfterInsert }

    private mutating func addWallets(of facts: AuditFacts, payer: String, on network: String) {
        add(wallet: payer, label: facts.walletName, on: network)
        guard let own = facts.toWallet, let address = own.text("address") else { return }
        let derived = own.text("seed_type").map { "\($0) \(own.text("seed_data") ?? "")" }
        add(wallet: address, label: own.text("wallet_name") ?? derived, on: network)
    }

    private mutating func addNames(in movements: [Movement], on chain: String) {
        for movement in movements {
            if let name = movement.name, let address = movement.owner ?? movement.receiver {
                chains[chain, default: ChainLog()].recipients[address] = name
            }
            if let asset = movement.asset, let symbol = movement.symbol, let decimals = movement.decimals {
                chains[chain, default: ChainLog()].units[asset] = Coin(symbol, decimals: decimals)
            }
        }
    }

    private mutating func flow(of movement: Movement, from payer: String) -> Flow? {
        guard let asset = movement.asset, let amount = movement.amount, amount != .zero else { return nil }
        return Flow(asset: shared(asset), from: payer, to: movement.owner ?? movement.receiver, amount: amount)
    }

    private mutating func addPermissions(
        in movements: [Movement], of entry: AuditEntry, payer: String, on chain: String, isTransaction: Bool
    ) {
        for movement in movements where movement.action == "allow" || movement.action == "pay" && !isTransaction {
            guard let flow = flow(of: movement, from: payer) else { continue }
            let operation = Hex.encode(entry.event.decision.operation ?? [])
            // The same bytes can be signed again, but used only once.
            guard seen.insert("\(operation) \(flow.asset) \(flow.to ?? "")").inserted else { continue }
            chains[chain, default: ChainLog()].permissions.append(
                LoggedPermission(entry: entry.receipt.name, flow: flow, isExact: movement.action == "pay"))
        }
    }

    private mutating func addTransaction(_ entry: AuditEntry, _ movements: [Movement], payer: String, on chain: String)
    {
        let (event, facts) = (entry.event, entry.event.facts)
        if let id = facts.transaction, !seen.insert(id).inserted { return }
        let moving = movements.filter { ["pay", "call", "deploy", "stake"].contains($0.action) }
        let transaction = LoggedTransaction(
            time: event.time, entry: entry.receipt.name, payer: payer, id: facts.transaction,
            nonce: facts.replacementKey.flatMap(LoggedPayments.nonce).map { Int64($0) },
            flows: Array(moving.compactMap { flow(of: $0, from: payer) }), paymentID: facts.paymentID, note: facts.note,
            caller: event.decision.caller.map { shared($0) }, approvers: facts.approvedBy ?? earlierApprovers)
        chains[chain, default: ChainLog()].transactions.append(transaction)
    }

    /// With what was signed for every EVM chain at once.
    func log(of chain: ChainName) -> ChainLog {
        var log = chains[Self.key(of: chain)] ?? ChainLog()
        if chain.network == .ethereum, let everywhere = chains["0"] {
            log.permissions += everywhere.permissions
            log.delegators.formUnion(everywhere.delegators)
        }
        return log
    }
}
