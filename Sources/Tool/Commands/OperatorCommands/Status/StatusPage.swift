// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import GatewayAccess
import Members
import Operations
import Protocol
import Quorum
import QuotedText
import Session
import TextFormats

/// The status of one gateway for a person.
struct StatusPage {
    private let status: GatewayStatus
    /// Whether the expected key is held; nil if none is expected.
    private let keyVerdict: String?
    private let history: [CheckedManifest]
    private let hasSeenManifest: Bool

    /// - Parameters:
    ///   - expectation: which key the enclave must hold.
    ///   - hasSameKey: whether it does; nil if it holds none.
    ///   - history: the user's own manifests, the oldest first.
    ///   - hasSeenManifest: whether the user has already seen the warnings for the last of them.
    init(
        _ status: GatewayStatus, expecting expectation: FleetKey.Expectation = .any, hasSameKey: Bool? = nil,
        history: [CheckedManifest] = [], hasSeenManifest: Bool = false
    ) {
        self.hasSeenManifest = hasSeenManifest
        self.history = history
        self.status = status
        guard expectation != .any else {
            keyVerdict = nil
            return
        }
        let held = status.enclave?.key?.fingerprint.quoted
        keyVerdict =
            hasSameKey == true
            ? "held" : held.map { "NOT HELD: the enclave holds \($0)" } ?? "NOT HELD: the enclave holds no key"
    }

    /// The lines, without line ends.
    var lines: [String] { lines(with: nil) }

    private var head: LabelledLines {
        var rows = LabelledLines()
        rows.add("Gateway", status.address.text)
        if status.health.isUnprotected {
            rows.addBelow("UNPROTECTED: anyone on the network can call this gateway; set API_TOKENS_FILE")
        }
        return rows
    }

    private func addReadiness(with steps: NextSteps?, to rows: inout LabelledLines) {
        let obstacle = steps?.awaitsRenewal == true ? .expiredRules : status.obstacle
        let outages = steps?.nodeOutages ?? []
        rows.add("Ready", obstacle == nil && outages.isEmpty ? "yes" : "no")
        for outage in outages { rows.addBelow(TerminalText.printable(outage)) }
        guard let obstacle else { return }
        // The gateway's own checks follow.
        if case .gateway = obstacle { return }
        for line in [obstacle.sentence, obstacle.firstStep].compactMap(\.self) { rows.addBelow(line) }
    }

    /// The everyday page: whether it can pay, and who must act.
    func summary(with steps: NextSteps) -> [String] {
        var rows = head
        let enclave = status.enclave
        addReadiness(with: steps, to: &rows)
        if case .gateway = status.obstacle { rows.add("", all: status.readiness.shortcomings.map { "- \($0)" }) }
        if enclave?.place.level == .trial { rows.addBelow("TRIAL: do not use it for real money") }
        if let freeze = enclave?.freeze { rows.add("Frozen", freeze) }
        if let problem = enclave?.machine?.problem { rows.add("Stored state", problem) }
        if let end = enclave?.rulesValidUntil {
            let state = enclave?.hasExpiredRules == true ? "EXPIRED" : "valid until"
            rows.add("Rules", "\(state) \(Moment(milliseconds: end).text)")
        }
        for row in status.runs.limitRows { rows.add(row.label, row.text) }
        rows.addGap()
        for row in steps.rows { rows.add(row.label, row.text) }
        return rows.lines
    }

