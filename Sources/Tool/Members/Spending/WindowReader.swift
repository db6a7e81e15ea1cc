// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditReader
import Contract
package import GatewayAccess
import Protocol
package import Session
import TextFormats

/// Reads what the budgets' window needs of audit logs, from files and through a gateway.
package struct WindowReader {
    private var check: WindowCheck
    private var missing: [String] = []
    /// The names of the fetched files, by instance.
    private var sources: [String: [String]] = [:]
    private let lastGrant: LastGrant
    /// Whether the gateway finds peers by name, so that its list may lack an instance.
    private var hasNamedPeers = false

    /// - Parameter window: the longest of the budgets, in milliseconds.
    package init(window: Int64, after lastGrant: LastGrant, _ attestation: RunAttestation, in session: any ToolSession)
    {
        self.lastGrant = lastGrant
        check = WindowCheck(window: window, at: session.clock().milliseconds, attestation)
    }

    /// What the logs so far say.
    package var figures: LoggedFigures {
        var figures = check.figures
        figures.missing = missing
        guard figures.flaws.isEmpty else { return figures }
        if hasNamedPeers { figures.doubts += check.signsOfMissingLogs(after: lastGrant) }
        for (instance, names) in sources.sorted(by: { $0.key < $1.key }) {
            figures.noteDoubt(about: instance, withSources: names)
        }
        return figures
    }

    /// Adds a file of this machine.
    package mutating func read(file path: String) async throws {
        let lines = try AuditFileLines(path, follows: false)
        check.begin(path)
        while let next = try await lines.next(isInBatch: false) {
            for line in next { try await check.take(line.bytes) }
        }
        try await check.end()
    }

    /// Adds the logs of a gateway and its peers. What cannot be fetched is noted as missing.
    package mutating func fetch(from address: GatewayAddress, in session: any ToolSession) async {
        do {
            try await GatewayClient.withClients(of: [address], in: session) { try await fetch(with: $0[0]) }
        } catch {
            let cause = (error as? CommandFailure)?.sentence ?? "Its response is invalid."
            missing.append("The logs behind \(address.text) cannot be fetched. \(cause)")
        }
    }

    private mutating func fetch(with client: GatewayClient) async throws {
        // The gateway bisects by time, and the entries of a batch can be out of order by its duration.
        let since = max(0, check.since - Limits.clockSkewMilliseconds)
        var logs = try await GatewayLogs(since: since, at: client)
        hasNamedPeers = logs.hasNamedPeers
        missing += logs.missing
        for part in logs.parts {
            sources[part.instance, default: []].append(part.source)
            check.begin(part.source, start: part.start)
            try await logs.fetch(part) { page in
                for line in page.split(separator: UInt8(ascii: "\n")) { try await check.take(Array(line)) }
            }
            try await check.end()
        }
    }
}
