// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import Prometheus
import Contract
import HTTPTypes
import NIOCore
import Protocol
import TextFormats

/// The calls that monitor the service, and describe the gateway and the enclave.
struct ServiceRoutes: RouteGroup {
    /// The time limit of the enclave for `/health`, `/readyz` and `/info`, whatever the settings.
    static let watchTimeout = TimeAmount.milliseconds(500)

    let timeout: TimeAmount
    let readiness: Readiness
    let registry: PrometheusRegistry
    let enclaveMetrics: EnclaveMetrics
    let startedAt: ContinuousClock.Instant
    var isUnprotected = false
    var installation: Installation?
    var budgets: BudgetMetrics?
    var machine: MachineMetrics?
    var headroom: HeadroomProbe?
    /// Nil without peers.
    let joining: JoinStatus?
    let drain: Drain
    /// The report of the last network test.
    let lastNetworkTest: @Sendable () -> NetworkTestReport?

    var routes: [Route] {
        [
            Route(Service.Health.call) { _ in watch { health($0) } },
            Route(Service.Liveness.call) { _ in .answer(livez()) },
            Route(Service.Readiness.call) { received in
                watch { readyz($0, isVerbose: Self.isVerbose(received.query)) }
            },
            Route(Service.Information.call) { received in
                watch { info($0, isVerbose: Self.isVerbose(received.query)) }
            },
            Route(EnclaveInformation.call) { _ in
                .ask(.info, NoFields(), within: timeout) { info in
                    .json(capacity: 2048) { Self.write(info, to: &$0) }
                }
            },
            Route(Service.metrics) { _ in watch { metrics($0) } },
            Route(Service.openAPI) { _ in .answer(Answer(body: ByteBuffer(bytes: OpenAPI.json))) },
        ]
    }

    /// Asks the enclave for its information, and answers even if the enclave does not.
    private func watch(_ answer: @escaping @Sendable (EnclaveInfo?) -> Answer) -> Step {
        .call(.info(timeout: Self.watchTimeout) { outcome in answer(EnclaveInfo(outcome)) })
    }

    private var uptime: Int64 { startedAt.nanoseconds(until: .now) / 1_000_000_000 }

    // MARK: Watching

    private func health(_ info: EnclaveInfo?) -> Answer {
        let isHealthy = info?.isHealthy ?? false
        return .json(status: isHealthy ? .ok : .serviceUnavailable) { object in
            let keys = Service.Health.keys
            object.write(keys.status, isHealthy ? "healthy" : "unhealthy")
            object.write(keys.enclave, info == nil ? "unreachable" : "connected")
            object.write(keys.version, Version.product)
            object.write(keys.uptime, uptime)
            object.write(keys.isUnprotected, isUnprotected ? true : nil)
            object.write(keys.isAuditUnavailable, isAuditUnavailable(for: info) ? true : nil)
        }
    }

    /// Only a development enclave signs without an audit log.
    private func isAuditUnavailable(for info: EnclaveInfo?) -> Bool {
        guard let installation else { return false }
        guard let audit = installation.audit else { return info?.mode == .production }
        return !audit.isWritable
    }

    private func livez() -> Answer {
        .json { object in
            let keys = Service.Liveness.keys
            object.write(keys.status, "alive")
            object.write(keys.version, Version.product)
            object.write(keys.uptime, uptime)
        }
    }

    private func metrics(_ info: EnclaveInfo?) -> Answer {
        headroom?.record(in: registry)
        machine?.note(info?.machineStatus)
        enclaveMetrics.key(info.map(KeyStanding.init))
        enclaveMetrics.rules(version: info?.rules?.version, validUntil: info?.rules?.validUntil)
        return Answer(
            contentType: "text/plain; version=0.0.4; charset=utf-8",
            body: ByteBuffer(string: budgets?.exposition(with: info?.run) ?? registry.exposition()))
    }

    private static func isVerbose(_ query: Substring) -> Bool {
        query.split(separator: "&").contains { $0 == "verbose" || $0.hasPrefix("verbose=") }
    }

