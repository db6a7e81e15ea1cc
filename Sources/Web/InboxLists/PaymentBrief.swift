// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAPI

/// The few facts that tell everything a request does with money, for the terminal and for chats. They aren't escaped.
package struct PaymentBrief: Equatable, Sendable {
    /// On other networks, the lines about the chain and the fee can carry a caution.
    private static let networks = ["ethereum", "solana", "tron"]

    /// Such as `403.70 USDC on Base`.
    package let amount: String
    /// Such as `at most 0.002 ETH`.
    package let fee: String
    /// The whole address, and what the rules know about it.
    package let recipient: String
    /// The paying address and its wallet. A fixed nonce is included, since it tells a replacement from a new payment.
    package let sender: String
    /// Why it needs approval, as a sentence.
    package let cause: String

    package var amountAndFee: String { "\(amount), plus a fee of \(fee)" }

    /// nil unless it's a plain payment without a warning, and all that's left out is known to be harmless. People must
    /// see any other request in full.
    package init?(_ entry: InboxEntry) {
        let text = entry.text
        guard entry.warning == nil, let payment = PlainPayment(text), !payment.isOwnerUnknown,
            text.texts(.chain).allSatisfy({ Self.networks.contains($0) }),
            text.details.allSatisfy({ Self.canOmit($0, of: payment) }),
            let recipient = Self.recipient(of: payment, in: text)
        else { return nil }
        func detail(_ label: DetailLabel) -> String? { text.details.first { $0.label == label.rawValue }?.text }
        let wallet: String = detail(.wallet).map { " (wallet \"\($0)\")" } ?? ""
        let nonce: String = detail(.nonce).map { ", nonce \($0)" } ?? ""

        amount = payment.money.words
        fee = "at most \(payment.fee.amount) \(payment.fee.asset.symbol)"
        self.recipient = recipient
        sender = payment.sender + wallet + nonce
        cause = entry.briefCause ?? "The rule \"\(text.rule)\" requires approval."
    }

    private static func canOmit(_ detail: ApprovalText.Line, of payment: PlainPayment) -> Bool {
        // In a plain payment, other lines only continue the one above, or repeat a transfer's recipient and amount.
        guard let label = DetailLabel(rawValue: detail.label) else { return true }
        switch label {
        // The paying address stands for these.
        case .wallet, .imported, .seedType, .seedData, .strength, .walletID, .path: return true
        // The maximum fee covers these.
        case .gas, .computeUnits, .unitPrice, .priorityFee, .create: return true
        case .nonce, .blockhash, .block, .expires: return true
        // With a second signer, the tokens or the fee could be someone else's.
        case .signer: return detail.text.prefix { $0 != " " } == payment.sender.prefix { $0 != " " }
        case .signedBy, .sequence, .gasPrice, .gasCoin, .blobs, .lastBlock, .lastEpoch, .lockTime, .spend: return false
        }
    }

    /// nil if the request names one of your wallets, but pays someone else.
    private static func recipient(of payment: PlainPayment, in text: ApprovalText) -> String? {
        guard let own = text.texts(.ownWallet).first else {
            return payment.recipient + (payment.isKnownRecipient ? "" : " (UNNAMED in the rules)")
        }
        let address = payment.recipient.prefix { $0 != " " }
        let start = "\(address) \(ScreenPhrase.ownWallet.rawValue)"
        return own.hasPrefix(start) ? "\(address) (your wallet\(own.dropFirst(start.count)))" : nil
    }
}
