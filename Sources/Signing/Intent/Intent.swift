// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Networks

/// What a signature does. A chain's reader makes it from the exact bytes that are signed. Rules, screens and the audit
/// log read only this, and know no chain.
///
/// Nothing in it has a default, so a reader that forgets a fact does not compile.
package final class Intent: Sendable {
    /// What is signed.
    package enum Subject: Sendable {
        case transaction(Fee, Lifetime, Claim)
        case message
        case typedData(TypedMessage)
        case digest
        case authorization
    }

    /// What a transaction uses up. Of all transactions with the same claim, the chain executes at most one.
    package enum Claim: Sendable {
        /// Of the account that pays.
        case nonce(Amount)
        /// An unspent output.
        case coin([UInt8])
        /// An unspent output, in a transaction that spends from a multisig wallet.
        case sharedCoin([UInt8], SharedWallet.Spending)
        case none
    }

    /// How long a signed transaction can wait.
    package enum Lifetime: Sendable {
        case untilUsed
        /// Too short for members to approve it.
        case aboutAMinute
    }

    package let network: Network
    /// nil on a network without chain ids, and for what is valid on every chain.
    package let chainID: ChainID?
    /// The path of the key that signs; nil if each input has its own.
    package let path: String?
    /// The account that pays; nil if that is the key's own, which only the wallet knows.
    package let payer: Address?
    package let subject: Subject
    package let actions: [Action]
    package let features: Set<Feature>
    /// What only places it: nonce, sequence, blockhash, lock time.
    package let order: [Detail]
    /// Everything else that is signed, and that moves nothing.
    package let details: [Detail]
    /// Payments and allowances. An allowance counts in full.
    package let transfers: [Transfer]
    /// All that can leave, apart from the fee.
    package let spending: [Money]
    /// Set if a program stakes: the same transaction, for a rule that lets that program pass unread and does not name
    /// `staking`. It has every payment and hand-over of this intent. No screen shows it.
    package let withStakingUnread: Intent?

    package init(
        network: Network, chainID: ChainID?, path: String?, payer: Address?, subject: Subject, actions: [Action],
        features: Set<Feature>, order: [Detail], details: [Detail], withStakingUnread: Intent? = nil
    ) {
        self.network = network
        self.chainID = chainID
        self.path = path
        self.payer = payer
        self.subject = subject
        self.actions = actions
        self.features = features
        self.order = order
        self.details = details
        self.withStakingUnread = withStakingUnread
        transfers = Self.transfers(in: actions)
        spending = Self.spending(in: actions)
    }

    /// The same intent with the address of its key, unless another account pays.
    package func signed(by address: Address) -> Intent { with(payer: payer ?? address, actions: actions) }

    /// The same, with further actions that show only with that address.
    package func signed(by address: Address, adding more: [Action]) -> Intent {
        let unread = withStakingUnread?.signed(by: address, adding: more)
        return with(payer: payer ?? address, actions: actions + more, withStakingUnread: unread)
    }

    /// The same intent, as a rule reads it that knows more of a contract than the chain's reader.
    package func read(as actions: [Action]) -> Intent { with(payer: payer, actions: actions) }

    /// The same intent without its features, and without the fee that an unread part burns. It tells which rule was
    /// meant for a transaction, and must never be the ground for permitting one.
    package var withoutSideEffects: Intent {
        guard case .transaction(let fee, let lifetime, let claim) = subject else { return self }
        let plainFee = Fee(fee.withoutSideEffects, isExact: fee.isExact, remark: fee.remark)
        return Intent(
            network: network, chainID: chainID, path: path, payer: payer,
            subject: .transaction(plainFee, lifetime, claim), actions: actions, features: [], order: order,
            details: details)
    }

    private func with(payer: Address?, actions: [Action], withStakingUnread unread: Intent? = nil) -> Intent {
        Intent(
            network: network, chainID: chainID, path: path, payer: payer, subject: subject, actions: actions,
            features: features, order: order, details: details, withStakingUnread: unread ?? withStakingUnread)
    }
}

/// The most that a transaction can cost in the network's coin: gas, blobs, signatures, rent.
package struct Fee: Sendable {
    package let amount: Amount
    /// False if it is an upper bound.
    package let isExact: Bool
    /// Follows the amount on a screen, such as `, paid by …`.
    package let remark: Wording
    /// The amount without what an unread part burns.
    fileprivate let withoutSideEffects: Amount

    package init(_ amount: Amount, isExact: Bool, remark: Wording, withoutSideEffects: Amount? = nil) {
        self.amount = amount
        self.isExact = isExact
        self.remark = remark
        self.withoutSideEffects = withoutSideEffects ?? amount
    }
}

