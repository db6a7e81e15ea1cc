// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
package import GatewayAccess
import LogGaps
import Primitives
import QuotedText
import Session
import TextFormats

/// The audit logs that a gateway and its peers serve. Nothing here is verified.
package struct GatewayLogs {
    /// The end of one file.
    package struct Part {
        /// The file and its instance, for messages.
        package let source: String
        package let instance: String
        /// An earlier line, with the attestation of the run with which the part begins.
        package let start: [UInt8]?
        fileprivate let peer: String?
        fileprivate let file: String
        fileprivate var from: Int
        package let to: Int
        /// The same for a file and its copies, and in a later listing.
        package let head: String
        fileprivate let copyOf: String?

        /// The same file from its first line.
        package var whole: Part {
            var part = self
            part.from = 0
            return part
        }
    }

    /// An instance that gave no log.
    package struct MissingLog {
        package let sentence: String
        /// Set if it is a peer that did not respond, so that a copy can stand in for its log.
        package var silentPeer: String?

        package init(sentence: String, silentPeer: String? = nil) {
            self.sentence = sentence
            self.silentPeer = silentPeer
        }
    }

    /// What one gateway has copied of one peer's log.
    package struct Copy {
        /// The peer's host and port.
        package let copyOf: String
        /// The oldest first.
        package fileprivate(set) var parts: [Part]

        /// The peer, for messages.
        package var peer: String { copyOf.cut(toScalars: 100).quoted }

        /// Says how far a copy reaches.
        package static func sentence(of peer: String, endingAt time: Int64) -> String {
            LogGap.endOfCopy(peer: peer, lastTime: time).sentence
        }
    }

    /// 16 GiB in pages of 256 KiB. It ends a gateway that never stops sending.
    private static let mostPages = 65_536

    /// Each instance's in their order.
    package private(set) var parts: [Part] = []
    package private(set) var missing: [MissingLog] = []
    /// The same instances, for a reader that asks people to vouch for them.
    private(set) var outages: [LogOutage] = []
    /// Also those whose originals are among ``parts``.
    package private(set) var copies: [Copy] = []
    /// Whether the gateway finds peers by name, so that its list may lack an instance.
    package let hasNamedPeers: Bool
    private let client: GatewayClient
    private var pageCount = 0

    /// - Parameter since: in milliseconds since 1970.
    package init(since: Int64, at client: GatewayClient) async throws {
        self.client = client
        // First, so that no copy is ahead of its original.
        let listed = try await client.call(AuditCalls.copies, option: true, value: "\(since)")
        let copied = try listed.read(AuditCalls.copies, from: client.address) { body throws(RequestError) in
            try body[AuditCalls.logs]
        }
        let answer = try await client.call(AuditCalls.files, option: true, value: "\(since)")
        let (logs, isByName) = try answer.read(AuditCalls.files, from: client.address) { body throws(RequestError) in
            (try body[AuditCalls.logs], try body[AuditCalls.namedPeers])
        }
        hasNamedPeers = isByName == true
        for log in logs {
            let (peer, files) = (try log[AuditCalls.Log.keys.peer], try parts(in: log))
            if try log[AuditCalls.Log.keys.gateway] == nil {
                add(.silentPeer(instance(peer)), silentPeer: peer)
            } else if files.isEmpty {
                add(.instanceWithoutLog(instance(peer)))
            }
            parts += files
        }
        for log in copied {
            let byPeer = Dictionary(grouping: try parts(in: log)) { $0.copyOf ?? "" }
            copies += byPeer.sorted { $0.key < $1.key }.map(Copy.init)
        }
    }

    private mutating func add(_ outage: LogOutage, silentPeer: String? = nil) {
        outages.append(outage)
        missing.append(MissingLog(sentence: outage.sentence, silentPeer: silentPeer))
    }

    private func instance(_ peer: String?) -> String { peer?.cut(toScalars: 100).quoted ?? client.address.text }

    private func parts(in log: JSONBody) throws -> [Part] {
        let (keys, peer) = (AuditCalls.Part.keys, try log[AuditCalls.Log.keys.peer])
        return try log[AuditCalls.Log.keys.files].map { part in
            let (name, copyOf) = try (part[keys.name].cut(toScalars: 100).quoted, part[keys.copyOf])
            let file = copyOf.map { "the copy \(name) of \($0.cut(toScalars: 100).quoted)" } ?? name
            return try Part(
                source: "\(file) at \(instance(peer))", instance: instance(peer),
                start: part[keys.start].map { Array($0.utf8) }, peer: peer, file: part[keys.file],
                from: part[keys.from], to: part[keys.to], head: part[keys.head], copyOf: copyOf)
        }
    }

    /// Leaves out what was read before. A file that has become shorter is read again.
    ///
    /// - Parameter offsets: by each part's ``Part/identity``.
    package mutating func resume(at offsets: [String: Int]) {
        func resumed(_ part: Part) -> Part {
            var part = part
            if let offset = offsets[part.head], offset <= part.to { part.from = offset }
            return part
        }
        parts = parts.map(resumed)
        for place in copies.indices {
            copies[place].parts = copies[place].parts.filter { $0.to > offsets[$0.head] ?? 0 }.map(resumed)
        }
    }

    /// The copies that have lines which no instance's own log has.
    package mutating func copiesOfLostLogs() async -> [Copy] {
        var lost: [Copy] = []
        for var copy in copies {
            while let last = copy.parts.last, await hasOriginal(of: last) { copy.parts.removeLast() }
            if !copy.parts.isEmpty { lost.append(copy) }
        }
        return lost
    }

    /// The ``Part/head`` of a file that begins with this line.
    package static func head(of line: some Sequence<UInt8>) -> String {
        Hex.encode(Array(SHA256.digest(Array(line.prefix(80))).prefix(16)))
    }

    /// The instances that gave a log.
    package var instances: [String] { Set(parts.map(\.instance)).sorted() }

    /// Passes on what `renclave audit archive` has left at an instance, if anything, in pages of whole lines.
    package func fetchCheckpoint(of instance: String, _ take: ([UInt8]) async throws -> Void) async throws {
        let peer = parts.first { $0.instance == instance }?.peer
        var offset = 0
        for _ in 0..<Self.mostPages {
            let request = AuditCalls.request(for: offset..<offset + (1 << 20), ofFile: AuditCalls.checkpoint, at: peer)
            let answer = try await client.call(AuditCalls.lines, request)
            let page = try answer.read(AuditCalls.lines, from: client.address) { body throws(RequestError) in
                Array(try body[AuditCalls.page].utf8)
            }
            guard !page.isEmpty else { return }
            try await take(page)
            offset += page.count
        }
    }

    /// Whether an instance's own log has all the lines of a copy.
    package mutating func hasOriginal(of copy: Part) async -> Bool {
        let end = max(0, copy.to - AuditCalls.tailBytes)..<max(0, copy.to)
        let candidates = parts.filter { $0.to >= copy.to && $0.head == copy.head }
        guard !candidates.isEmpty, let tail = try? await bytes(end, of: copy) else { return false }
        for file in candidates {
            if (try? await bytes(end, of: file)) == tail { return true }
        }
        return false
    }

    private mutating func bytes(_ range: Range<Int>, of part: Part) async throws -> [UInt8] {
        range.isEmpty ? [] : try await page(of: part, from: range.lowerBound, to: range.upperBound).bytes
    }

    /// Passes on the part in pages of whole lines.
    ///
    /// - Parameter onlyChanges: lets the gateway skip payments, for a reader that doesn't verify the chain of hashes.
    package mutating func fetch(
        _ part: Part, onlyChanges: Bool = false, _ take: ([UInt8]) async throws -> Void
    ) async throws {
        var offset = part.from
        while offset < part.to {
            let (bytes, next) = try await page(of: part, from: offset, to: part.to, onlyChanges: onlyChanges)
            try await take(bytes)
            offset = next
        }
    }

    private mutating func page(
        of part: Part, from: Int, to: Int, onlyChanges: Bool = false
    ) async throws -> (bytes: [UInt8], next: Int) {
        let request = AuditCalls.request(for: from..<to, ofFile: part.file, at: part.peer)
        let answer = try await client.call(
            AuditCalls.lines, request, option: onlyChanges, value: AuditCalls.onlyChanges)
        let (page, next) = try answer.read(AuditCalls.lines, from: client.address) { body throws(RequestError) in
            (Array(try body[AuditCalls.page].utf8), try body[AuditCalls.next])
        }
        pageCount += 1
        guard next > from, !page.isEmpty, pageCount <= Self.mostPages else {
            throw answer.notUnderstood(from: client.address)
        }
        return (page, next)
    }
}
