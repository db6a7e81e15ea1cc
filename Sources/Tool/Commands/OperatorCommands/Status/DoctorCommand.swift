// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Operations
import Session
import TextFormats

/// `renclave doctor`
struct DoctorCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Check whether an installation is ready for real money.",
        discussion: """
            Prints one line for each check, with a fix if it needs one. Run it as root on the server to also check the \
            TPM and swap. With a quorum file, it verifies the level and checks the drills. The command contacts one \
            gateway and changes nothing.

            The exit status is 1 if a check fails. Warnings and skipped checks don't affect it.
            """,
        examples: ["sudo renclave doctor --quorum treasury.quorum"]
    )

    @OptionGroup var own: QuorumOptions
    @OptionGroup var accepted: AttestationOptions

    @Flag(help: "Check this machine's swap and clock, because the enclave runs in a container here.")
    var local = false

    @Flag(help: "Print one JSON object: url, fit, and checks, each with name, result, finding, cure, reported.")
    var json = false

    @OptionGroup var gateway: GatewayOptions

    private typealias Findings = [(point: String, finding: Finding)]

    func run(in session: CommandSession) async throws -> CommandStatus {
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
        let findings = try await GatewayClient.withClients(of: [address], in: session) { clients in
            try await Examination(of: clients[0], under: quorum, in: session)
                .findings(accepting: accepted, isLocal: local)
        }
        if json {
            try session.output.json(Self.json(of: findings, at: address).line)
        } else {
            try session.output.lines(Self.page(of: findings))
        }
        return Self.points(.failure, in: findings) == nil ? .done : .failed
    }

    /// The names of the points with a verdict; nil if none has it.
    private static func points(_ verdict: Finding.Verdict, in findings: Findings) -> String? {
        let names = findings.filter { $0.finding.verdict == verdict }.map(\.point)
        return names.isEmpty ? nil : names.joined(separator: ", ")
    }

    private static func page(of findings: Findings) -> [String] {
        var rows = LabelledLines()
        for (point, finding) in findings {
            rows.add(point.padded(to: 9) + finding.verdict.label + (finding.isReported ? "*" : ""), finding.text)
            if let cure = finding.cure { rows.addBelow("Fix: \(cure)") }
        }
        let unchecked = points(.unchecked, in: findings)
        let withoutFailure = unchecked == nil ? "All checks passed. Ready for real money." : "No check failed."
        let summary = [
            findings.contains(where: \.finding.isReported) ? "* Reported by the gateway, and not verified." : nil,
            unchecked.map { "Not checked: \($0)." }, points(.warning, in: findings).map { "Warnings: \($0)." },
            points(.failure, in: findings).map { "NOT READY for real money: \($0)." } ?? withoutFailure,
        ]
        return rows.lines + [""] + summary.compactMap(\.self)
    }

    private static func json(of findings: Findings, at address: GatewayAddress) -> JSONValue {
        let checks = findings.map { point, finding in
            JSONValue.fields([
                "name": .string(point), "result": .string(finding.verdict.rawValue), "finding": .string(finding.text),
                "cure": finding.cure.map { .string($0) } ?? .null, "reported": .bool(finding.isReported),
            ])
        }
        let withoutFailure: JSONValue = points(.unchecked, in: findings) == nil ? .bool(true) : .null
        let fit = points(.failure, in: findings) == nil ? withoutFailure : .bool(false)
        return .fields(["url": .string(address.text), "fit": fit, "checks": .array(checks)])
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
