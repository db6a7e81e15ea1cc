// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol

// Reads the answers of peers. They are not trusted: their size is already limited, and they are read as strictly as
// requests, except that unknown fields are ignored because a later version may add some.

/// What a peer says about its enclave.
struct PeerInformation: Equatable, Sendable {
    /// 16 bytes.
    let enclaveIdentifier: [UInt8]
    /// Nil for an unknown state.
    let phase: Phase?
    /// 32 bytes; nil if the peer's enclave holds no manifest.
    let fingerprint: [UInt8]?
    /// How often the members have changed, as far as the peer knows.
    let memberChanges: UInt32
    let rulesVersion: Int64?
    private(set) var hasRulesInForce = false
    /// Whether it has the key, and is frozen.
    private(set) var isFrozen = false
    /// The open freezes of its run; of a locked server, the stored ones.
    private(set) var freezes: [Freeze] = []
    private(set) var custody: RunStatus.Custody?
    /// nil on other levels than the server's.
    private(set) var machine: MachineStatus?

    /// Reads the answer of `GET /enclave/info`.
    ///
    /// - Throws: ``JoinFailure/Cause/badAnswer``.
    init(_ answer: [UInt8]) throws(JoinFailure.Cause) {
        self = try PeerAnswer.read(answer, EnclaveInformation.call) { body throws(RequestError) in
            let keys = EnclaveInformation.keys
            let phase: Phase?
            do throws(RequestError) {
                phase = try body[keys.state]
            } catch  where error.reason == .outOfRange {
                phase = nil
            }
            let rules = try body[keys.rules]
            var information = Self(
                enclaveIdentifier: try body[keys.identifier], phase: phase, fingerprint: try body[keys.fingerprint],
                memberChanges: try body[keys.memberChanges] ?? 0,
                rulesVersion: try rules?[RulesCalls.Status.keys.version])
            information.hasRulesInForce =
                try rules?[RulesCalls.Status.keys.signs] == RulesStatus.Signing.byRules.rawValue
            information.isFrozen = try rules?[RulesCalls.Status.keys.isFrozen] == true
            information.custody = try rules?[RulesCalls.Status.keys.grant].flatMap(RunStatus.Custody.init)
            if let machine = try body[keys.machine] { information.machine = try MachineStatus(machine) }
            let open = try rules?[RulesCalls.Status.keys.freezes]?.map(Freeze.init)
            information.freezes = open ?? information.machine?.stored?.freezes.open ?? []
            return information
        }
    }

    /// The same facts of this instance.
    init(own info: EnclaveInfo) {
        self.init(
            enclaveIdentifier: info.enclaveIdentifier, phase: info.phase, fingerprint: info.quorum?.fingerprint,
            memberChanges: info.memberChanges ?? 0, rulesVersion: info.rules?.version.map { Int64(clamping: $0) })
        hasRulesInForce = info.rules?.signs == .byRules
        isFrozen = info.run?.isFrozen == true
        freezes = info.freezes?.open ?? []
        custody = info.run?.custody
        machine = info.machineStatus
    }

    private init(
        enclaveIdentifier: [UInt8], phase: Phase?, fingerprint: [UInt8]?, memberChanges: UInt32, rulesVersion: Int64?
    ) {
        self.memberChanges = memberChanges
        self.rulesVersion = rulesVersion
        self.enclaveIdentifier = enclaveIdentifier
        self.phase = phase
        self.fingerprint = fingerprint
    }
}

/// Reads the answers of the other calls.
enum PeerAnswer {
    /// The answer of `GET /enclave/manifest`, as the request for another enclave.
    ///
    /// - Throws: ``JoinFailure/Cause/badAnswer``.
    static func manifest(_ answer: [UInt8]) throws(JoinFailure.Cause) -> ShareManifestRequest {
        try read(answer, ManifestKeys.call, ShareManifestRequest.init)
    }

    /// The nonce in the answer of `POST /enclave/export-challenge`, 32 bytes.
    ///
    /// - Throws: ``JoinFailure/Cause/badAnswer``.
    static func challenge(_ answer: [UInt8]) throws(JoinFailure.Cause) -> [UInt8] {
        try read(answer, ExportChallengeCall.call) { body throws(RequestError) in
            try body[ExportChallengeCall.answer.nonce]
        }
    }

    /// The answer of `POST /enclave/export-key`, as the request for the other enclave.
    ///
    /// - Throws: ``JoinFailure/Cause/badAnswer``.
    static func exportedKey(_ answer: [UInt8]) throws(JoinFailure.Cause) -> InjectKeyRequest {
        try read(answer, ExportKey.call, InjectKeyRequest.init)
    }

    /// The reason of a refusal; nil if it is not a plain word, which is safe to log.
    static func reason(_ answer: [UInt8]) -> String? {
        guard let reason = try? JSONBody(refusal: answer)[ErrorAnswer.keys.reason] else { return nil }
        let isWord =
            (1...64).contains(reason.utf8.count)
            && reason.utf8.allSatisfy { byte in
                (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || byte == UInt8(ascii: "_")
            }
        return isWord ? reason : nil
    }

    /// The statuses in an answer that lists runs.
    static func runs(_ answer: [UInt8], _ call: Call) throws(JoinFailure.Cause) -> [SignedText] {
        try read(answer, call) { body throws(RequestError) in try body.texts(BudgetCalls.runs) }
    }

    fileprivate static func read<Value>(
        _ answer: [UInt8], _ call: Call, _ read: (JSONBody) throws(RequestError) -> Value
    ) throws(JoinFailure.Cause) -> Value {
        do throws(RequestError) {
            return try read(JSONBody(answer: answer, call))
        } catch {
            throw .badAnswer
        }
    }
}
