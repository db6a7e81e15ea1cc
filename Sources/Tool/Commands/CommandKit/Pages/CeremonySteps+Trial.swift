// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Members
import Protocol
package import Quorum
import QuotedText
import Session
package import TextFormats

// The second half of a trial's ceremony, in which this process acts for the members.
extension CeremonySteps {
    /// Opens the members' shares, and gives them to the enclave.
    ///
    /// - Parameters:
    ///   - keys: exactly as many as the threshold.
    ///   - record: the genesis that made the shares.
    /// - Returns: the enclave's report of the key, which is the manifest's.
    package mutating func giveShares(
        of keys: [OwnKey], from record: GenesisRecord, under manifest: CheckedManifest,
        to ephemeralKey: QuorumPublicKey, with client: GatewayClient
    ) async throws -> EnclaveKeyReport {
        var shares: [ShareSealing] = []
        for key in keys {
            let share = try ShareSealSource(alias: key.alias, pair: key.pair, manifest: manifest).open(from: record)
            shares.append(
                try ShareSealing(
                    share, alias: key.alias, pair: key.pair, ephemeralKey: ephemeralKey, manifest: manifest, in: session
                ))
        }
        try tell(
            """
            Decrypted, verified and re-encrypted for the enclave: the key shares of \
            \(keys.map(\.alias.quoted).joined(separator: ", "))
            """)

        let delivery = try await ShareDelivery(shares, under: manifest, with: client)
        for verdict in delivery.verdicts { try tell("Key share sent to the enclave: \(verdict.line)") }
        let injection = try delivery.injection.get()
        guard let report = delivery.report, injection.state == Phase.applicationReady.rawValue else {
            throw CommandFailure.failed(
                "The enclave accepted \(injection.received) of \(injection.threshold) shares and is in state "
                    + "\(injection.state.quoted), but doesn't have the manifest's quorum key.",
                hint: "Check the enclave's state with renclave status.")
        }
        try tell(
            "\(report.state): quorum key \(report.fingerprint), key check \(report.keyCheck)",
            [
                "shares": .array(delivery.verdicts.map(\.json)), "state": .string(report.state),
                "key_check": .string(report.keyCheck),
            ])
        return report
    }

    /// Compares the key with the report that was saved after its genesis.
    package mutating func compare(_ report: EnclaveKeyReport, with saved: JSONValue?) throws {
        guard let saved else {
            return try tell("Not compared: no key check was saved after the genesis", ["same_key": .null])
        }
        guard report.isAbout(saved) else {
            throw CommandFailure.failed(
                "The key check differs from the saved one: this is a different key. Do not use this enclave.")
        }
        try tell("Compared: the key check matches the saved one", ["same_key": .bool(true)])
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
