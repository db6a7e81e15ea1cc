// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import HTTPTypes
import NIOCore
import Protocol
import TextFormats

extension SeedRoutes {
    /// Passes a body with a recipient to the enclave as it came, because the enclave's proof covers its bytes.
    func seal(_ body: [UInt8], _ context: CallContext?) -> Step {
        let secret = RedactedText(body)
        let request = SealSeedRequest(body: SecretField(count: secret.count), context: context)
        return .call(
            EnclaveCall(Payload(.sealSeed, request: request), secrets: [secret], timeout: timeout) { outcome in
                do {
                    return try Answer.sealedSeed(outcome.get().result(of: .sealSeed))
                } catch let error as EnclaveError where error.code == .badBody {
                    // The enclave has sent only a code. The same reader finds the same fault here.
                    throw Refusal(error) { () throws(RequestError) in _ = try SealedSeedRequest(body) }
                }
            })
    }
}

extension Answer {
    /// The encrypted phrase.
    ///
    /// - Throws: ``Refusal`` if members must approve first.
    fileprivate static func sealedSeed(_ result: SealSeedResult) throws -> Answer {
        if let refusal = result.refusal { throw Refusal(refusal, result.decision) }
        if let wanted = result.wanted { throw Refusal(wanted) }
        guard let phrase = result.phrase else { throw EnclaveCallError.wrongAnswer }
        var answer = Answer.json { $0.write(phrase, receipt: result.decision?.receipt) }
        answer.decision = result.decision
        // If the enclave does not say, one line too many in the log is the smaller fault.
        answer.usesKey = result.usesKey ?? true
        return answer
    }
}

extension Refusal {
    /// Members must approve that the recipient gets the phrase.
    init(_ wanted: WantedApprovals) {
        self.init(
            .forbidden, Reason.approvalRequired.rawValue,
            "Members of the manifest set must approve sending this phrase to the recipient.")
        self.wanted = WantedOperation(json: wanted.json, threshold: wanted.threshold, validUntil: wanted.validUntil)
        hint =
            "each member must run renclave approve-operation with this response; then resend the request with "
            + "\"approvals\" and \"valid_until_ms\""
    }
}

extension WantedApprovals {
    /// The `operation` of a refusal.
    fileprivate var json: [UInt8] {
        var object = JSONObject()
        let keys = SealedSeed.Operation.keys
        object.write(keys.kind, "export")
        object.write(keys.quorumKey, export.quorumKeyFingerprint)
        object.write(keys.seedType, export.seedType)
        object.write(keys.seedData, export.seedData)
        object.write(keys.strength, export.strength)
        object.write(keys.recipient, export.recipient)
        return object.finished()
    }
}
