// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// One instance in the response of `GET /audit/files` or `GET /audit/copies`.
struct ListedLog: Sendable {
    var peer: String?
    /// nil for a peer that did not answer.
    var gateway: String?
    var files: [LogFile.Part] = []
}

extension ListedLog {
    /// What a peer lists of itself.
    init(asking peer: PeerClient, _ call: Call, since time: Int64) async throws {
        try self.init(answer: await peer.ask(call, query: "since_ms=\(time)"), call)
    }

    init(answer: [UInt8], _ call: Call) throws {
        self.init()
        guard let log = try JSONBody(answer: answer, call)[AuditCalls.logs].first else { return }
        let keys = AuditCalls.Part.keys
        gateway = try log[AuditCalls.Log.keys.gateway]
        files = try log[AuditCalls.Log.keys.files].map {
            try LogFile.Part(
                name: $0[keys.name], file: $0[keys.file], start: $0[keys.start], from: $0[keys.from], to: $0[keys.to],
                head: $0[keys.head], copyOf: $0[keys.copyOf])
        }
    }

    func write(to object: inout JSONObject) {
        object.write(AuditCalls.Log.keys.peer, peer)
        object.write(AuditCalls.Log.keys.gateway, gateway)
        object.write(AuditCalls.Log.keys.files, files) { object, part in
            let keys = AuditCalls.Part.keys
            object.write(keys.name, part.name)
            object.write(keys.file, part.file)
            object.write(keys.start, part.start)
            object.write(keys.from, part.from)
            object.write(keys.to, part.to)
            object.write(keys.head, part.head)
            object.write(keys.copyOf, part.copyOf)
        }
    }
}
