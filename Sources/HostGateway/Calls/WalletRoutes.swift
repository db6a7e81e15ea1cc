// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOCore
import Protocol

/// The calls that use a wallet. Their bodies go to the enclave as they came, so that it does what the client wrote.
struct WalletRoutes: Sendable {
    let timeout: TimeAmount

    var routes: [Route] {
        WalletRequest.Call.allCases.map { call in Route(call.declaration) { try pass($0, call) } }
    }

    private func pass(_ received: Received, _ call: WalletRequest.Call) throws -> Step {
        let body = received.body
        let isLarge = body.readableBytes > Limits.secretBodyBytes
        if isLarge { try Self.refuseSecrets(in: body, call) }
        let bytes = Array(buffer: body)
        let request = WalletRequest(
            call, body: isLarge ? nil : SecretField(count: bytes.count), largeBody: isLarge ? bytes : nil)
        return .call(
            EnclaveCall(.wallet, request, secrets: isLarge ? [] : [RedactedText(bytes)], timeout: timeout) { outcome in
                do {
                    return try Self.answer(outcome.get().result(of: .wallet))
                } catch let error as EnclaveError where error.reason == .badBody {
                    // The enclave names only the field. Its declaration says what is wrong.
                    try call.declaration.check(body)
                    throw error
                } catch let error as EnclaveError where error.reason == .unknownOperation {
                    throw EnclaveCallError.olderEnclave
                }
            })
    }

    /// A large body does not fit into the enclave's locked memory, so its secrets must not get there. This reads only
    /// the names of its fields.
    private static func refuseSecrets(in bytes: ByteBuffer, _ call: WalletRequest.Call) throws(RequestError) {
        let body = try JSONBody(bytes, call.declaration.request)
        guard let field = [WalletCalls.source.phrase, WalletCalls.source.passphrase].first(where: body.has) else {
            return
        }
        throw RequestError(
            .bodyTooLarge, field: field.name,
            message: "A body with \"\(field.name)\" must have at most \(Limits.secretBodyBytes) bytes.",
            hint: "spend fewer inputs at a time, or use a sealed wallet without a passphrase")
    }

    private static func answer(_ result: WalletResult) throws -> Answer {
        if let refusal = result.refusal { throw RequestError(refusal) }
        var answer = Answer(body: ByteBuffer(bytes: result.answer))
        answer.usesKey = result.usesKey
        return answer
    }
}

extension RequestError {
    init(_ refusal: WalletRefusal) {
        self.init(
            Reason(rawValue: refusal.reason.rawValue) ?? .internal, field: refusal.field, message: refusal.message,
            hint: refusal.hint)
    }
}
