// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Contract
package import Intent
import Networks
import Primitives
import Rules
import SignerAPI
import TextFormats

/// What a client wants to send on an EVM chain: a transaction whose nonce, gas and prices may be left open.
package struct EVMTransfer: Sendable {
    /// With placeholders for all that the client has left open.
    package let template: EthereumTransaction
    package var nonce: Int64?
    var hasGas = false
    var hasPrice = false
    var hasTip = false
    var hasBlobPrice = false
    /// The type to use on a chain without EIP-1559; nil if the client's fields decide the type.
    var legacyType: UInt8? = 0
    package var sidecar: TransactionFields.Sidecar?
    /// The client's fields without blobs, for the journal.
    package let written: [UInt8]

    package init(
        template: EthereumTransaction, nonce: Int64? = nil, hasGas: Bool = false, hasPrice: Bool = false,
        hasTip: Bool = false, hasBlobPrice: Bool = false, legacyType: UInt8? = 0,
        sidecar: TransactionFields.Sidecar? = nil, written: [UInt8]
    ) {
        self.template = template
        self.nonce = nonce
        self.hasGas = hasGas
        self.hasPrice = hasPrice
        self.hasTip = hasTip
        self.hasBlobPrice = hasBlobPrice
        self.legacyType = legacyType
        self.sidecar = sidecar
        self.written = written
    }

    /// Fills in what the client has left open.
    ///
    /// - Parameter estimate: nil if the client has named the gas.
    package func transaction(nonce: Slot, estimate: Gas.Estimate?, market: FeeMarket) -> EthereumTransaction {
        var transaction = template
        transaction.nonce = Amount(UInt64(nonce))
        if let estimate, !hasGas { transaction.gas = estimate.limit(for: template) }
        if market.baseFee == nil, let legacyType { transaction.type = legacyType }
        if case .blobs(_, let hashes) = template.extra, !hasBlobPrice {
            transaction.extra = .blobs(price: (market.blobFee ?? .zero).times(2), hashes: hashes)
        }
        var market = market
        if hasTip { market.tip = template.priorityFee }
        let offered = market.prices(forType: transaction.type)
        let most = hasPrice ? template.price : offered.most
        return transaction.with(Prices(most: most, tip: min(hasTip ? template.priorityFee : offered.tip, most)))
    }
}

extension EVMTransfer {
    /// - Parameter fields: with a chain id, and without the signer's own fields.
    package init(_ fields: TransactionFields) throws {
        template = try fields.draft()
        nonce = try fields["nonce"].map { Int64(try $0.quantity(bits: 61).low) }
        hasGas = fields.has("gas", "gasLimit")
        hasPrice = fields.has(template.type >= 2 ? "maxFeePerGas" : "gasPrice")
        hasTip = fields.has("maxPriorityFeePerGas")
        hasBlobPrice = fields.has("maxFeePerBlobGas", "blobFeeCap")
        let isTypeOpen = template.type == 2 && !fields.has("type", "maxFeePerGas", "maxPriorityFeePerGas")
        legacyType = isTypeOpen ? (fields.has("accessList") ? 1 : 0) : nil
        sidecar = try fields.sidecar()
        written = fields.bytes
    }

    /// A plain payment, with nonce, gas and prices left open.
    ///
    /// - Parameter token: nil for the coin.
    package init(
        chainID: Amount, paying amount: Amount, of token: EthereumAddress?, to recipient: EthereumAddress
    ) throws {
        let data = token.map { TokenTransfer(token: $0, recipient: recipient, amount: amount).data } ?? []
        try self.init(
            TransactionFields([
                ("chainId", .quantity(chainID)), ("to", .data((token ?? recipient).bytes)),
                ("value", .quantity(token == nil ? amount : .zero)), ("data", .data(data)),
            ]))
    }
}

