// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
package import GatewayAccess
import Session
import TextFormats

/// The audit logs that a gateway and its peers serve. Nothing here is verified.
package struct GatewayLogs {
    /// The end of one file.
    package struct Part {
        /// The file and its instance, for messages.
        package let source: String
        let instance: String
        /// An earlier line, with the attestation of the run with which the part begins.
        let start: [UInt8]?
        fileprivate let peer: String?
        fileprivate let file: String
        fileprivate let from: Int
        fileprivate let to: Int
    }

    /// 16 GiB in pages of 256 KiB. It ends a gateway that never stops sending.
    private static let mostPages = 65_536

    /// Each instance's in their order.
    package private(set) var parts: [Part] = []
    /// A sentence for each instance without a log.
    package private(set) var missing: [String] = []
    /// Whether the gateway finds peers by name, so that its list may lack an instance.
    let hasNamedPeers: Bool
    private let client: GatewayClient
    private var pageCount = 0

    /// - Parameter since: in milliseconds since 1970.
    package init(since: Int64, at client: GatewayClient) async throws {
        self.client = client
        let answer = try await client.call(AuditCalls.files, option: true, value: "\(since)")
        guard answer.status != 404 else { throw CommandFailure.failed("The gateway is too old to serve them.") }
        let (logs, isByName) = try answer.read(AuditCalls.files, from: client.address) { body throws(RequestError) in
            (try body[AuditCalls.logs], try body[AuditCalls.namedPeers])
        }
        hasNamedPeers = isByName == true
        for log in logs {
            let (peer, files) = (try log[AuditCalls.Log.keys.peer], try log[AuditCalls.Log.keys.files])
            let instance = peer?.cut(toScalars: 100).quoted ?? client.address.text
            if try log[AuditCalls.Log.keys.gateway] == nil {
                missing.append("The peer \(instance) did not send its log.")
            } else if files.isEmpty {
                missing.append("The instance \(instance) keeps no audit log.")
            }
            let keys = AuditCalls.Part.keys
            parts += try files.map { part in
                try Part(
                    source: part[keys.name].cut(toScalars: 100).quoted + " at \(instance)", instance: instance,
                    start: part[keys.start].map { Array($0.utf8) }, peer: peer, file: part[keys.file],
                    from: part[keys.from],
                    to: part[keys.to])
            }
        }
    }

    /// Passes on the part in pages of whole lines.
    package mutating func fetch(_ part: Part, _ take: ([UInt8]) async throws -> Void) async throws {
        let keys = AuditCalls.Part.keys
        var offset = part.from
        while offset < part.to {
            var request = JSONObject()
            request.write(AuditCalls.Log.keys.peer, part.peer)
            request.write(keys.file, part.file)
            request.write(keys.from, offset)
            request.write(keys.to, part.to)
            let answer = try await client.call(AuditCalls.lines, request.finished())
            let (page, next) = try answer.read(AuditCalls.lines, from: client.address) { body throws(RequestError) in
                (Array(try body[AuditCalls.page].utf8), try body[AuditCalls.next])
            }
            pageCount += 1
            guard next > offset, !page.isEmpty, pageCount <= Self.mostPages else {
                throw answer.notUnderstood(from: client.address)
            }
            try await take(page)
            offset = next
        }
    }
}