    private func readyz(_ info: EnclaveInfo?, isVerbose: Bool) -> Answer {
        let checks = readiness.checks(info, isStopping: drain.hasBegun)
        let failed = checks.first { !$0.isPassed }
        return .json(status: failed == nil ? .ok : .serviceUnavailable) { object in
            let keys = Service.Readiness.keys
            object.write(keys.isReady, failed == nil)
            object.write(keys.reason, failed.map { "\($0.name): \($0.finding)" })
            guard isVerbose else { return }
            object.write(keys.checks, checks) { object, check in
                let keys = Service.Readiness.Check.keys
                object.write(keys.name, check.name)
                object.write(keys.isPassed, check.isPassed)
                object.write(keys.finding, check.finding)
            }
            guard let report = joining?.report else { return }
            object.write(keys.join) { object in
                object.write(Service.Readiness.Join.keys.state, report.state.rawValue)
                object.write(Service.Readiness.Join.keys.reason, report.reason)
            }
        }
    }

    // MARK: Information

    private func info(_ info: EnclaveInfo?, isVerbose: Bool) -> Answer {
        .json { object in
            let keys = Service.Information.keys
            object.write(keys.version, Version.product)
            object.write(keys.service, "QEMU Host API Gateway")
            object.write(keys.enclave, info.map { Hex.encode($0.enclaveIdentifier) } ?? "unavailable")
            object.write(
                keys.capabilities, (info?.capabilities ?? Version.capabilities) + Service.Information.ownCapabilities)
            object.write(keys.network, NetworkTestReport.Reach(lastNetworkTest()).rawValue)
            object.write(keys.isHealthy, info?.isHealthy ?? false)
            if isVerbose, let installation { object.write(keys.installation) { installation.write(to: &$0) } }
        }
    }

    private static func write(_ info: EnclaveInfo, to object: inout JSONObject) {
        let keys = EnclaveInformation.keys
        object.write(keys.isHealthy, info.isHealthy)
        object.write(keys.version, info.version)
        object.write(keys.identifier, info.enclaveIdentifier)
        object.write(keys.capabilities, info.capabilities)
        object.write(keys.state, info.phase)
        object.write(keys.history, info.history) { object, entry in
            object.write(EnclaveInformation.Entry.keys.state, entry.phase)
            object.write(EnclaveInformation.Entry.keys.time, Moment(milliseconds: entry.enteredAt))
        }
        object.write(keys.mode, info.mode)
        object.write(keys.attestation, info.attestation)
        object.write(keys.root, info.attestationRoot)
        object.write(keys.application, info.applicationHash)
        if let quorum = info.quorum {
            object.write(keys.namespace) { object in
                object.write(EnclaveInformation.Namespace.keys.name, quorum.namespace.name)
                object.write(EnclaveInformation.Namespace.keys.nonce, quorum.namespace.nonce)
            }
            object.write(keys.manifestHash, quorum.manifestHash)
            object.write(keys.quorumKey, quorum.publicKey)
            object.write(keys.fingerprint, quorum.fingerprint)
            object.write(keys.keyCheck, quorum.keyCheck)
            object.write(keys.threshold, quorum.threshold)
            object.write(keys.received, quorum.sharesReceived)
        }
        object.write(keys.sandbox) { object in
            object.write(EnclaveInformation.Sandbox.keys.seccomp, info.sandbox.seccomp)
            object.write(EnclaveInformation.Sandbox.keys.landlock, info.sandbox.landlockABI)
        }
        object.write(keys.memberChanges, info.memberChanges)
        if let machine = info.machineStatus {
            object.write(keys.machine) { machine.write(to: &$0) }
        }
        guard let rules = info.rules else { return }
        object.write(keys.rules) { object in
            let keys = RulesCalls.Status.keys
            object.write(keys.signs, rules.signs.rawValue)
            object.write(keys.version, rules.version.map(Int64.init(clamping:)))
            object.write(keys.validUntil, rules.validUntil)
            object.write(keys.lowestVersion, rules.lowestVersion.map(Int64.init(clamping:)))
            object.write(keys.problem, rules.problem)
            guard let run = info.run else { return }
            object.write(keys.isFrozen, run.isFrozen ? true : nil)
            object.write(keys.freezes, run.freezes.open.isEmpty ? nil : run.freezes.open) { $1.write(to: &$0) }
            object.write(keys.grant, run.budgets.isEmpty && run.custody == .none ? nil : run.custody.rawValue)
        }
    }
}

extension EnclaveInfo {
    /// The enclave's information; `nil` if it did not answer.
    init?(_ outcome: EnclaveCall.Outcome) {
        guard let info = try? outcome.get().result(of: .info) else { return nil }
        self = info
    }

    fileprivate var isHealthy: Bool { phase != .unrecoverableError }
}
