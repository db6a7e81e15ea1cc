// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditReader
import Contract
import GatewayAPI
package import GatewayAccess
import Protocol
package import Session
import TextFormats

/// Reads what the budgets' window needs of audit logs, from files and through a gateway.
package struct WindowReader {
    /// 16 GiB in pages of 256 KiB. It ends a gateway that never stops sending.
    private static let mostPages = 65_536

    private var check: WindowCheck
    private var missing: [String] = []
    /// The names of the fetched files, by instance.
    private var sources: [String: [String]] = [:]
    private var pageCount = 0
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
        let answer = try await client.call(AuditCalls.files, option: true, value: "\(since)")
        guard answer.status != 404 else { throw CommandFailure.failed("The gateway is too old to serve them.") }
        let (logs, isByName) = try answer.read(AuditCalls.files, from: client.address) { body throws(RequestError) in
            (try body[AuditCalls.logs], try body[AuditCalls.namedPeers])
        }
        hasNamedPeers = isByName == true
        for log in logs {
            let keys = AuditCalls.Log.keys
            let (peer, files) = (try log[keys.peer], try log[keys.files])
            let instance = peer?.cut(toScalars: 100).quoted ?? client.address.text
            if try log[keys.gateway] == nil {
                missing.append("The peer \(instance) did not send its log.")
            } else if files.isEmpty {
                missing.append("The instance \(instance) keeps no audit log.")
            }
            for part in files {
                let source = try part[AuditCalls.Part.keys.name].cut(toScalars: 100).quoted + " at \(instance)"
                sources[instance, default: []].append(source)
                check.begin(source, start: try part[AuditCalls.Part.keys.start].map { Array($0.utf8) })
                try await fetch(part, of: peer, with: client)
                try await check.end()
            }
        }
    }

    private mutating func fetch(_ part: JSONBody, of peer: String?, with client: GatewayClient) async throws {
        let keys = AuditCalls.Part.keys
        var offset = try part[keys.from]
        while try offset < part[keys.to] {
            var request = JSONObject()
            request.write(AuditCalls.Log.keys.peer, peer)
            request.write(keys.file, try part[keys.file])
            request.write(keys.from, offset)
            request.write(keys.to, try part[keys.to])
            let answer = try await client.call(AuditCalls.lines, request.finished())
            let (page, next) = try answer.read(AuditCalls.lines, from: client.address) { body throws(RequestError) in
                (Array(try body[AuditCalls.page].utf8), try body[AuditCalls.next])
            }
            pageCount += 1
            guard next > offset, !page.isEmpty, pageCount <= Self.mostPages else {
                throw answer.notUnderstood(from: client.address)
            }
            for line in page.split(separator: UInt8(ascii: "\n")) { try await check.take(Array(line)) }
            offset = next
        }
    }
}
