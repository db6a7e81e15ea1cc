// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// One thing that a signature does.
package enum Action: Sendable {
    case pay(Transfer)
    /// Lets the receiver take the money later.
    case allow(Transfer)
    /// Returns to the account that it comes from.
    case change(Transfer)
    /// What a known method pays or allows follows as an action of its own.
    case call(ContractCall)
    case deploy(code: [UInt8], value: Amount)
    /// Data that moves nothing.
    case memo([UInt8])
    /// Something whose effect the enclave cannot tell.
    ///
    /// - Parameter why: a sentence for members, without a full stop.
    case unread(Detail, why: String)
}

/// Money that goes to someone.
package struct Transfer: Sendable {
    package let money: Money
    package let receiver: Receiver
    /// Follows the receiver on a screen, such as `, from …`.
    package let remark: Wording

    package init(_ money: Money, to receiver: Receiver, remark: Wording) {
        self.money = money
        self.receiver = receiver
        self.remark = remark
    }
}

/// A call of a contract.
package struct ContractCall: Sendable {
    package let contract: Address
    /// The method's signature; nil if the data fits no known method exactly.
    package let method: String?
    package let data: [UInt8]
    /// The coins that the contract gets.
    package let value: Amount

    package init(contract: Address, method: String?, data: [UInt8], value: Amount) {
        self.contract = contract
        self.method = method
        self.data = data
        self.value = value
    }
}
