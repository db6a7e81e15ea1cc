// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
import Protocol
package import Quorum
import QuotedText
package import Session
import TextFormats

/// What became of sealed shares that were sent to an enclave.
package struct ShareDelivery: Sendable {
    package let verdicts: [ShareInjection.Verdict]
    /// A failure if the enclave accepted no share.
    package let injection: Result<ShareInjection, CommandFailure>
    /// nil while shares are missing. It is about the manifest's key.
    package let report: EnclaveKeyReport?

    /// Sends the shares, and asks for the key if they complete it.
    package init(
        _ shares: [ShareSealing], under manifest: CheckedManifest, with client: GatewayClient
    ) async throws(CommandFailure) {
        let namespace = manifest.manifest.namespace
        let answer = try await client.inject(shares.map(\.element), namespace: namespace.name, nonce: namespace.nonce)
        verdicts = ShareInjection.verdicts(in: answer)
        if answer.status == 422, verdicts.contains(where: { $0.reason != nil }) {
            injection = .failure(answer.refusal(from: client.address))
            report = nil
            return
        }
        let accepted = try ShareInjection(answer, from: client.address, expecting: manifest.quorumKey)
        injection = .success(accepted)
        report = accepted.quorumKey == nil ? nil : try await EnclaveKeyReport.ask(client)
        if let report, report.fingerprint != Hex.encode(manifest.quorumKey.fingerprint) {
            throw .failed(
                """
                The enclave reports a different quorum key: \(report.fingerprint.quoted). Check that --url points to \
                the right gateway.
                """)
        }
    }

    /// Why shares were not accepted, a sentence for each.
    package var refusals: [String] {
        verdicts.compactMap { verdict in
            verdict.reason.map { reason in
                "The share from \(verdict.alias.quoted) was not accepted: \(reason.quoted)"
                    + (reason == "bad_approval"
                        ? ". If the enclave has restarted, this member needs to run renclave unlock again" : "")
            }
        }
    }
}

extension CommandFailure {
    /// The gateway's key differs from the one that its enclave attests.
    package static func otherEphemeralKey(than attested: QuorumPublicKey) -> Self {
        .failed(
            """
            The gateway's ephemeral key doesn't match the key in the enclave's attestation, \
            \(Hex.encode(attested.fingerprint)).
            """,
            hint: "Do not trust this gateway. Contact its operators.")
    }
}
