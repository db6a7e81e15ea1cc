// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Networks

/// What a signature does. A chain's reader makes it from the exact bytes that are signed. Rules and screens read only
/// this, and know no chain.
///
/// Nothing in it has a default, so a reader that forgets a fact does not compile.
package struct Intent: Sendable {
    /// What is signed.
    package enum Subject: Sendable {
        case transaction(Fee, Lifetime)
        case message
        case typedData(primaryType: String, contract: Address?)
        case digest
    }

    /// How long a signed transaction can wait.
    package enum Lifetime: Sendable {
        case untilUsed
        /// Too short for members to approve it.
        case aboutAMinute
    }

    package let network: Network
    /// nil on a network without chain ids, and for what is valid on every chain.
    package let chainID: Amount?
    /// The path of the key that signs; nil if each input has its own.
    package let path: String?
    package let subject: Subject
    package let actions: [Action]
    /// What only places it: nonce, sequence, blockhash, lock time.
    package let order: [Detail]
    /// Everything else that is signed, and that moves nothing.
    package let details: [Detail]

    package init(
        network: Network, chainID: Amount?, path: String?, subject: Subject, actions: [Action], order: [Detail],
        details: [Detail]
    ) {
        self.network = network
        self.chainID = chainID
        self.path = path
        self.subject = subject
        self.actions = actions
        self.order = order
        self.details = details
    }
}

/// The most that a transaction can cost in the network's coin: gas, signatures, rent.
package struct Fee: Sendable {
    package let amount: Amount
    /// False if it is an upper bound.
    package let isExact: Bool
    /// Follows the amount on a screen, such as `, paid by …`.
    package let remark: Wording

    package init(_ amount: Amount, isExact: Bool, remark: Wording) {
        self.amount = amount
        self.isExact = isExact
        self.remark = remark
    }
}

// MARK: What the actions add up to

// No switch here has a `default`: a new action does not compile until each sum says what it means.
extension Intent {
    package var kind: SigningKind {
        switch subject {
        case .transaction: .transaction
        case .message: .message
        case .typedData: .typedData
        case .digest: .digest
        }
    }

    /// nil unless it is a transaction.
    package var fee: Fee? {
        if case .transaction(let fee, _) = subject { fee } else { nil }
    }

    /// Payments and allowances. An allowance counts in full.
    package var transfers: [Transfer] {
        actions.compactMap { action in
            switch action {
            case .pay(let transfer), .allow(let transfer): transfer
            case .change, .call, .deploy, .memo, .unread: nil
            }
        }
    }

    /// All that can leave, apart from the fee.
    package var spending: [Money] {
        actions.compactMap { action in
            switch action {
            case .pay(let transfer), .allow(let transfer): transfer.money
            case .call(let call): Money(call.value, .coin)
            case .deploy(_, let value): Money(value, .coin)
            case .change, .memo, .unread: nil
            }
        }
    }

    /// The sum of coins, without the fee.
    package var coins: Amount { spending.filter { $0.asset == .coin }.map(\.amount).reduce(.zero, +) }

    /// The sum of tokens in their smallest units, whichever tokens they are.
    package var tokens: Amount { spending.filter { $0.asset != .coin }.map(\.amount).reduce(.zero, +) }

    /// The calls of contracts.
    package var calls: [ContractCall] {
        actions.compactMap { if case .call(let call) = $0 { call } else { nil } }
    }

    /// Whether the actions tell all that it does.
    package var isUnderstood: Bool {
        actions.allSatisfy { action in
            switch action {
            case .pay, .allow, .change, .memo: true
            case .call(let call): call.method != nil
            case .deploy, .unread: false
            }
        }
    }
}
