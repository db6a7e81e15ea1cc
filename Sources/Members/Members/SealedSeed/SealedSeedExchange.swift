// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
package import Contract
package import GatewayAccess
import Intent
import Primitives
import Protocol
package import Quorum
import Rules
package import Session
import TextFormats

/// Requests an encrypted phrase from an enclave, and opens and checks the answer.
package struct SealedSeedExchange: Sendable {
    /// The result of a request.
    package enum Outcome: Sendable {
        case opened(OpenedSeed)
        /// Members must approve this first.
        case wanted(OfferedOperation)
    }

    let seed: SeedRequest
    package let recipient: QuorumKeyPair
    /// The enclave's manifest.
    package let manifest: CheckedManifest?
    /// nil if nothing is verified.
    package let trust: EnclaveTrust?
    package var signer: CallerKey.Signer?

    /// - Parameters:
    ///   - recipient: nil for a new key, which exists only in this process.
    ///   - manifest: the enclave's manifest.
    package init(
        _ seed: SeedRequest, to recipient: QuorumKeyPair? = nil, manifest: CheckedManifest?, trust: EnclaveTrust?
    ) throws(CommandFailure) {
        self.seed = seed
        self.manifest = manifest
        self.trust = trust
        if let recipient {
            self.recipient = recipient
        } else {
            self.recipient = try CommandFailure.making("secret key") { () throws(QuorumError) in
                try QuorumKeyPair.generate(from: EntropySource())
            }
        }
    }

    /// Asks once.
    ///
    /// - Parameter approved: the operation with its approvals.
    package func ask(
        _ client: GatewayClient, approved: (operation: OfferedOperation, approvals: [OperationApproval])? = nil
    ) async throws -> Outcome {
        let request = SealedSeedRequest(
            seed: seed, recipient: recipient.publicKey.bytes, approvals: approved?.approvals ?? [],
            validUntil: approved?.operation.end.milliseconds)
        let body = request.json
        let answer = try await client.call(GenerateSeed.call, body, signer: signer)
        if answer.status == 403, let operation = try? OfferedOperation(answer.body) {
            guard matches(operation) else {
                throw CommandFailure.failed(
                    "The gateway is asking members to approve something that you didn't request. Nothing was saved.",
                    hint: "Check that --manifest is this enclave's manifest. If it is, do not trust this gateway.")
            }
            return .wanted(operation)
        }
        guard answer.status == 200 else { throw answer.refusal(from: client.address) }
        let sealed = try SealedAnswer(answer.body)
        if let trust { try sealed.check(request: body, liveKey: await trust.liveKey(from: client).key) }

        let opened = try OpenedSeed(sealed.open(with: .file(recipient)))
        guard opened.seed.answers(seed) else { throw answer.notUnderstood(from: client.address) }
        return .opened(opened)
    }

    /// Whether an operation is this request: for another one, members would approve someone else, or another wallet.
    package func matches(_ operation: OfferedOperation) -> Bool {
        let origin = WalletOrigin(
            type: seed.origin?.type ?? "", data: seed.origin?.data ?? "", strength: (seed.strength ?? .bits256).rawValue
        )
        let own = WalletOperation(exportTo: recipient.publicKey, origin: origin, walletID: nil)
        let quorumKey = manifest?.quorumKey.fingerprint ?? operation.quorumKey
        return operation.message == own.message(quorumKey: quorumKey, validUntil: operation.end.milliseconds)
    }
}
