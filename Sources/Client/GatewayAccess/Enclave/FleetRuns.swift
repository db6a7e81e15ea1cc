// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Intent
import Protocol
package import Quorum
import QuotedText
import Rules
package import Session
import TextFormats

/// A status that the quorum key has signed.
package struct ProvenRun: Sendable {
    package let status: RunStatus
    package let signed: SignedText

    /// - Parameter quorumKey: nil to verify nothing.
    package init(_ signed: SignedText, by quorumKey: QuorumPublicKey?) throws(RequestError) {
        self.signed = signed
        if let quorumKey {
            status = try RunStatus(signed, by: quorumKey)
        } else {
            status = try RunStatus(text: signed.text)
        }
    }

    /// Its name, and where the gateway says that it is.
    package var words: String {
        "the run \(status.name)" + (signed.peer.map { ", at \($0.cut(toScalars: 100).quoted)" } ?? "")
    }
}

extension GatewayClient {
    /// The fresh statuses of this instance and its peers; this instance is first.
    ///
    /// - Parameter quorumKey: runs with another key are left out; nil to verify nothing.
    package func runs(of quorumKey: QuorumPublicKey?) async throws(CommandFailure) -> [ProvenRun] {
        let nonce = try AttestationNonce.fresh()
        let answer = try await call(BudgetCalls.show, option: true, value: Hex.encode(nonce))
        return try runs(in: answer, to: BudgetCalls.show, nonce: nonce, of: quorumKey)
    }

    /// The fresh statuses in a response.
    package func runs(
        in answer: GatewayAnswer, to call: Call, nonce: [UInt8], of quorumKey: QuorumPublicKey?
    ) throws(CommandFailure) -> [ProvenRun] {
        let all = try answer.read(call, from: address) { body throws(RequestError) in try body.texts(BudgetCalls.runs) }
        let runs = all.compactMap { try? ProvenRun($0, by: quorumKey) }.filter { $0.status.nonce == nonce }
        guard !runs.isEmpty else {
            throw .failed(
                "No enclave behind \(address.text) could prove that it has your quorum key.",
                hint: "Check that --url points to the right gateway.")
        }
        return runs
    }

    /// Sends a freeze to this instance and its peers.
    ///
    /// - Parameter evidence: statuses whose freezes and resumptions the enclaves should learn.
    package func freeze(
        by order: SignedText?, evidence: [SignedText], of quorumKey: QuorumPublicKey
    ) async throws(CommandFailure) -> [ProvenRun] {
        let nonce = try AttestationNonce.fresh()
        var body = JSONObject()
        if let order { body.write(FreezeCalls.order) { order.write(to: &$0) } }
        body.write(BudgetCalls.runs, texts: evidence)
        body.write(BudgetCalls.nonce, nonce)
        return try runs(
            in: await call(FreezeCalls.freeze, body.finished()), to: FreezeCalls.freeze, nonce: nonce, of: quorumKey)
    }
}

extension [ProvenRun] {
    /// The run with the grant, which may have ended.
    package var holder: ProvenRun? {
        let run = map(\.status).holder?.run
        return first { $0.status.run == run }
    }

    /// The runs that hold a grant, if there is more than one grant. A grant that moves can be seen at two runs.
    package var rivalHolders: [ProvenRun] {
        let holders = filter { $0.status.custody == .held }
        return Set(holders.map(\.status.grant?.identifier)).count > 1 ? holders : []
    }
}
