// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import GatewayAccess
import Operations
import QuotedText
import Session
import TextFormats

/// The status of several gateways for a person: one line for each.
struct FleetTable {
    private let fleet: FleetStatus

    /// The number of characters shown of a hash or a fingerprint.
    private static let shortened = 12
    /// The maximum number of Unicode scalars shown of a gateway's value.
    private static let widest = 32

    init(_ fleet: FleetStatus) {
        self.fleet = fleet
    }

    /// The lines, without line ends.
    var lines: [String] {
        let head = [
            "GATEWAY", "READY", "STATE", "KEY", "KEY CHECK", "MANIFEST", "SHARES", "VERSION", "ATTESTATION", "",
        ]
        let rows = [head] + fleet.members.map(cells)
        let widths = head.indices.map { column in rows.map { $0[column].displayWidth }.max() ?? 0 }
        let table = rows.map { row in
            let line = zip(row, widths).map { $0.padded(to: $1) }.joined(separator: "  ")
            return String(line.reversed().drop { $0 == " " }.reversed())
        }
        return table + remarks + budgets
    }

    private func cells(_ member: FleetStatus.Member) -> [String] {
        guard let status = member.status else {
            return [member.address.text, "no", "no response"] + Array(repeating: "-", count: 6) + [""]
        }
        let address = status.address.text
        guard let enclave = status.enclave else {
            return [address, "no", Self.cut(status.health.enclave)]
                + Array(repeating: "-", count: 4) + [Self.cut(status.health.version), "-", ""]
        }
        return [address, status.obstacle == nil ? "yes" : "no"] + Self.cells(of: enclave) + [mark(of: member)]
    }

    /// The enclave's state, key, key check, manifest, shares, version and attestation.
    static func cells(of enclave: EnclaveReport) -> [String] {
        [
            cut(enclave.state), enclave.key.map { cut($0.fingerprint, to: shortened) } ?? "-",
            enclave.key.map { cut($0.keyCheck, to: 2 * shortened) } ?? "-", manifest(of: enclave),
            shares(of: enclave), cut(enclave.version), cut("\(enclave.attestation), \(enclave.mode)"),
        ]
    }

    /// The manifest's hash, followed by its nonce.
    private static func manifest(of enclave: EnclaveReport) -> String {
        guard let hash = enclave.manifestHash else { return "-" }
        let nonce = enclave.nonce.map { " nonce \($0)" } ?? ""
        return cut(Hex.encode(Array(hash.prefix(shortened))), to: shortened) + nonce
    }

    /// How many of the needed shares a waiting enclave has.
    private static func shares(of enclave: EnclaveReport) -> String {
        guard enclave.key == nil, let received = enclave.sharesReceived, let threshold = enclave.threshold else {
            return "-"
        }
        return "\(received) of \(threshold)"
    }

    private func mark(of member: FleetStatus.Member) -> String {
        guard member.status?.placeDifference == nil else { return "NOT APPROVED" }
        guard member.status?.memberDifference == nil else { return "OTHER MEMBERS" }
        return switch member.hasSameKey {
        case true: ""
        case false: "OTHER KEY"
        case nil: fleet.expectation == .any ? "" : "NO KEY"
        }
    }

    private static func cut(_ text: String, to length: Int = widest) -> String {
        TerminalText.printable(text).cut(toScalars: length)
    }

    /// Gateways of one fleet all tell the same, so this shows the first that knows the holder.
    private var budgets: [String] {
        let all = fleet.members.compactMap(\.status)
        let rows = (all.first { $0.runs.holder != nil } ?? all.first { !$0.runs.isEmpty })?.budgetRows ?? []
        let holders = all.filter { $0.enclave?.holdsGrant == true }.map { ("Holder", $0.address.text) }
        let frozen = all.compactMap { status in
            status.enclave?.freeze.map { ("Frozen", "\(status.address.text): \($0)") }
        }
        return LabelledLines(rows + holders + frozen).lines
    }

    /// The lines below the table: why a gateway gave no answer, or is not ready.
    private var remarks: [String] {
        fleet.members.flatMap { member -> [String] in
            if let failure = member.failure ?? member.status?.difference {
                return ["\(member.address.text): \(failure.sentence)"]
            }
            let problem = [member.status?.enclave?.machine?.problem].compactMap(\.self)
            let causes = member.status?.readiness.shortcomings ?? []
            var obstacle = causes.isEmpty ? member.status?.obstacle : nil
            // Its row shows that.
            if case .locked = obstacle { obstacle = nil }
            let advice = [obstacle?.sentence, obstacle?.firstStep].compactMap(\.self)
            return (causes + advice + problem).map { "\(member.address.text): \($0)" }
        }
    }
}
