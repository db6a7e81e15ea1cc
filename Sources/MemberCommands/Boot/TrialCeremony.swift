// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Quorum
import TextFormats

/// The second half of a ceremony, in which this process acts for the members: their shares are decrypted, sealed to the
/// enclave and injected, until it has the key.
struct TrialCeremony: Sendable {
    /// The genesis that made the shares.
    let record: GenesisRecord
    /// The manifest of the waiting enclave.
    let manifest: CheckedManifest
    /// As the gateway gives it.
    let ephemeralKey: QuorumPublicKey
    /// Exactly as many as the threshold.
    let keys: [TrialKey]
    let session: CommandSession

    /// Runs the ceremony.
    ///
    /// - Returns: the enclave's report of the key, which is the manifest's.
    func hold(
        with client: GatewayClient,
        telling steps: inout CeremonySteps
    ) async throws -> EnclaveKeyReport {
        var shares: [OfferedShare] = []
        for key in keys { shares.append(try seal(with: key).element) }
        let aliases = keys.map(\.alias.quoted).joined(separator: ", ")
        try steps.tell("Decrypted, checked and sealed: the shares of \(aliases)")
        let injection = try await inject(shares, with: client)
        for verdict in injection.verdicts { try steps.tell("Injected: \(verdict.line)") }
        guard injection.quorumKey == manifest.quorumKey, injection.state == Phase.applicationReady.rawValue else {
            throw CommandFailure.failed(
                "The enclave accepted \(injection.received) of \(injection.threshold) shares and is in state "
                    + "\(injection.state.quoted), without the manifest's quorum key.")
        }
        let report = try await EnclaveKeyReport.ask(client)
        guard report.fingerprint == Hex.encode(manifest.quorumKey.fingerprint) else {
            throw CommandFailure.failed(
                "The enclave reports a different quorum key: \(report.fingerprint.quoted).")
        }
        try steps.tell(
            "\(report.state): quorum key \(report.fingerprint), key check \(report.keyCheck)",
            [
                "shares": .array(injection.verdicts.map(\.json)), "state": .string(report.state),
                "key_check": .string(report.keyCheck),
            ]
        )
        return report
    }

    private func seal(with key: TrialKey) throws(CommandFailure) -> ShareSealing {
        let share = try ShareSealSource(alias: key.alias, pair: key.pair, manifest: manifest).open(from: record)
        return try ShareSealing(
            share, alias: key.alias, pair: key.pair, ephemeralKey: ephemeralKey, manifest: manifest, in: session)
    }

    private func inject(_ shares: [OfferedShare], with client: GatewayClient) async throws -> ShareInjection {
        let namespace = manifest.manifest.namespace
        let body = SharesBody(namespaceName: namespace.name, namespaceNonce: namespace.nonce, shares: shares)
        return try await client.call(InjectShares.call, body.json)
            .read(InjectShares.call, from: client.address, ShareInjection.init)
    }
}

extension ShareInjection.Verdict {
    /// The verdict in the gateway's format.
    fileprivate var json: JSONValue {
        .fields([
            "member_alias": .string(alias), "accepted": .bool(reason == nil), "reason": reason.map { .string($0) },
        ])
    }
}
