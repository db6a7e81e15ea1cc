// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
package import Contract
import GatewayAPI
package import Protocol
import Quorum
import QuotedText
package import Session
package import TextFormats

/// An enclave's state, and what it reports of its manifest and quorum key.
package struct EnclaveStanding: Sendable {
    /// The state as the gateway gives it, unchecked.
    private let toldState: String
    /// 32 bytes; nil if the enclave has no manifest.
    package let manifestHash: [UInt8]?
    /// SHA-256 of the running executable.
    package let applicationHash: [UInt8]?
    package let place: ReportedPlace
    /// How many shares the enclave holds.
    package let sharesReceived: UInt32
    /// How often the members have changed, as far as the enclave knows.
    package let memberChanges: UInt32
    /// The version of the rules that it holds.
    package let rulesVersion: Int64?
    /// It accepts no older rules: the highest version that it has held, or that a member named with their share.
    package let lowestRulesVersion: Int64?
    /// Whether it signs without rules, as a development enclave does.
    package let signsEverything: Bool
    package let isFrozen: Bool
    /// Why it cannot use the rules that came with the key.
    package let rulesProblem: String?
    private let fingerprint: [UInt8]?
    private let keyCheck: [UInt8]?

    init(_ body: JSONBody) throws(RequestError) {
        let keys = EnclaveInformation.keys
        toldState = try body[keys.state.reading(Text())]
        manifestHash = try body[keys.manifestHash]
        applicationHash = try body[keys.application.optional]
        place = try ReportedPlace(body)
        sharesReceived = try body[keys.received] ?? 0
        memberChanges = try body[keys.memberChanges] ?? 0
        rulesVersion = try body[keys.rules]?[RulesCalls.Status.keys.version]
        lowestRulesVersion = try body[keys.rules]?[RulesCalls.Status.keys.lowestVersion]
        signsEverything = try body[keys.rules]?[RulesCalls.Status.keys.signs] ?? "everything" == "everything"
        isFrozen = try body[keys.rules]?[RulesCalls.Status.keys.isFrozen] == true
        rulesProblem = try body[keys.rules]?[RulesCalls.Status.keys.problem]
        fingerprint = try body[keys.fingerprint]
        keyCheck = try body[keys.keyCheck]
    }

    /// The root of its attestation documents.
    package var attestationRoot: RootFingerprint? { place.root }

    /// On a server: what it stores.
    package var machine: MachineStatus? { place.machine }

    /// nil for the state of a later version.
    package var phase: Phase? { Phase.allCases.first { $0.rawValue.utf8.elementsEqual(toldState.utf8) } }

    /// The name of the state; an unknown one is quoted and shortened.
    package var state: String { phase?.rawValue ?? quotedState }

    /// The same, always quoted.
    package var quotedState: String {
        let beginning = toldState.cut(toScalars: Self.widest)
        return beginning.quoted + (beginning.utf8.count < toldState.utf8.count ? "…" : "")
    }

    /// No known state has a longer name.
    private static let widest = 32

    /// The enclave's report of its key; nil if it has none. A waiting enclave knows only which key it waits for.
    package var key: EnclaveKeyReport? {
        guard let fingerprint, let keyCheck else { return nil }
        return EnclaveKeyReport(state: state, fingerprint: Hex.encode(fingerprint), keyCheck: Hex.encode(keyCheck))
    }

    /// Asks the gateway.
    ///
    /// - Throws: ``CommandFailure`` also if a fingerprint or a key check is malformed.
    package static func ask(_ client: GatewayClient) async throws(CommandFailure) -> EnclaveStanding {
        try await client.call(EnclaveInformation.call)
            .read(EnclaveInformation.call, from: client.address, EnclaveStanding.init)
    }
}

/// What an enclave reports of the key that it holds.
package struct EnclaveKeyReport: Equatable, Sendable {
    package let state: String
    /// SHA-256 of the public quorum key in lower-case hexadecimal.
    package let fingerprint: String
    /// 8 bytes in hexadecimal, equal only for the same key and the same namespace name.
    package let keyCheck: String

    /// Asks the gateway.
    ///
    /// - Throws: ``CommandFailure`` also if the enclave holds no key.
    package static func ask(_ client: GatewayClient) async throws(CommandFailure) -> EnclaveKeyReport {
        let standing = try await EnclaveStanding.ask(client)
        guard let report = standing.key else {
            throw .failed(
                """
                The enclave is in state \(standing.quotedState) and holds no quorum key. To see the next step, run: \
                renclave status
                """)
        }
        return report
    }
}

// MARK: - Saving

extension EnclaveKeyReport {
    /// The part that identifies the key, to be saved.
    package var saved: JSONValue {
        .fields(["quorum_key_fingerprint": .string(fingerprint), "key_check": .string(keyCheck)])
    }

    /// Whether this report is about the saved key.
    package func isAbout(_ saved: JSONValue) -> Bool {
        saved.member("quorum_key_fingerprint") == .string(fingerprint) && saved.member("key_check") == .string(keyCheck)
    }
}
