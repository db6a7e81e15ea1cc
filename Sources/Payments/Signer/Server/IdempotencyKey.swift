// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import NIOHTTP1
import Protocol
import SignerAPI
import TextFormats

/// The header `Idempotency-Key`. A client that sends it believes that a retry is safe, so a call that pays or signs
/// either uses it as the payment's ID, or is refused.
struct IdempotencyKey: Sendable {
    private static let name = "Idempotency-Key"
    /// As ``UnreadOptions/plain(_:)`` writes them, so `X-Idempotency-Key` is one of them.
    private static let spellings = ["idempotencykey", "idempotencytoken", "idempotencekey", "paymentid"]

    let text: String

    /// nil without the header.
    init?(in headers: HTTPHeaders) throws(RequestError) {
        // The header's draft puts the key in quotes, and most clients do not.
        let keys = headers.filter { Self.spellings.contains(UnreadOptions.plain($0.name)) }.map { _, key in
            key.count >= 2 && key.hasPrefix("\"") && key.hasSuffix("\"") ? String(key.dropFirst().dropLast()) : key
        }
        guard let key = keys.first else { return nil }
        guard Set(keys).count == 1 else { throw RequestError(.duplicateKey, Self.name, "must be sent only once") }
        text = key
    }

    /// Lets a malformed body pass, because its route refuses it with a better error.
    func requireHonored(on call: SignerCall, body: [UInt8]) throws(RequestError) {
        switch call {
        case .pay:
            if let id = try? JSONNode(body: body).object()[OrderTerms.idField] { try requireSame(as: id) }
        case .wallet(.sign):
            guard let fields = try? JSONNode(body: body).object() else { return }
            if let id = fields[WalletCalls.request.paymentID.name] { return try requireSame(as: id) }
            let isDryRun = JSONBody.dryRunFields.contains { (try? fields[$0.name]?.truth()) == true }
            guard isDryRun || fields["message"] != nil else { throw Self.notForSignatures }
        case .signBatch, .signBytes:
            throw Self.notForSignatures
        case .rpc:
            // `eth_sendTransaction` uses the key. A library also sends it with the reads that prepare that call.
            let methods = ((try? RPCMessage(body))?.calls ?? []).compactMap(\.method)
            let signing = methods.compactMap { EthereumMethods.SigningMethod(rawValue: $0) }
            guard signing.allSatisfy({ $0 == .sign || $0 == .personalSign }) else { throw Self.notForSignatures }
        case .list, .show, .cancel, .check, .announce, .confirm, .recover, .wallet, .publicKeys, .upcheck, .healthcheck,
            .ready, .metrics, .budgets, .balances, .events, .openAPI, .sweep, .sweepProgress, .cancelList, .removeRows,
            .deposit:
            // Repeating these pays nothing twice.
            break
        }
    }

    private func requireSame(as id: JSONNode) throws(RequestError) {
        guard let given = try? PaymentID(id), given.text != PaymentID(text).text else { return }
        throw id.refusal(
            .unknownField, "conflicts with the \(Self.name) header", hint: "send the same value, or omit the header")
    }

    private static var notForSignatures: RequestError {
        RequestError(
            .unknownField, field: name,
            message: "This call only signs, so the \(name) header can't prevent a second payment. Nothing was signed.",
            hint: "omit the header, or pay with POST payments or eth_sendTransaction")
    }
}
