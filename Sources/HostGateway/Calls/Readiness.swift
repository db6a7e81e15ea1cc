// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol

/// Whether an enclave has its quorum key.
enum KeyStanding: Equatable, Sendable {
    case none
    /// The enclave waits for this many more shares.
    case waiting(shares: UInt32)
    case waitingForEnclave
    case loaded

    init(_ info: EnclaveInfo) {
        self =
            switch info.phase {
            case .applicationReady, .quorumKeyProvisioned: .loaded
            case .waitingForForwardedKey: .waitingForEnclave
            case .waitingForQuorumShards:
                .waiting(shares: info.quorum.map { $0.threshold - min($0.sharesReceived, $0.threshold) } ?? 0)
            case .waitingForBootInstruction, .genesisBooted, .unrecoverableError: .none
            }
    }

    var words: String {
        switch self {
        case .none: "no key"
        case .waiting(let count): "waiting for \(count) more \(count == 1 ? "share" : "shares")"
        case .waitingForEnclave: "waiting for the key from another enclave"
        case .loaded: "key loaded"
        }
    }
}

/// The conditions for `/readyz` to answer 200.
struct Readiness: Sendable {
    /// One condition and its result.
    struct Check: Equatable, Sendable {
        let name: String
        let isPassed: Bool
        let finding: String
    }

    /// `READY_STATE`.
    let states: Set<Phase>
    /// `EXPECTED_QUORUM_KEY`: the SHA-256 of the quorum public key.
    let expectedKey: [UInt8]?
    /// Set for `READY_STATE=ReadyToSign`: tells why the audit log takes no entries, or nil if it does.
    var auditProblem: (@Sendable () -> String?)?
    /// What an enclave in a virtual machine wrote last.
    var lastWords: @Sendable () -> String? = { nil }

    /// - Parameter info: `nil` if the enclave did not answer.
    func checks(_ info: EnclaveInfo?, isStopping: Bool = false) -> [Check] {
        let end = Check(name: "gateway", isPassed: false, finding: "the gateway is shutting down")
        var checks = isStopping ? [end] : []
        checks += [
            Check(
                name: "enclave",
                isPassed: info != nil,
                finding: info == nil ? silence : "the enclave is responding"
            )
        ]
        if let info {
            let wanted = states.map(\.rawValue).sorted().joined(separator: ", ")
            checks.append(
                Check(
                    name: "state",
                    isPassed: states.contains(info.phase),
                    finding: "the state is \(info.phase.rawValue) (\(KeyStanding(info).words)), expected: \(wanted)"
                )
            )
        }
        if let expectedKey { checks.append(Self.key(info, expectedKey)) }
        // An instance that counts as ready while it is locked must stay within the members' reach.
        if let machine = info?.machineStatus, !states.contains(.waitingForBootInstruction) {
            let obstacle = machine.obstacle?.message
            checks.append(
                Check(name: "machine", isPassed: obstacle == nil, finding: obstacle ?? "the server's state is saved"))
        }
        if let auditProblem {
            let problem = auditProblem()
            checks.append(Self.rules(info?.rules, isFrozen: info?.run?.isFrozen == true))
            checks.append(
                Check(
                    name: "audit", isPassed: problem == nil, finding: problem ?? "audit log entries are being written"))
        }
        return checks
    }

    private var silence: String {
        "the enclave is not responding" + (lastWords().map { "; its last message was: \($0)" } ?? "")
    }

    private static func rules(_ status: RulesStatus?, isFrozen: Bool) -> Check {
        guard !isFrozen else { return Check(name: "rules", isPassed: false, finding: "signing is frozen") }
        guard let status else {
            return Check(name: "rules", isPassed: false, finding: "the enclave has no rules because it is still locked")
        }
        guard let version = status.version else {
            let finding = status.problem ?? "the enclave has no rules; for the next step, run renclave status"
            return Check(name: "rules", isPassed: false, finding: finding)
        }
        let isInForce = status.signs == .byRules
        return Check(
            name: "rules", isPassed: isInForce, finding: "version \(version) \(isInForce ? "is active" : "has expired")"
        )
    }

    /// A manifest names a key before the enclave holds it. Only the key check shows that the enclave does.
    private static func key(_ info: EnclaveInfo?, _ expectedKey: [UInt8]) -> Check {
        guard let info else {
            return Check(name: "quorum_key", isPassed: false, finding: "unknown, because the enclave is not responding")
        }
        guard let quorum = info.quorum, quorum.keyCheck != nil else {
            return Check(name: "quorum_key", isPassed: false, finding: "the enclave holds no quorum key")
        }
        let isExpected = quorum.fingerprint == expectedKey
        let finding =
            isExpected ? "the enclave holds the expected quorum key" : "the enclave holds a different quorum key"
        return Check(name: "quorum_key", isPassed: isExpected, finding: finding)
    }
}
