// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import PaymentEngine
import PaymentJournal
import Primitives
import SignerAPI
import TextFormats
import Wallets

/// A transaction with a `payment_id` in a `sign` call, and whether it may be signed. It does no I/O.
struct IdentifiedTransaction: Sendable {
    /// Why it can't be mined beside an earlier transaction with its ID.
    enum Admission: Equatable, Sendable {
        case first
        /// It's the earlier transaction, or competes with it for a nonce or a coin.
        case sameClaim
        /// The caller vouches that the earlier transaction has expired.
        case replacesExpired
        /// It has the nonce of a signature that only the audit log shows, such as one whose response was lost.
        case joinsLoggedPayment
    }

    let id: PaymentID
    let network: Network
    let path: DerivationPath
    /// The request's fields that name its wallet.
    let source: WrittenJSON.Members
    /// Equal for transactions of which the chain executes at most one.
    let claim: [UInt8]
    /// That of the transaction in `replaces_expired`.
    private let expiredClaim: [UInt8]?
    /// nil unless it's for an EVM chain.
    private let nonce: Amount?

    /// nil unless the request is for a transaction with an ID, and is no dry run.
    ///
    /// - Parameters:
    ///   - expired: the field `replaces_expired`.
    ///   - members: those that name the wallet, among others.
    init?(_ fields: JSONBody, replacing expired: JSONNode?, ofWallet members: WrittenJSON.Members) throws {
        let (request, text) = (try SigningRequest(fields), try fields[WalletCalls.request.paymentID])
        guard request.kind == .transaction, let text else {
            guard let expired else { return nil }
            throw expired.refusal(.unknownField, "requires a transaction and a payment_id")
        }
        if let expired, !request.network.transactionsCanExpire {
            throw expired.refusal(
                .notSupported, "can't be used on \(request.network.name), where transactions never expire",
                hint: "give the new transaction the same nonce, or the same inputs")
        }
        guard try !fields.asksForDryRun else { return nil }
        let source = members.filter { WalletCalls.sourceFields.names.contains($0.name) }
        id = PaymentID(text)
        network = request.network
        path = request.path
        self.source = source
        claim = try Self.claim(of: request, by: source)
        expiredClaim = try expired.map {
            try Self.claim(of: SigningRequest(.transaction, $0, on: request.network, path: request.path), by: source)
        }
        nonce = try request.network == .ethereum ? EthereumTransaction(request.content).nonce : nil
    }

    /// The journal stores it, so its formula never changes.
    private static func claim(of given: SigningRequest, by source: WrittenJSON.Members) throws -> [UInt8] {
        var request = given
        request.foreignInputs = .unmarked
        let signable = try request.read()
        // The passphrase stays out of the journal, even as a hash.
        let wallet = source.filter { $0.name != WalletCalls.source.passphrase.name }.sorted { $0.name < $1.name }
        // The wallet and the path stand for the address, which only the enclave knows before it signs.
        let intent = signable.intent.signed(by: Address(bytes: [], text: ""))
        let parts = [
            WrittenJSON.object(wallet).bytes, Array(request.path.description.utf8),
            intent.replacementKey ?? signable.payload,
        ]
        return SHA256.digest(parts.flatMap { SHA256.digest($0) })
    }

    // MARK: The decision

    /// - Parameters:
    ///   - claims: all that the journal has for the ID.
    ///   - payment: the journal's payment with the ID.
    ///   - isOfSameAccount: whether that is from this transaction's address and chain.
    func admission(
        after claims: [[UInt8]], _ payment: Payment<UnreadChain>?, isOfSameAccount: Bool
    ) throws(SignerError) -> Admission {
        if let payment {
            guard claims.isEmpty, isOfSameAccount, takesOnlyNonce(ofLogged: payment) else { throw .idOfPayment }
            return .joinsLoggedPayment
        }
        if claims.isEmpty { return .first }
        if claims == [claim] { return .sameClaim }
        // The expired transaction is named, so a job that runs twice can replace it only once.
        if let expiredClaim, claims == [expiredClaim] { return .replacesExpired }
        throw .signedBefore(canExpire: network.transactionsCanExpire)
    }

    private func takesOnlyNonce(ofLogged payment: Payment<UnreadChain>) -> Bool {
        guard let nonce, !payment.attempts.isEmpty, !payment.isCancelRequested else { return false }
        return payment.attempts.allSatisfy { $0.transaction == nil && Amount(UInt64(clamping: $0.slot)) == nonce }
    }
}

extension Network {
    fileprivate var transactionsCanExpire: Bool {
        switch family {
        case .evm, .bitcoin: false
        case .solana, .tron, .cosmos, .xrp, .stellar, .aptos, .sui: true
        }
    }
}

extension SignerError {
    static let idOfPayment = SignerError(
        .idConflict,
        """
        This payment_id belongs to a payment in the signer's journal or in the audit log. A second transaction could \
        pay it twice, so you get no signature.
        """,
        hint: "GET payments/ID shows its state; to continue it safely, repeat it with POST payments")

    fileprivate static func signedBefore(canExpire: Bool) -> SignerError {
        let way =
            canExpire
            ? "if it has expired and was never mined, send it in replaces_expired"
            : "to replace it, use the same nonce, or the same inputs"
        return SignerError(
            .idConflict,
            """
            A different transaction has already been signed with this payment_id. Both could be mined, so you get no \
            signature.
            """,
            hint: "resend the last transaction that was signed with this ID; \(way)")
    }
}
