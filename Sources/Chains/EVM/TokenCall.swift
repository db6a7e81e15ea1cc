// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Primitives

/// A call of one of the three methods of ERC-20 that move or release tokens, with exactly their arguments.
struct TokenCall {
    private static let selectors = TokenMethod.allCases.map { method in
        (method: method, bytes: ChainHash.keccak256(Array(method.rawValue.utf8)).prefix(4))
    }

    let method: TokenMethod
    /// Only for `transferFrom`.
    private let owner: EthereumAddress?
    /// The recipient, or the spender.
    private let to: EthereumAddress
    private let amount: Amount

    init?(_ data: [UInt8]) {
        guard let method = Self.selectors.first(where: { data.starts(with: $0.bytes) })?.method else { return nil }
        let addressCount = method == .transferFrom ? 2 : 1
        guard data.count == 4 + 32 * (addressCount + 1) else { return nil }
        let addresses = (0..<addressCount).compactMap { Self.address(in: data.dropFirst(4 + 32 * $0).prefix(32)) }
        guard addresses.count == addressCount, let to = addresses.last else { return nil }
        self.method = method
        self.to = to
        owner = addresses.dropLast().first
        amount = Amount(bytes: Array(data.suffix(32)))
    }

    private static func address(in word: ArraySlice<UInt8>) -> EthereumAddress? {
        guard word.prefix(12).allSatisfy({ $0 == 0 }) else { return nil }
        return try? EthereumAddress(Array(word.suffix(20)))
    }

    /// What the call does, if the contract is a token.
    func action(token: Address) -> Action {
        let transfer = Transfer(
            Money(amount, .token(contract: token, decimals: nil)), to: Receiver(to.neutral, among: nil),
            remark: owner.map { ", from \($0)" } ?? "")
        return method == .approve ? .allow(transfer) : .pay(transfer)
    }
}