/// A transaction that is ready to be signed.
package struct EVMTransaction: Equatable, Sendable {
    package let unsigned: EthereumTransaction
    /// Not in the journal: the signed bytes have it.
    package let sidecar: TransactionFields.Sidecar?
    let tokenTransfer: TokenTransfer?
    package let highestFee: Amount

    package init(_ unsigned: EthereumTransaction, sidecar: TransactionFields.Sidecar? = nil) {
        self.unsigned = unsigned
        self.sidecar = sidecar
        tokenTransfer = unsigned.tokenTransfer
        highestFee = unsigned.highestFee
    }
}

/// A call of ERC-20's `transfer`.
package struct TokenTransfer: Equatable, Sendable {
    static let selector: [UInt8] = [0xA9, 0x05, 0x9C, 0xBB]
    /// Of `balanceOf`.
    package static let balanceSelector: [UInt8] = [0x70, 0xA0, 0x82, 0x31]

    package let token: EthereumAddress
    let recipient: EthereumAddress
    package let amount: Amount

    package init(token: EthereumAddress, recipient: EthereumAddress, amount: Amount) {
        self.token = token
        self.recipient = recipient
        self.amount = amount
    }

    var data: [UInt8] { Self.selector + Amount(bytes: recipient.bytes).word + amount.word }
}

extension EthereumTransaction {
    package var tokenTransfer: TokenTransfer? {
        guard value == .zero, let to else { return nil }
        return TokenTransfer(calling: to, with: data)
    }

    /// A hash of the recipient, the value and the data, and of blobs and authorizations.
    package var effect: [UInt8] {
        var parts = [to?.bytes ?? [], value.bytes, data]
        switch extra {
        case .none: break
        case .blobs(_, let hashes): parts.append([3] + hashes.joined())
        case .authorizations(let list): parts.append([4] + WrittenJSON.list(list.map(\.object)).bytes)
        }
        return SHA256.digest(parts.reduce(into: []) { $0.append(rlp: $1) })
    }

    /// Whether it does nothing but use up a nonce of this address.
    func cancels(for sender: EthereumAddress) -> Bool {
        to == sender && value == .zero && data.isEmpty && extra == .none
    }

    /// Whether it pays the coin, or calls a token's `transfer`. Some libraries append bytes to that call.
    var isPlainTransfer: Bool {
        guard to != nil, extra == .none else { return false }
        return data.isEmpty ? value != .zero : data.starts(with: TokenTransfer.selector)
    }

    /// Who gets what, without the names and symbols of the rules.
    package var summary: PaymentSummary {
        // A library can append bytes, which the token ignores.
        if let to, value == .zero, let transfer = TokenTransfer(calling: to, with: Array(data.prefix(68))) {
            return PaymentSummary(
                recipient: transfer.recipient.description, amount: "\(transfer.amount) units of \(transfer.token)")
        }
        let coins = "\(value.text(decimals: Network.ethereum.coin.decimals)) \(PaymentSummary.unnamedCoin)"
        return PaymentSummary(recipient: to?.description, amount: value == .zero ? nil : coins)
    }

    /// The enclave refuses `flexible` for a deployment or a delegation.
    var canBeFlexible: Bool {
        if to != nil, extra == .none, data.isEmpty || tokenTransfer != nil { return true }
        guard let intent = try? SigningRequest(.transaction, content, on: .ethereum, path: nil).read().intent else {
            return false
        }
        return !intent.deploys && intent.delegations.isEmpty
    }

    /// The field `transaction` of a request.
    package var content: JSONNode {
        get throws { try WrittenJSON.data(encoded()).node(named: "transaction") }
    }
}

extension TokenTransfer {
    /// nil unless the data is exactly a call of `transfer`.
    package init?(calling token: EthereumAddress, with data: [UInt8]) {
        guard data.count == 68, data.starts(with: Self.selector), data[4..<16].allSatisfy({ $0 == 0 }),
            let recipient = try? EthereumAddress(Array(data[16..<36]))
        else { return nil }
        self.init(token: token, recipient: recipient, amount: Amount(bytes: Array(data[36...])))
    }
}
