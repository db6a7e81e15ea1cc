// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks
import TextFormats

/// What a movement does. `docs/api.md` describes the actions of an intent.
package enum ActionKind: String, CaseIterable, Sendable {
    case pay, allow, change, stake, unstake, trust, call, deploy, delegate, memo, unread
    /// The maximum fee. The log has it beside the actions.
    case fee
    /// An action of a later release. It is listed like a payment, but no total includes it.
    case unknown

    /// The sums that reports keep apart. The raw value is the label.
    package enum Total: String, Sendable {
        case signed = "Signed"
        case allowed = "Allowed"
        case staked = "Staked"
        case fees = "Fees, at most"
    }

    /// The sum that its amount counts toward, if any.
    package var total: Total? {
        switch self {
        case .pay, .call, .deploy: .signed
        case .allow: .allowed
        case .stake: .staked
        case .fee: .fees
        case .change, .unstake, .trust, .delegate, .memo, .unread, .unknown: nil
        }
    }
}

/// The token methods whose call is followed in the log by an action with all its arguments.
///
/// The gateway can't link the enclave's `TokenMethod`, so a test compares the two.
package enum LoggedTokenMethod: String, CaseIterable, Sendable {
    case transfer = "transfer(address,uint256)"
    case approve = "approve(address,uint256)"
    case transferFrom = "transferFrom(address,address,uint256)"
}

/// The chain and the address that an intent pays from.
package struct PayingAccount: Sendable {
    /// The network's name, which is `ethereum` for every EVM chain.
    package let chain: String
    package let chainID: String?
    package let address: String?

    init(intent: JSONValue) {
        chain = intent.text("chain") ?? ""
        chainID = intent.textOrNumber("chain_id")
        address = intent.text("from")
    }
}

/// One action in an entry of the audit log, or its fee.
package struct Movement: Sendable {
    /// The ``asset`` of a chain's own coin.
    package static let coin = "coin"
    /// The ``asset`` of a token that the transaction doesn't name.
    package static let unnamedToken = "token"

    package let action: ActionKind
    /// The action as the log spells it, for display.
    package let actionName: String
    package let payer: PayingAccount
    package let recipient: String?
    /// Set if the recipient is the token account of an address that the rules name.
    package let owner: String?
    /// The name that the rules give the recipient, or its owner.
    package let name: String?
    /// Set if the recipient is on another chain.
    package let channel: String?
    /// A call's method signature if the enclave knew it, and otherwise its selector.
    package let method: String?
    let selector: String?
    /// ``coin``, ``unnamedToken`` or a token's contract.
    package let asset: String?
    package let symbol: String?
    package let decimals: UInt8?
    /// The amount in the asset's smallest unit, as decimal digits.
    package var units: String?

    init(_ json: JSONValue, actionName: String, payer: PayingAccount) {
        action = ActionKind(rawValue: actionName) ?? .unknown
        self.actionName = actionName
        self.payer = payer
        recipient = json.text("to")
        owner = json.text("owner")
        name = json.text("name")
        channel = json.text("channel")
        selector = json.text("selector")
        method = json.text("method") ?? selector
        asset = json.text("asset")
        symbol = json.text("symbol")
        decimals = json.unsigned("decimals").flatMap { UInt8(exactly: $0) }
        units = json.textOrNumber("amount")
    }

    /// nil unless it calls one of those methods.
    package var tokenMethod: LoggedTokenMethod? { action == .call ? method.flatMap(LoggedTokenMethod.init) : nil }

    /// Whether it only accompanies a payment: a fee, change, a memo, or the call of a token, whose transfer follows.
    var isIncidental: Bool {
        switch action {
        case .fee, .change, .memo: true
        case .call: units == nil && tokenMethod != nil
        case .pay, .allow, .stake, .unstake, .trust, .deploy, .delegate, .unread, .unknown: false
        }
    }

    /// Whether it has the form of a cancellation's only action.
    package var paysNothingToItself: Bool {
        guard action == .pay, asset == Self.coin, units == "0" else { return false }
        guard let recipient, recipient == payer.address else { return false }
        return Network(named: payer.chain)?.family.hasCancellations == true
    }
}