    /// The page with all details.
    ///
    /// - Parameter steps: nil for a hint that knows only the enclave's state.
    func lines(with steps: NextSteps?) -> [String] {
        var rows = head
        rows.add("Version", status.health.version + uptime)
        addReadiness(with: steps, to: &rows)
        for shortcoming in status.readiness.shortcomings {
            rows.addBelow("- \(shortcoming)")
        }
        if let keyVerdict { rows.add("Expected key", keyVerdict) }
        guard let enclave = status.enclave else {
            rows.add("Enclave", status.health.enclave)
            return rows.lines
        }
        rows.add("Enclave", enclave.state + (enclave.since.map { " since \(Self.moment($0))" } ?? ""))
        if enclave.version != status.health.version { rows.addBelow("version \(enclave.version)") }
        if let key = enclave.key {
            rows.add("Quorum key", key.fingerprint)
            rows.addBelow("key check \(key.keyCheck)")
        } else if let threshold = enclave.threshold, let received = enclave.sharesReceived {
            rows.add("Shares", "\(received) of \(threshold)")
        }
        if steps == nil, let next = next(enclave) { rows.add("Next", next) }
        if let rules = enclave.rules { rows.add("Rules", rules) }
        if let freeze = enclave.freeze { rows.add("Frozen", freeze) }
        for row in status.budgetRows { rows.add(row.label, row.text) }
        addPlace(of: enclave, to: &rows)
        rows.add("Mode", enclave.mode)
        rows.add("Attestation", enclave.attestation + Self.meaning(of: enclave.attestation))
        rows.add("Sandbox", enclave.sandbox)
        for row in steps.map({ [("", "")] + $0.rows }) ?? [] { rows.add(row.0, row.1) }
        return rows.lines
    }

    private func addPlace(of enclave: EnclaveReport, to rows: inout LabelledLines) {
        if enclave.place.isServer {
            let proven = status.machine
            let level = enclave.place.level
            rows.addLevel(level, isAccepted: hasSeenManifest && level == history.last?.level)
            rows.add("Machine", proven.map { "\($0.machine.name.quoted), verified" } ?? "not verified by a quorum file")
            if let problem = (proven?.status ?? enclave.machine)?.problem { rows.add("Stored state", problem) }
        }
        if !hasSeenManifest { rows.addFormerMachines(in: history) }
    }

    /// What brings the enclave to its key and its rules; nil if it has both.
    private func next(_ enclave: EnclaveReport) -> String? {
        switch Phase(rawValue: enclave.state) {
        case .waitingForBootInstruction where history.isEmpty && enclave.machine?.stored == nil:
            "renclave unlock loads your key; renclave ceremony start creates one"
        case .waitingForBootInstruction, .waitingForQuorumShards: "members run renclave unlock"
        case .waitingForForwardedKey: "renclave forward copies the key from another enclave"
        case .unrecoverableError: "restart the enclave, then load the key again"
        case .applicationReady where enclave.freeze != nil:
            "members settle any proposals in renclave inbox, and only then run renclave unfreeze"
        case .applicationReady where enclave.hasExpiredRules: "a member runs renclave rules renew --propose"
        case .applicationReady where enclave.lacksRules && (enclave.lowestRulesVersion ?? 0) > 0:
            "a member runs renclave unlock, or renclave rules renew --propose if the rules have expired"
        case .applicationReady where enclave.lacksRules: "a member runs renclave rules new, then renclave rules propose"
        case .genesisBooted, .quorumKeyProvisioned, .applicationReady, nil: nil
        }
    }

    private var uptime: String {
        status.health.uptimeSeconds.map { ", up \(Self.span(seconds: Int($0)))" } ?? ""
    }

    /// The private key for emulated documents is public, so anyone can forge one.
    private static func meaning(of attestation: String) -> String {
        attestation == "emulated" ? " (can be forged: for development only)" : ""
    }

    /// The two largest units.
    static func span(seconds: Int) -> String {
        let (minutes, hours, days) = (seconds / 60, seconds / 3600, seconds / 86_400)
        if days > 0 { return "\(days) d \(hours % 24) h" }
        if hours > 0 { return "\(hours) h \(minutes % 60) min" }
        if minutes > 0 { return "\(minutes) min \(seconds % 60) s" }
        return "\(seconds) s"
    }

    /// RFC 3339 in UTC to the second, with a space instead of the `T`; anything else unchanged.
    static func moment(_ text: String) -> String {
        let parts = text.split(separator: "T", omittingEmptySubsequences: false)
        guard parts.count == 2, parts[0].utf8.count == 10, parts[1].utf8.count >= 9, parts[1].hasSuffix("Z") else {
            return text
        }
        return "\(parts[0]) \(parts[1].prefix(8)) UTC"
    }
}
