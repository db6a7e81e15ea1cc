// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import TextFormats

/// One of the quorum's own wallets, which a request names in `to_wallet`. Only the enclave can make one, because it
/// derives the address.
package struct OwnRecipient: Sendable {
    /// nil for a sealed wallet.
    package let origin: WalletOrigin?
    package let walletID: [UInt8]
    /// Its first address on the transaction's network.
    package let address: Address
    /// The recipients in the transaction that are this wallet: its address, or its token accounts.
    private let accounts: Set<Address>

    /// nil if the transaction pays nothing to this wallet.
    package init?(origin: WalletOrigin?, walletID: [UInt8], address: Address, paidBy intent: Intent) {
        let recipients = intent.transfers.filter { !$0.isFee }.map(\.receiver)
        let own = recipients.filter { $0.address == address || $0.accounts?.account(address) == $0.address.bytes }
        guard !own.isEmpty else { return nil }
        self.origin = origin
        self.walletID = walletID
        self.address = address
        accounts = Set(own.map(\.address))
    }

    /// Whether a recipient in the transaction is this wallet.
    package func receives(at recipient: Address) -> Bool { accounts.contains(recipient) }

    /// The same intent, with this wallet as the owner of its token accounts.
    package func named(in intent: Intent) -> Intent {
        guard accounts != [address] else { return intent }
        return intent.read(
            as: intent.actions.map { action in
                guard case .pay(let transfer) = action, transfer.receiver.address != address,
                    receives(at: transfer.receiver.address)
                else { return action }
                return .pay(transfer.naming(owner: address))
            })
    }

    private func name(in names: Names) -> String? {
        names.wallets.first { $0.matches(origin: origin, walletID: walletID) }?.name
    }

    /// For screens.
    func rows(names: Names) -> [SummaryRow] {
        let start = "\(address) \(ScreenPhrase.ownWallet)"
        if let name = name(in: names) { return [SummaryRow(.ownWallet, "\(start) \"\(name)\"")] }
        return [SummaryRow(.ownWallet, "\(start) of type \(ForeignText.quoted(origin?.type ?? ""))")]
    }

    /// For the audit log. With the type and the data, anyone can find the wallet again.
    package func json(names: Names) -> JSONValue {
        .fields([
            "address": .string(address.description), "wallet_id": .hex(walletID),
            "wallet_name": name(in: names).map(JSONValue.string), "seed_type": origin.map { .string($0.type) },
            "seed_data": origin.map { .string($0.data) },
        ])
    }
}
