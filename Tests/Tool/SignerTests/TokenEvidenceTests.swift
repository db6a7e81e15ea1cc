// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Testing

@testable import PaymentEngine

@Suite("the evidence for a token payment")
struct TokenEvidenceTests {
    private let wallet = EthereumAddress(filledWith: 0xA1)
    private let ann = EthereumAddress(filledWith: 0xB2)
    private let stranger = EthereumAddress(filledWith: 0xC3)

    @Test("only a Transfer event from the wallet to the recipient proves the payment")
    func parties() {
        #expect(result(ofEventFrom: wallet, to: ann) == .paid)
        #expect(result(ofEventFrom: wallet, to: stranger) == .unverified)
        #expect(result(ofEventFrom: stranger, to: ann) == .unverified)
    }

    @Test("a transfer fee is reported, and a payment without events reports none")
    func transferFee() {
        for (received, withheld) in [([995], 5), ([995, 5], nil), ([], nil)] as [([UInt64], UInt64?)] {
            var details = ReceiptDetails()
            details.compare(sent: Amount(1000), received: received.map { Amount($0) })
            #expect(details.withheld == withheld.map { Amount($0) })
        }
    }

    /// The result of a payment from the wallet to Ann whose receipt has one event.
    private func result(ofEventFrom sender: EthereumAddress, to recipient: EthereumAddress) -> Receipt.Result? {
        let event = NodeReceipt.TransferEvent(sender: sender, transfer: transfer(to: recipient))
        let mined = MinedTransaction(
            candidate: .init(id: [1], isCancellation: false, tokenTransfer: transfer(to: ann)),
            receipt: NodeReceipt(id: [1], block: 1, blockHash: [2], succeeded: true, transfers: [event]))
        return TokenEvidence(sender: wallet, mined: [mined]).result(of: mined)
    }

    private func transfer(to recipient: EthereumAddress) -> TokenTransfer {
        TokenTransfer(token: EthereumAddress(filledWith: 0x7C), recipient: recipient, amount: Amount(5))
    }
}
