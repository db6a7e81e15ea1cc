// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
import CommandKit
import Contract
import GatewayAccess
import Intent
import Members
import NodeAccess
import Operations
import PaymentCommands
import Session
import Signer
import TextFormats

/// `renclave doctor`
struct DoctorCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Check whether an installation is ready for real money.",
        discussion: """
            Prints one line for each check, with a fix if it needs one. Run it as root on the server to also check the \
            TPM and swap. With a quorum file, it verifies the level and checks the drills. The command contacts one \
            gateway, and the signer in RENCLAVE_SIGNER if that is set. With EVM nodes in RENCLAVE_NODE, it says how \
            many token payments a day each fee budget covers at today's prices. It changes nothing.

            With --nodes or --node, it checks nodes instead: their network, freshness, finality and history, and the \
            methods that the signer reads. That requires no gateway, and sends no transaction.

            The exit status is 1 if a check fails, or if the level, the rules or their limits can't be checked.
            """,
        examples: ["sudo renclave doctor --quorum treasury.quorum", "renclave doctor --nodes"]
    )

    @OptionGroup var own: QuorumOptions
    @OptionGroup var accepted: AttestationOptions

    @Flag(help: "Check this machine's swap and clock, because the enclave runs in a container here.")
    var local = false

    @Flag(help: "Check the nodes in RENCLAVE_NODE instead of a gateway.")
    var nodes = false

    @Flag(help: "Exit with status 0 even if the level, the rules or their limits can't be checked.")
    var allowUnverified = false

    @Flag(
        help: ArgumentHelp(
            "Print one JSON object: url, fit, and checks, each with name, result, finding, cure, reported. "
                + "For nodes: fit, and nodes, each with those fields and chain."))
    var json = false

    @OptionGroup var gateway: GatewayOptions
    @OptionGroup var node: NodeOptions

    private typealias Findings = [(point: String, finding: Finding)]

    /// Without these, nothing shows that the key is protected and its payments are limited. Other checks depend on
    /// where the command runs, so a sound installation can leave them unchecked.
    private static let essentialPoints: Set<String> = ["level", "rules", "limits"]

    private var checksNodes: Bool { nodes || node.namesNode }

    func validate() throws {
        guard checksNodes || !node.describesNode else {
            throw ValidationError("--node-header-file, --node-rate and --chain-id require --node or --nodes.")
        }
        guard !checksNodes || !local && own.quorum == nil && gateway.url == nil else {
            throw ValidationError("This checks only nodes. Use --url, --quorum and --local in a separate run.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        if checksNodes { return try await examineNodes(in: session) }
        let address = try gateway.address(in: session)
        // Without the session, the file leaves no record.
        var quorum = try own.bytes(in: session).map { try QuorumFile($0) }
        if let stored = quorum, let uploads = try? await Uploads(at: address, in: session) {
            let following = Following(stored, uploads.quorumOffer, by: .gateway)
            following.warnings.forEach(session.output.remark)
            for rejection in Set(following.rejections.map(\.sentence)).sorted() {
                session.output.remark("Warning: An upload at the gateway was ignored. \(rejection)")
            }
            quorum = following.file
        }
        let namedCopy = await session.timeOfNamedSignersCopy()
        let findings = try await GatewayClient.withClients(of: [address], in: session) { clients -> Findings in
            let examination = try await Examination(of: clients[0], under: quorum, in: session)
            var all = await examination.findings(accepting: accepted, isLocal: local, namedCopy: namedCopy)
            let fees = await examination.fees { token, chainID in
                try await highestFee(ofPaying: token, on: chainID, in: session)
            }
            if let fees { all.append((point: "fees", finding: fees)) }
            return all
        }
        if json {
            try session.output.json(Self.json(of: findings, at: address.text).line)
        } else {
            try session.output.lines(Self.page(of: findings))
        }
        guard Self.points(.failure, in: findings) == nil else { return .failed }
        let essential = findings.filter { Self.essentialPoints.contains($0.point) }
        guard !allowUnverified, let unverified = Self.points(.unchecked, in: essential) else { return .done }
        session.output.remark(
            "NOT VERIFIED for real money: \(unverified). Follow the fix for each, or add --allow-unverified.")
        return .failed
    }

    private func highestFee(
        ofPaying token: Address, on chainID: Amount, in session: CommandSession
    ) async throws -> Amount? {
        for chain in try node.readers(in: session) {
            if let fee = try await chain.highestFee(ofPaying: token, onEVMChain: chainID) { return fee }
        }
        return nil
    }

    private func examineNodes(in session: CommandSession) async throws -> CommandStatus {
        let chains = try node.readers(in: session)
        guard !chains.isEmpty else {
            throw CommandFailure.misuse("There are no nodes to check.", hint: "Set RENCLAVE_NODE to CHAIN=URL.")
        }
        let reports = Array(await chains.concurrentMap { await $0.reports() }.joined())
        let all = reports.flatMap(\.findings)
        if json {
            let nodes = reports.map { report in
                Self.json(of: report.findings, at: report.origin).adding("chain", report.chain.map { .string($0.word) })
            }
            try session.output.json(JSONValue.fields(["fit": Self.fitness(of: all), "nodes": .array(nodes)]).line)
        } else {
            let pages = reports.map { report in
                ["\(report.chain?.description ?? "EVM") node at \(report.origin)"]
                    + Self.page(of: report.findings, readyFor: "payments")
            }
            try session.output.lines(Array(pages.joined(separator: [""])))
        }
        return Self.points(.failure, in: all) == nil ? .done : .failed
    }

    /// The names of the points with a verdict; nil if none has it.
    private static func points(_ verdict: Finding.Verdict, in findings: Findings) -> String? {
        let names = findings.filter { $0.finding.verdict == verdict }.map(\.point)
        return names.isEmpty ? nil : names.joined(separator: ", ")
    }

    private static func page(of findings: Findings, readyFor purpose: String = "real money") -> [String] {
        var rows = LabelledLines()
        let width = max(9, findings.map { $0.point.count + 1 }.max() ?? 0)
        for (point, finding) in findings {
            rows.add(point.padded(to: width) + finding.verdict.label + (finding.isReported ? "*" : ""), finding.text)
            if let cure = finding.cure { rows.addBelow("Fix: \(cure)") }
        }
        let unchecked = points(.unchecked, in: findings)
        let withoutFailure = unchecked == nil ? "All checks passed. Ready for \(purpose)." : "No check failed."
        let summary = [
            findings.contains(where: \.finding.isReported) ? "* Reported by the gateway, and not verified." : nil,
            unchecked.map { "Not checked: \($0)." }, points(.warning, in: findings).map { "Warnings: \($0)." },
            points(.failure, in: findings).map { "NOT READY for \(purpose): \($0)." } ?? withoutFailure,
        ]
        return rows.lines + [""] + summary.compactMap(\.self)
    }

    private static func json(of findings: Findings, at url: String) -> JSONValue {
        let checks = findings.map { point, finding in
            JSONValue.fields([
                "name": .string(point), "result": .string(finding.verdict.rawValue), "finding": .string(finding.text),
                "cure": finding.cure.map { .string($0) } ?? .null, "reported": .bool(finding.isReported),
            ])
        }
        return .fields(["url": .string(url), "fit": fitness(of: findings), "checks": .array(checks)])
    }

    private static func fitness(of findings: Findings) -> JSONValue {
        guard points(.failure, in: findings) == nil else { return .bool(false) }
        return points(.unchecked, in: findings) == nil ? .bool(true) : .null
    }
}

extension Finding.Verdict {
    fileprivate var label: String {
        switch self {
        case .ok, .warning, .unchecked: rawValue
        case .failure: "FAILURE"
        case .notApplicable: "n/a"
        }
    }
}
