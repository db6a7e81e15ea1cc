// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import Synchronization

/// Tells screens and the audit log whose token account is paid. No decision depends on it.
struct TokenOwners: Sendable {
    /// All in `addresses` and in any `to`, on the networks that have token accounts.
    private let owners: Set<Address>
    /// Only those that the rules name, so that made-up tokens cause no work.
    private let tokens: Set<Address>
    private let derived = DerivedAccounts()

    init(_ rules: [Rule], names: Names) {
        let networks = Network.all.filter { $0.family.corePrograms != nil }
        let rules = networks.flatMap { network in rules.filter { $0.kind.network == network } }
        let named = networks.flatMap { network in names.addresses.filter { $0.network == network.name } }
        let payees = rules.compactMap(\.receivers.payees).joined()
        let contracts = rules.compactMap(\.contract.address)
        owners = Set(named.map(\.address)).union(payees.map(\.address))
        tokens = Set(networks.flatMap(names.assets(on:)).compactMap(\.contract)).union(contracts)
    }

    /// All that ``named(in:)`` depends on, in a fixed order.
    var statements: [Statement] {
        func lines(_ label: String, _ addresses: Set<Address>) -> [Statement] {
            addresses.map(\.description).sorted().map { (label, $0) }
        }
        return lines("Owner", owners) + lines("Token", tokens)
    }

    /// The operation with each owner that the rules know.
    func named(in use: WalletUse) -> WalletUse {
        guard let intent = use.intent, intent.transfers.contains(where: { accounts(of: $0) != nil }) else { return use }
        let actions = intent.actions.map { action -> Action in
            guard case .pay(let transfer) = action, transfer.owner == nil, let accounts = accounts(of: transfer),
                let owner = derived.owners(accounts, among: owners)[transfer.receiver.address.bytes]
            else { return action }
            return .pay(transfer.naming(owner: owner))
        }
        return use.with(intent.read(as: actions))
    }

    /// How many accounts ``named(in:)`` would have to derive.
    func cost(of intent: Intent) -> Int {
        let names = Set(intent.transfers.compactMap { accounts(of: $0)?.name })
        return owners.count * names.count { !derived.has($0) }
    }

    private func accounts(of transfer: Transfer) -> OwnedAccounts? {
        guard let accounts = transfer.receiver.accounts, let token = transfer.money.asset.contract else { return nil }
        return tokens.contains(token) ? accounts : nil
    }
}

/// The accounts of one set of owners, derived once for each token.
final class DerivedAccounts: Sendable {
    /// A rule for any token could otherwise fill the memory.
    private static let mostTokens = 8

    private let byToken = Mutex<[[UInt8]: [[UInt8]: Address]]>([:])

    func has(_ name: [UInt8]) -> Bool { byToken.withLock { $0[name] != nil } }

    /// The owners, by the bytes of their accounts.
    func owners(_ accounts: OwnedAccounts, among owners: Set<Address>) -> [[UInt8]: Address] {
        if let known = byToken.withLock({ $0[accounts.name] }) { return known }
        // Outside the lock, so that other calls do not wait for it.
        let pairs = owners.compactMap { owner in accounts.account(owner).map { ($0, owner) } }
        let all = Dictionary(pairs) { first, _ in first }
        byToken.withLock { byToken in
            if byToken.count >= Self.mostTokens { byToken.removeAll() }
            byToken[accounts.name] = all
        }
        return all
    }
}
