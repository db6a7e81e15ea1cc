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
    /// nil without peers.
    var holder: GrantHolder?
    var freeze: FreezeKeeper?

    var routes: [Route] {
        WalletRequest.Call.allCases.map { call in Route(call.declaration) { try pass($0, call) } } + [
            Route(RulesCalls.load) { received in
                try RulesCalls.load.check(received.body)
                let rules = RulesText(json: received.body, context: received.context)
                let step = Step.ask(.loadRules, rules, within: timeout, Self.answer)
                // A restarted enclave must hear of a freeze before it gets the rules that are void.
                guard let freeze, freeze.knowsFreeze else { return step }
                return .after {
                    await freeze.show()
                    return step
                }
            },
            Route(RulesCalls.held) { _ in
                .ask(.rules, NoFields(), within: timeout) { Answer(body: $0.json) }
            },
            Route(RulesCalls.head) { received in
                guard let nonce = try received.nonce() else { throw RequestError.badNonceInQuery }
                return .ask(.head, HeadRequest(nonce: nonce, context: received.context), within: timeout, Self.answer)
            },
        ]
    }

    /// - Parameter isRepeat: whether the enclave has had this call before.
    private func pass(_ received: Received, _ call: WalletRequest.Call, isRepeat: Bool = false) throws -> Step {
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
                    let result = try outcome.get().result(of: .wallet)
                    guard result.decision?.lacksGrant == true else { return try Self.answer(result) }
                    return try answerWithoutGrant(result, to: received, call, isRepeat: isRepeat)
                } catch let error as EnclaveError where error.code == .badBody {
                    // The enclave has sent only a code. The same reader finds the same fault here.
                    throw Refusal(error) { () throws(RequestError) in try call.declaration.check(body) }
                } catch let error as EnclaveError where error.code == .unknownOperation {
                    throw EnclaveCallError.olderEnclave
                }
            })
    }

    /// Passes the call to the peer with the grant. If no peer has it, answers with this enclave's result.
    private func answerWithoutGrant(
        _ result: WalletResult, to received: Received, _ call: WalletRequest.Call, isRepeat: Bool
    ) throws -> Answer {
        // A later rule without budgets has permitted it, and it is signed.
        if result.refusal == nil, result.decision?.receipt != nil || result.decision?.chain != nil {
            return try Self.answer(result)
        }
        guard !received.isPassed else { throw RequestError(.noGrant, message: "This peer does not hold the grant.") }
        guard let holder else { return try Self.answer(result) }
        return .continued {
            switch await holder.pass(received, mayReturn: !isRepeat) {
            case .answered(let answer): return .answer(answer)
            case .isHere: if let step = try? pass(received, call, isRepeat: true) { return step }
            case .nowhere: break
            }
            return .task { try Self.answer(result) }
        }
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
        budget = refusal.budget
        if let wait = budget?.wait { retryAfter = Int((wait + 999) / 1000) }
        if wanted != nil { status = .forbidden }
    }
}
