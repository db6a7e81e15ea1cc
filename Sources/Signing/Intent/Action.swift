// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// One thing that a signature does.
package enum Action: Sendable {
    case pay(Transfer)
    /// Lets the receiver take the money later.
    case allow(Transfer)
    /// Returns to the account that it comes from.
    case change(Transfer)
    /// Locks coins with the receiver, or lends it what they yield. They stay the wallet's own.
    case stake(Transfer)
    /// Returns staked coins, or their rewards, to the wallet.
    case unstake(Unstaking)
    /// Lets the account hold up to this much of a token.
    case trust(Money, warning: String?)
    /// What a known method pays or allows follows as an action of its own.
    case call(ContractCall)
    case deploy(code: [UInt8], value: Amount)
    /// Hands over an account, past every limit.
    case delegate(Delegation)
    case memo(Memo)
    case unread(Unread)
}

/// Money that goes to someone.
package struct Transfer: Sendable {
    package let money: Money
    package let receiver: Receiver
    /// Such as `outputs[2]`; nil if the signature has no parts.
    package let place: String?
    /// Follows the receiver on a screen, such as `, from …`.
    package let remark: Wording
    /// Set if the receiver is the token account of an address that the rules name.
    package private(set) var owner: Address?
    /// Whose token account the same transaction creates for it. Only the search for look-alikes uses it.
    package var statedOwner: Address?
    /// Whether it stakes all that an account holds. Only the network knows how much, and ``money`` is zero.
    package private(set) var isWholeBalance = false
    /// Set if the receiver is on another chain.
    package var channel: Channel?
    /// Whether it is a fee in a token. That is a payment, so that the token's limits and budgets count it.
    package var isFee = false

    package init(_ money: Money, to receiver: Receiver, place: String?, remark: Wording) {
        self.money = money
        self.receiver = receiver
        self.place = place
        self.remark = remark
    }

    /// For ``Action/stake(_:)`` alone, which no limit counts.
    package init(wholeBalanceTo receiver: Receiver, place: String?, remark: Wording) {
        self.init(Money(.zero, .coin), to: receiver, place: place, remark: remark)
        isWholeBalance = true
    }

    /// How much it is, in a sentence.
    package var amountWords: Wording { isWholeBalance ? "ALL of a balance" : "\(money)" }

    /// The same transfer, with the owner of the token account that gets it.
    package func naming(owner: Address) -> Transfer {
        var named = Transfer(
            money, to: receiver, place: place, remark: "\(remark); \(ScreenPhrase.accountOwner) \(owner)")
        named.owner = owner
        return named
    }
}

/// Coins that return from staking.
package struct Unstaking: Sendable {
    /// nil if only the network knows how much.
    package let money: Money?
    /// The validator or the borrower, if the transaction names one.
    package let source: Address?
    /// What returns, and from where.
    package let words: Wording

    package init(_ money: Money?, from source: Address?, _ words: Wording) {
        self.money = money
        self.source = source
        self.words = words
    }
}

/// A call of a contract.
package struct ContractCall: Sendable {
    package let contract: Address
    package let data: [UInt8]
    /// The coins that the contract gets.
    package let value: Amount
    /// The method's signature without names; nil if the data fits no known method exactly.
    package let method: String?
    /// Empty unless a rule's signature names them.
    package let arguments: [NamedValue]

    package init(contract: Address, data: [UInt8], value: Amount, method: String?, arguments: [NamedValue]) {
        self.contract = contract
        self.data = data
        self.value = value
        self.method = method
        self.arguments = arguments
    }

    /// Whether the transfer that follows it tells all that it does.
    package var isOfToken: Bool { method.flatMap(TokenMethod.init) != nil }
}

/// Gives other code, or other signers, the power over an account.
package struct Delegation: Sendable {
    /// Who gets the power; nil if that is not read.
    package let target: Address?
    /// Set if it is an instruction of a program.
    package let instruction: Instruction?
    /// Completes "It …".
    package let words: Wording
    /// Whether it is found in an instruction that stays unread.
    package let isSideEffect: Bool

    package init(to target: Address?, instruction: Instruction?, _ words: Wording, isSideEffect: Bool = false) {
        self.target = target
        self.instruction = instruction
        self.words = words
        self.isSideEffect = isSideEffect
    }
}

/// A part of a transaction that a program carries out.
package struct Instruction: Sendable {
    package let program: Address
    /// Such as `instructions[1]`.
    package let place: String

    package init(of program: Address, place: String) {
        self.program = program
        self.place = place
    }
}

/// Data that moves nothing.
package struct Memo: Sendable {
    /// Where a transaction keeps it, which decides whether a rule must permit it.
    package enum Carrier: Sendable {
        /// An instruction of its own.
        case instruction
        /// An output without an amount.
        case output
        /// The bytes after a method's arguments.
        case callData
        /// A number beside the receiver, in decimal digits.
        case tag
        /// The transaction's one field for a text.
        case note
        /// A field beside the tag. Receivers do not find their customers by it.
        case attachment
    }

    package let bytes: [UInt8]
    package let carrier: Carrier

    package init(_ bytes: [UInt8], in carrier: Carrier) {
        self.bytes = bytes
        self.carrier = carrier
    }
}

/// Something whose effect the enclave cannot tell.
package struct Unread: Sendable {
    /// How much it can do.
    package enum Reach: Sendable {
        /// All that the key can.
        case everything
        /// All that the key can, through this program.
        case instruction(Instruction)
        /// It only adds terms to the other actions, and moves nothing itself.
        case terms
    }

    package let detail: Detail
    package let reach: Reach
    /// A sentence for members, without a full stop.
    package let why: String

    package init(_ detail: Detail, reach: Reach, why: String) {
        self.detail = detail
        self.reach = reach
        self.why = why
    }
}
