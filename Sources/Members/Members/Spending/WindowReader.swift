// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditReader
import Contract
import GatewayAPI
package import GatewayAccess
import Protocol
import QuotedText
package import Session
import TextFormats
package import VerifiedLog

/// Reads what the budgets' window needs of audit logs, from files and through a gateway.
package struct WindowReader {
    private var check: WindowCheck
    private var missing: [GatewayLogs.MissingLog] = []
    /// The names of the fetched files, by instance.
    private var sources: [String: [String]] = [:]
    /// The names of the files of copies that were read, by the host and port of their peer.
    private var copies: [String: Set<String>] = [:]
    private var unusableCopies: [String] = []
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
        figures.missing = missing.map(\.sentence)
        figures.unusableCopies = unusableCopies
        guard figures.flaws.isEmpty else { return figures }
        if case .known(_, let since, let until) = lastGrant.identity, until > check.since {
            figures.flaws += [figures.lossOfLogs(ofGrantSince: since)].compactMap(\.self)
            guard figures.flaws.isEmpty else { return figures }
        }
        let signs = check.signsOfMissingLogs(after: lastGrant)
        let late = sources.sorted { $0.key < $1.key }.compactMap { instance, files in
            figures.doubt(about: instance, withSources: check.withPredecessors(files))
        }
        figures.doubts = (hasNamedPeers ? signs : []) + late
        var uncopied = missing
        let openEnds = check.openEnds(ofCopies: Set(copies.values.joined()))
        for (peer, files) in copies.sorted(by: { $0.key < $1.key }) {
            let silent = missing.compactMap(\.silentPeer).first { AuditCalls.names($0, peer) }
            let open = openEnds.filter { files.contains($0.source) }.map(\.time)
            // The end of a log that was lost before the window no longer matters.
            let ends = Set(open).filter { $0 >= check.since || silent != nil }.sorted()
            let name = peer.cut(toScalars: 100).quoted
            figures.cutCopies += ends.map { GatewayLogs.Copy.sentence(of: name, endingAt: $0) }
            if let silent, !ends.isEmpty { uncopied.removeAll { $0.silentPeer == silent } }
        }
        // A new disk makes a log begin late. Only holders spend, so the copies must then show each of them.
        let doubts = figures.cutCopies.isEmpty || late.isEmpty ? figures.doubts : signs
        figures.gapsBesideCopies = uncopied.map(\.sentence) + doubts
        return figures
    }

    /// Adds a file of this machine, or all those of an archive or a signer's copy.
    package mutating func read(file path: String) async throws {
        guard !MemberFiles.isDirectory(path) else {
            for file in try StoredLog.files(in: path) { try await read(file: file) }
            return
        }
        let lines = try AuditFileLines(path, follows: false)
        check.begin(path)
        while let next = try await lines.next(isInBatch: false) {
            for line in next { try await check.take(line.bytes) }
        }
        try await check.end()
        // A file in AUDIT_FILE.copies/HOST:PORT, or of a signer's copy, can lack its end, wherever it is read.
        let folders = path.split(separator: "/").dropLast()
        if folders.dropLast().last?.hasSuffix(".copies") == true, let peer = folders.last {
            copies[String(peer), default: []].insert(path)
        } else if path.hasSuffix(LogCopy.suffix) {
            copies[StagedFile.directory(of: path), default: []].insert(path)
        }
    }

    /// Adds the logs of a gateway and its peers. What cannot be fetched is noted as missing.
    package mutating func fetch(from address: GatewayAddress, in session: any ToolSession) async {
        do {
            try await GatewayClient.withClients(of: [address], in: session) { try await fetch(with: $0[0]) }
        } catch {
            let cause = (error as? CommandFailure)?.sentence ?? "The gateway's response is invalid."
            missing.append(.init(sentence: "Couldn't fetch the audit logs from \(address.text). \(cause)"))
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
            try await read(part, from: &logs)
        }
        for copy in await logs.copiesOfLostLogs() { await read(copy, from: &logs) }
    }

    private mutating func read(_ part: GatewayLogs.Part, from logs: inout GatewayLogs) async throws {
        check.begin(part.source, start: part.start)
        try await logs.fetch(part) { page in
            for line in page.split(separator: UInt8(ascii: "\n")) { try await check.take(Array(line)) }
        }
        try await check.end()
    }

    /// A copy with a flaw is left out, so that it can't spoil the figures of the others.
    private mutating func read(_ copy: GatewayLogs.Copy, from logs: inout GatewayLogs) async {
        let (before, known) = (check, check.figures.flaws)
        var flaw: String?
        do {
            for part in copy.parts { try await read(part, from: &logs) }
            flaw = check.figures.flaws.first { !known.contains($0) }
        } catch {
            flaw = (error as? CommandFailure)?.sentence ?? "The gateway's response is invalid."
        }
        guard let flaw else { return copies[copy.copyOf, default: []].formUnion(copy.parts.map(\.source)) }
        check = before
        unusableCopies.append("Skipped a copy of the audit log from \(copy.peer). \(flaw)")
    }
}
