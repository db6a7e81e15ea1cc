// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
package import Quorum
import TextFormats

/// The second half of a ceremony, in which this process acts for the members: their shares are decrypted, sealed to the
/// enclave and injected, until it has the key.
package struct TrialCeremony: Sendable {
    /// The genesis that made the shares.
    package let record: GenesisRecord
    /// The manifest of the waiting enclave.
    package let manifest: CheckedManifest
    /// As the gateway gives it.
    package let ephemeralKey: QuorumPublicKey
    /// Exactly as many as the threshold.
    package let keys: [OwnKey]
    package let session: CommandSession

    package init(
        record: GenesisRecord, manifest: CheckedManifest, ephemeralKey: QuorumPublicKey, keys: [OwnKey],
        session: CommandSession
    ) {
        self.record = record
        self.manifest = manifest
        self.ephemeralKey = ephemeralKey
        self.keys = keys
        self.session = session
    }

    /// Runs the ceremony.
    ///
    /// - Returns: the enclave's report of the key, which is the manifest's.
    package func hold(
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

    private func seal(with key: OwnKey) throws(CommandFailure) -> ShareSealing {
        let share = try ShareSealSource(alias: key.alias, pair: key.pair, manifest: manifest).open(from: record)
        return try ShareSealing(
            share, alias: key.alias, pair: key.pair, ephemeralKey: ephemeralKey, manifest: manifest, in: session)
    }

    private func inject(_ shares: [OfferedShare], with client: GatewayClient) async throws -> ShareInjection {
        let namespace = manifest.manifest.namespace
        let answer = try await client.inject(shares, namespace: namespace.name, nonce: namespace.nonce)
        return try ShareInjection(answer, from: client.address, expecting: manifest.quorumKey)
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