/// The signed fields of typed data.
package struct TypedMessage: Sendable {
    /// The type whose content is a whole call, which a Safe then makes.
    package static let safeType = "SafeTx"

    /// The known types whose verifying contract is the token that moves. The others name the token in their fields.
    package static let typesOfTokens = ["Permit", "TransferWithAuthorization", "ReceiveWithAuthorization"]

    package let primaryType: String
    package let contract: Address?
    package let domain: [NamedValue]
    package let fields: [NamedValue]
    /// Set if a Safe makes several calls.
    package var batch: SafeBatch?
    /// The last time at which it can be used, in seconds since 1970; nil if it has no end, or if its type is unknown.
    package var end: Amount?

    package init(primaryType: String, contract: Address?, domain: [NamedValue], fields: [NamedValue]) {
        self.primaryType = primaryType
        self.contract = contract
        self.domain = domain
        self.fields = fields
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
        case .authorization: .authorization
        }
    }

    /// nil unless it is a transaction.
    package var fee: Fee? {
        if case .transaction(let fee, _, _) = subject { fee } else { nil }
    }

    /// Equal exactly for transactions that replace each other; nil if nothing can replace this.
    package var replacementKey: [UInt8]? {
        guard case .transaction(_, _, let claim) = subject else { return nil }
        var key: [UInt8] = []
        key.reserveCapacity(64)
        key += network.name.utf8
        key.append(0)
        switch claim {
        case .nonce(let nonce):
            guard let payer, let chainID = chainID?.number else { return nil }
            key.append(UInt8(clamping: chainID.bytes.count))
            key += chainID.bytes
            key += payer.bytes
            key += nonce.bytes
        case .coin(let output), .sharedCoin(let output, _): key += output
        case .none: return nil
        }
        return key
    }

    /// Whether it pays nothing to its own sender and does nothing else, so that it only uses up a nonce.
    ///
    /// Until the wallet is open, the sender is the caller's claim. The enclave refuses a false one before any rule is
    /// asked.
    package var isCancellation: Bool { features.isEmpty && paysNothingToItself }

    /// The same, whatever its ``features``.
    package var paysNothingToItself: Bool {
        guard network.family.hasCancellations, kind == .transaction, let payer else { return false }
        guard actions.count == 1, case .pay(let transfer) = actions[0] else { return false }
        return transfer.receiver.address == payer && transfer.money.asset == .coin && transfer.money.amount == .zero
    }

    /// nil unless it spends from a multisig wallet.
    package var sharedSpending: SharedWallet.Spending? {
        if case .transaction(_, _, .sharedCoin(_, let spending)) = subject { spending } else { nil }
    }

    /// nil unless it is typed data.
    package var typedMessage: TypedMessage? {
        if case .typedData(let message) = subject { message } else { nil }
    }

    private static func transfers(in actions: [Action]) -> [Transfer] {
        actions.compactMap { action in
            switch action {
            case .pay(let transfer), .allow(let transfer): transfer
            case .change, .stake, .unstake, .trust, .call, .deploy, .delegate, .memo, .unread: nil
            }
        }
    }

    private static func spending(in actions: [Action]) -> [Money] {
        actions.compactMap { action in
            switch action {
            case .pay(let transfer), .allow(let transfer): transfer.money
            case .call(let call): Money(call.value, .coin)
            case .deploy(_, let value): Money(value, .coin)
            case .change, .stake, .unstake, .trust, .delegate, .memo, .unread: nil
            }
        }
    }

    /// The sum of coins, without the fee.
    package var coins: Amount { spending.reduce(.zero) { $1.asset == .coin ? $0 + $1.amount : $0 } }

    /// The sum of tokens in their smallest units, whichever tokens they are.
    package var tokens: Amount { spending.reduce(.zero) { $1.asset == .coin ? $0 : $0 + $1.amount } }

    /// The calls of contracts.
    package var calls: [ContractCall] {
        actions.compactMap { if case .call(let call) = $0 { call } else { nil } }
    }

    /// Each handing over of an account.
    package var delegations: [Delegation] {
        actions.compactMap { if case .delegate(let delegation) = $0 { delegation } else { nil } }
    }

    /// The data that moves nothing.
    package var memos: [Memo] {
        actions.compactMap { if case .memo(let memo) = $0 { memo } else { nil } }
    }

    /// The memos by which a receiver can tell its customers apart.
    package var customerMarks: [[UInt8]] {
        let hasField = network.family.memos == .inField
        return memos.filter { !hasField || $0.carrier == .tag || $0.carrier == .note }.map(\.bytes)
    }

    /// What is locked or lent.
    package var stakes: [Transfer] {
        actions.compactMap { if case .stake(let transfer) = $0 { transfer } else { nil } }
    }

    /// The tokens that the account is to hold.
    package var trusted: [Asset] {
        actions.compactMap { if case .trust(let limit, _) = $0 { limit.asset } else { nil } }
    }

    /// All that the enclave cannot read, apart from call data and code.
    package var unread: [Unread] {
        actions.compactMap { if case .unread(let unread) = $0 { unread } else { nil } }
    }

    /// Whether it creates a contract.
    package var deploys: Bool {
        actions.contains { if case .deploy = $0 { true } else { false } }
    }
}
