// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Contract
import GatewayAPI
package import GatewayAccess
package import Intent
package import Members
package import Quorum
import Rules
package import Session
import TextFormats

/// The status of a gateway and its enclave.
package struct GatewayStatus: Sendable {
    package let address: GatewayAddress
    package let readiness: ReadinessReport
    package let health: HealthReport
    /// nil if the gateway cannot reach its enclave.
    package let enclave: EnclaveReport?
    /// Set if the enclave has the user's quorum key with other members.
    package let memberDifference: CommandFailure?
    /// Set if the user's key does not belong on this machine or level.
    package private(set) var placeDifference: CommandFailure?
    /// The listed server that has signed for this gateway.
    package private(set) var machine: ProvenMachine?
    /// The runs of its fleet; empty without budgets or a freeze. They are verified if the user names their manifest.
    package let runs: [ProvenRun]
    /// The server that has the grant, if no run shows it.
    var grantKeeper: GrantOnServer?
    /// The runs with the same key that only the command's other gateways know.
    var otherRuns: [ProvenRun] = []
    /// The listed servers that haven't responded.
    private(set) var silentMachines: [Machine] = []
    /// The active rules, unverified; nil unless a budget is spent.
    private(set) var rules: SigningRules?
    /// The unchanged answers to `/health` and `/enclave/info`, each on one line.
    private let healthJSON: String
    private let enclaveJSON: String?

    /// What `/readyz` says, which the exit code and the JSON repeat.
    package var isReady: Bool { readiness.isReady }

    /// What people are told; nil if a permitted payment would be signed now.
    package var obstacle: PaymentObstacle? { PaymentObstacle(in: self) }

    /// What the budgets have left, and where their grant is.
    package var budgetRows: [Statement] { runs.budgetRows(keeper: grantKeeper) }

    /// Why the enclave does not fit the user's quorum file.
    package var difference: CommandFailure? { placeDifference ?? memberDifference }

    /// Requests the readiness, the health and the enclave's information.
    ///
    /// - Throws: ``CommandFailure``; a gateway that is not ready or has no enclave is not a failure.
    package static func ask(_ client: GatewayClient, under own: CheckedManifest? = nil) async throws -> Self {
        let readiness = try await answer(to: Service.Readiness.call, client)
        let health = try await answer(to: Service.Health.call, client)
        guard let healthReport = HealthReport(health), let healthJSON = health.json else {
            throw health.notUnderstood(from: client.address)
        }
        // An enclave that hangs would delay this answer for seconds, and the health says so at once.
        let isReached = healthReport.enclave == "connected"
        let enclave = isReached ? try await answer(to: EnclaveInformation.call, client) : nil
        let enclaveReport =
            enclave?.status == 200
            ? try enclave?.read(EnclaveInformation.call, from: client.address, EnclaveReport.init) : nil
        var status = Self(
            address: client.address,
            readiness: ReadinessReport(readiness),
            health: healthReport,
            enclave: enclaveReport,
            memberDifference: try await difference(of: enclaveReport, from: own, client),
            runs: enclaveReport?.hasRunToTell == true ? (try? await client.runs(of: own?.quorumKey)) ?? [] : [],
            healthJSON: healthJSON,
            enclaveJSON: enclaveReport == nil ? nil : enclave?.json
        )
        if status.runs.holder?.status.spentBudgets.isEmpty == false, let held = try? await client.call(RulesCalls.held)
        {
            status.rules = try? SigningRules.held(in: held.body, under: nil)
        }
        return status
    }

    /// Compares the enclave's machine and level with the user's manifests, unless it holds another key.
    mutating func comparePlace(
        with history: [CheckedManifest], _ client: GatewayClient, in session: any ToolSession
    ) async {
        guard let own = history.last, let enclave else { return }
        if let key = enclave.key, key.fingerprint != Hex.encode(own.quorumKey.fingerprint) { return }
        placeDifference = enclave.place.difference(from: own, former: history.formerMachines)
        guard placeDifference == nil, own.level.isServer else { return }
        // A token may lack the role for this call. The machine then stays unverified.
        guard let roll = try? await client.machines(of: own, in: session) else { return }
        machine = roll.proven.first { $0.machine.root == enclave.place.root }
        silentMachines = own.machines.except(roll.proven.map(\.machine))
        if machine == nil { placeDifference = .unlistedMachine(beside: own.machines) }
    }

    private static func difference(
        of enclave: EnclaveReport?, from own: CheckedManifest?, _ client: GatewayClient
    ) async throws -> CommandFailure? {
        guard let own, let enclave, let hash = enclave.manifestHash else { return nil }
        // Only an enclave that holds the key can name later members than those of its manifest.
        let haveChanged = enclave.memberChanges > 0 && enclave.key != nil
        let members = try await EnclaveMembers.ask(client, manifestHash: hash, haveChanged: haveChanged, knowing: own)
        return members.booted.quorumKey == own.quorumKey ? members.difference(from: own) : nil
    }

    /// Accepts 200 and 503.
    private static func answer(to call: Call, _ client: GatewayClient) async throws -> GatewayAnswer {
        let answer = try await client.call(call, option: true)
        guard answer.status == 200 || answer.status == 503 else { throw answer.refusal(from: client.address) }
        return answer
    }

    /// One JSON object; the two answers in it are unchanged.
    package var json: String {
        Self.json(of: address, ready: isReady, obstacle: obstacle, health: healthJSON, enclave: enclaveJSON)
    }

    /// The same object for a gateway that gave no answer.
    static func unknownJSON(of address: GatewayAddress) -> String {
        json(of: address, ready: false, obstacle: .gateway, health: nil, enclave: nil)
    }

    private static func json(
        of address: GatewayAddress, ready: Bool, obstacle: PaymentObstacle?, health: String?, enclave: String?
    ) -> String {
        let cause = obstacle.map { #""\#($0.name)""# } ?? "null"
        // An address contains no characters that JSON escapes.
        return #"{"url":"\#(address.text)","ready":\#(ready),"health":\#(health ?? "null"),"#
            + #""enclave":\#(enclave ?? "null"),"obstacle":\#(cause)}"#
    }
}

/// The answer to `GET /health`.
package struct HealthReport: Sendable {
    /// `connected` or `unreachable`.
    package let enclave: String
    /// The gateway's version.
    package let version: String
    package let uptimeSeconds: Int64?
    package let isUnprotected: Bool
    /// Whether the gateway can't record a signature. `/readyz` says so only with `READY_STATE=ReadyToSign`.
    let isAuditUnavailable: Bool

    /// - Returns: nil if the answer has a different format.
    init?(_ answer: GatewayAnswer) {
        let keys = Service.Health.keys
        do throws(RequestError) {
            let body = try JSONBody(answer: answer.body, Service.Health.call)
            enclave = try body[keys.enclave]
            version = try body[keys.version]
            uptimeSeconds = try body[keys.uptime.optional]
            isUnprotected = try body[keys.isUnprotected] ?? false
            isAuditUnavailable = try body[keys.isAuditUnavailable] ?? false
        } catch {
            return nil
        }
    }
}

/// The answer to `GET /readyz?verbose`: the status decides, the body says why.
package struct ReadinessReport: Sendable, Equatable {
    package let isReady: Bool
    /// The reasons why the gateway is not ready, one line each.
    package let shortcomings: [String]

    init(_ answer: GatewayAnswer) {
        isReady = answer.status == 200
        shortcomings =
            isReady ? [] : Self.failedChecks(answer) ?? Self.refusal(answer) ?? ["the gateway gave no reason"]
    }

    private static func failedChecks(_ answer: GatewayAnswer) -> [String]? {
        let keys = Service.Readiness.Check.keys
        do throws(RequestError) {
            let body = try JSONBody(answer: answer.body, Service.Readiness.call)
            var failed: [String] = []
            for check in try body[Service.Readiness.keys.checks] ?? [] where try !check[keys.isPassed] {
                let finding = try check[keys.finding.optional]
                failed.append(try check[keys.name] + (finding.map { ": \($0)" } ?? ""))
            }
            return failed.isEmpty ? nil : failed
        } catch {
            return nil
        }
    }

    private static func refusal(_ answer: GatewayAnswer) -> [String]? {
        GatewayRefusal(answer).map { [$0.error] + ($0.hint.map { ["hint: \($0)"] } ?? []) }
    }
}
