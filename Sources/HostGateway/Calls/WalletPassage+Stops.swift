// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol

// The end of the way of `POST /stops`. Until here, it's that of a signature.

extension WalletPassage {
    /// Raises the floor and enforces the stops before the call's turn ends. The response waits for the inbox's file,
    /// and like every response with a receipt, for the audit log.
    func answer(ofStops results: CallResults) throws -> Answer {
        guard case .answered(let result) = results.parts.first, let payer = result.payer
        else { return try answer(results) }
        let position = services.fence?.raise(for: payer, under: claim)
        let response = try Answer(position.map { result.adding(position: $0) } ?? result)
        // Without rules there is no caller, and anyone can have anything signed.
        guard let caller = result.decision?.caller else { return response }
        let stops = try JSONBody(received.body, StopCall.call.request)[StopCall.stops].map { try PaymentStop($0) }
        let kept = services.inbox.own.keep(stops, by: caller, from: payer, on: result.chainID)
        return .continued {
            await store(kept.changed, ending: kept.ended)
            return .outcome(.success(response))
        }
    }

    private func store(_ withdrawn: [InboxEntry], ending payments: [CallersPayment]) async {
        let inbox = services.inbox
        var changed = withdrawn
        // A peer may have requests that this gateway lacks.
        if inbox.canMissEntries, !payments.isEmpty {
            _ = await inbox.view(requestIdentifier: received.requestIdentifier)
            for payment in payments { changed += inbox.own.withdraw(payment) { $0.isEnded(byStopOf: payment) } }
        }
        await inbox.save()
        await inbox.publish(changed)
    }
}

extension Refusal {
    /// For a signature that is withheld.
    init(stoppedBy stop: PaymentStop.Kind, _ decision: Decision) {
        let deed =
            switch stop {
            case .cancel, .cancelTerms: "cancelled"
            case .correct: "corrected"
            case .hold: "held"
            case .reject: "rejected"
            }
        self.init(
            RequestError(
                .paymentStopped,
                message: "A caller has \(deed) the payment with this ID, so its signature requires new approvals.",
                hint: "to request approval, set require_approvals"))
        self.decision = decision
    }
}
