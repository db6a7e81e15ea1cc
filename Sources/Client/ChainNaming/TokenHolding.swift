// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent

/// One address and one token on one chain.
package struct TokenHolding: Hashable, Sendable {
    package let chain: ChainName
    /// On Solana, the owner of the associated token account.
    package let address: Address
    /// The contract or mint.
    package let token: Address

    package init(chain: ChainName, address: Address, token: Address) {
        self.chain = chain
        self.address = address
        self.token = token
    }
}

/// A holding's balance at the end of a final block.
package struct BlockBalance: Equatable, Sendable {
    package let block: Int64
    package let amount: Amount

    package init(block: Int64, amount: Amount) {
        self.block = block
        self.amount = amount
    }
}

/// One event or change of balance, as one holding sees it. A transfer to the holding itself is one in each direction.
package struct HoldingTransfer: Hashable, Sendable {
    /// Which way the money went.
    package enum Direction: Sendable {
        case incoming, outgoing
    }

    package let holding: TokenHolding
    /// The bytes of its ID.
    package let transaction: [UInt8]
    package let block: Int64
    /// Tells equal transfers in one transaction from a repeated one. Nodes disagree on it, so it is never stored.
    package let position: Int64
    /// In milliseconds since 1970; nil if the node didn't give it with the transfer.
    package let time: Int64?
    package let direction: Direction
    /// The senders or recipients; empty if tokens were minted or burned.
    package let counterparties: [Address]
    package let amount: Amount

    package init(
        holding: TokenHolding, transaction: [UInt8], block: Int64, position: Int64, time: Int64?, direction: Direction,
        counterparties: [Address], amount: Amount
    ) {
        self.holding = holding
        self.transaction = transaction
        self.block = block
        self.position = position
        self.time = time
        self.direction = direction
        self.counterparties = counterparties
        self.amount = amount
    }

    /// The net effect of each transaction on each holding, in the order of first appearance.
    ///
    /// A repeated transfer counts once, and a transaction that leaves the balance unchanged is dropped. What remains
    /// as incoming is a deposit.
    package static func netted(_ transfers: [HoldingTransfer]) -> [HoldingTransfer] {
        struct Key: Hashable {
            let holding: TokenHolding
            let transaction: [UInt8]
        }
        var seen: Set<HoldingTransfer> = []
        var places: [Key: Int] = [:]
        var groups: [[HoldingTransfer]] = []
        for transfer in transfers where transfer.amount != .zero && seen.insert(transfer).inserted {
            let key = Key(holding: transfer.holding, transaction: transfer.transaction)
            if let place = places[key] {
                groups[place].append(transfer)
            } else {
                places[key] = groups.count
                groups.append([transfer])
            }
        }
        return groups.compactMap(net)
    }

    private static func net(of parts: [HoldingTransfer]) -> HoldingTransfer? {
        func sum(_ direction: Direction) -> Amount {
            parts.reduce(.zero) { $1.direction == direction ? $0 + $1.amount : $0 }
        }
        let (brought, taken) = (sum(.incoming), sum(.outgoing))
        guard brought != taken, let first = parts.first else { return nil }
        let direction: Direction = brought > taken ? .incoming : .outgoing
        var seen: Set<Address> = [first.holding.address]
        let others = parts.filter { $0.direction == direction }.flatMap(\.counterparties)
        return HoldingTransfer(
            holding: first.holding, transaction: first.transaction, block: first.block, position: 0, time: first.time,
            direction: direction, counterparties: others.filter { seen.insert($0).inserted },
            amount: max(brought, taken).reduced(by: min(brought, taken)))
    }
}

/// A page of one holding's history, which is read backwards.
package struct HistoryPage: Sendable {
    /// In both directions, and in any order. A transaction is never split between pages.
    package let transfers: [HoldingTransfer]
    /// This page and those before it have covered all blocks after this one. -1 once there is no older history.
    package let after: Int64
    /// Where the reader continues, if a block's number isn't enough, such as a signature on Solana.
    package let cursor: String?

    package init(transfers: [HoldingTransfer], after: Int64, cursor: String? = nil) {
        self.transfers = transfers
        self.after = after
        self.cursor = cursor
    }
}
