// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import TextFormats
import Contract
import NIOCore
import Protocol

/// The calls for wallets, their rules and their audit log. Their bodies go to the enclave as they came, so that it does
/// what the client wrote.
struct WalletRoutes: Sendable {
    let timeout: TimeAmount

    var routes: [Route] {
        WalletRequest.Call.allCases.map { call in Route(call.declaration) { try pass($0, call) } } + [
            Route(RulesCalls.load) { received in
                try RulesCalls.load.check(received.body)
                let rules = RulesText(json: received.body, context: received.context)
                return .ask(.loadRules, rules, within: timeout, Self.answer)
            },
            Route(RulesCalls.held) { _ in
                .ask(.rules, NoFields(), within: timeout) { Answer(body: $0.json) }
            },
            Route(RulesCalls.head) { received in
                let digits = received.query.split(separator: "&").first { $0.hasPrefix("nonce=") }?.dropFirst(
                    "nonce=".count)
                guard let nonce = Hex.decode(String(digits ?? "")), Limits.headNonceBytes.contains(nonce.count) else {
                    throw RequestError.outOfRange(
                        "nonce", expected: "16 to 64 bytes in hexadecimal digits, in the query")
                }
                return .ask(.head, HeadRequest(nonce: nonce, context: received.context), within: timeout, Self.answer)
            },
        ]
    }

    private func pass(_ received: Received, _ call: WalletRequest.Call) throws -> Step {
        let body = received.body
        let isLarge = body.count > Limits.secretBodyBytes
        if isLarge { try Self.refuseSecrets(in: body, call) }
        let request = WalletRequest(
            call, body: isLarge ? nil : SecretField(count: body.count), largeBody: isLarge ? body : nil,
            context: received.context)
        return .call(
            EnclaveCall(
                Payload(.wallet, request: request), secrets: isLarge ? [] : [RedactedText(body)], timeout: timeout
            ) { outcome in
                do {
                    return try Self.answer(outcome.get().result(of: .wallet))
                } catch let error as EnclaveError where error.code == .badBody {
                    // The enclave has sent only a code. The same reader finds the same fault here.
                    throw Refusal(error) { () throws(RequestError) in try call.declaration.check(body) }
                } catch let error as EnclaveError where error.code == .unknownOperation {
                    throw EnclaveCallError.olderEnclave
                }
            })
    }

    /// A large body does not fit into the enclave's locked memory, so its secrets must not get there. This reads only
    /// the names of its fields.
    private static func refuseSecrets(in bytes: [UInt8], _ call: WalletRequest.Call) throws(RequestError) {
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
        if let refusal = result.refusal { throw Refusal(refusal, result.decision) }
        var answer = Answer(body: result.answer)
        (answer.usesKey, answer.decision) = (result.usesKey, result.decision)
        return answer
    }
}

extension Refusal {
    init(_ refusal: RefusalMessage, _ decision: Decision?) {
        let reason = Reason(rawValue: refusal.reason) ?? .internal
        self.init(RequestError(reason, field: refusal.field, message: refusal.message, hint: refusal.hint))
        (wanted, self.decision) = (refusal.wanted, decision)
        if wanted != nil { status = .forbidden }
    }
}
