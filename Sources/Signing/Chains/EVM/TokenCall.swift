// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Intent

extension [Action] {
    /// What an account does by calling another. The three methods of ERC-20 that move or release tokens are read.
    static func ofCall(
        to target: Address, value: Amount, data: [UInt8], in family: some ChainFamily = EVMFamily()
    ) -> [Action] {
        guard !data.isEmpty else {
            return [.pay(Transfer(Money(value, .coin), to: Receiver(target), place: nil, remark: ""))]
        }
        let known = TokenCall(data, in: family)
        let call = ContractCall(
            contract: target, data: data, value: value, method: known?.method.rawValue, arguments: [])
        return [.call(call)] + (known?.actions(token: target) ?? [])
    }
}

private struct TokenCall {
    private static let signatures = TokenMethod.allCases.compactMap { method in
        (try? MethodSignature(method.rawValue)).map { (method: method, signature: $0) }
    }

    let method: TokenMethod
    /// Only for `transferFrom`.
    private let owner: Address?
    /// The recipient, or the spender.
    private let to: Address
    private let amount: Amount
    private let rest: [UInt8]

    init?(_ data: [UInt8], in family: some ChainFamily) {
        guard let known = Self.signatures.first(where: { data.starts(with: $0.signature.selector) }),
            let (arguments, rest) = known.signature.decode(data, address: family.address(inWord:)),
            let to = arguments.dropLast().last?.value.asAddress, let amount = arguments.last?.value.asAmount
        else { return nil }
        method = known.method
        owner = arguments.dropLast(2).first?.value.asAddress
        self.to = to
        self.amount = amount
        self.rest = rest
    }

    /// What the call does, if the contract is a token.
    func actions(token: Address) -> [Action] {
        let transfer = Transfer(
            Money(amount, .token(contract: token, decimals: nil)), to: Receiver(to), place: nil,
            remark: owner.map { ", from \($0)" } ?? "")
        return [method == .approve ? .allow(transfer) : .pay(transfer)]
            + (rest.isEmpty ? [] : [.memo(Memo(rest, in: .callData))])
    }
}
