// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks
import Synchronization

/// Who may be paid, or be allowed to take money. The owner of a token account stands for that account.
package struct Receivers: ContentCondition {
    package static let name = "to"
    /// nil for anyone.
    package let addresses: Set<Address>?
    private let scope: RuleScope
    private let derived = DerivedAccounts()

    static func need(for kind: OperationKind, in scope: RuleScope) -> Need {
        kind == .sign(.transaction) ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        addresses = try node?.set(scope.address)
        self.scope = scope
    }

    package func holds(for use: WalletUse, by caller: String) -> Bool {
        guard let addresses, let intent = use.transaction else { return true }
        return intent.transfers.map(\.receiver).allSatisfy { receiver in
            if addresses.contains(receiver.address) { return true }
            guard let accounts = receiver.accounts else { return false }
            return derived.accounts(accounts, of: addresses).contains(receiver.address.bytes)
        }
    }

    package func cost(of intent: Intent) -> Int {
        guard let addresses else { return 0 }
        let names = Set(intent.transfers.compactMap(\.receiver.accounts?.name))
        return addresses.count * names.count { !derived.has($0) }
    }

    package var statements: [Statement] {
        guard scope.allowsTransactions else { return [] }
        return [("to", addresses?.map(\.description).listed ?? "ANYONE")]
    }
}

/// The accounts of a rule's receivers, derived once for each token.
private final class DerivedAccounts: Sendable {
    /// A rule for any token could otherwise fill the memory.
    private static let mostTokens = 8

    private let byToken = Mutex<[[UInt8]: Set<[UInt8]>]>([:])

    func has(_ name: [UInt8]) -> Bool { byToken.withLock { $0[name] != nil } }

    func accounts(_ accounts: OwnedAccounts, of owners: Set<Address>) -> Set<[UInt8]> {
        if let known = byToken.withLock({ $0[accounts.name] }) { return known }
        // Outside the lock, so that other calls do not wait for it.
        let all = Set(owners.compactMap(accounts.account))
        byToken.withLock { byToken in
            if byToken.count >= Self.mostTokens { byToken.removeAll() }
            byToken[accounts.name] = all
        }
        return all
    }
}
