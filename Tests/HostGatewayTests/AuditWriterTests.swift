// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials
import Logging
import Prometheus
import Protocol
import Settings
import Synchronization
import Testing

@testable import HostGateway

@Suite("the writer of the audit log")
struct AuditWriterTests {
    @Test("its first look for entries waits for the link to the enclave")
    func firstLook() async throws {
        let folder = "/tmp/renclave-writer-\(UInt64.random(in: 0...UInt64.max))"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let environment = ["AUDIT_FILE": "\(folder)/audit.jsonl"]
        let settings = try GatewaySettings(
            from: SettingsReader(flags: [:], environment: environment, knownNames: SettingNames.all))
        let opened = try AuditFile(settings)
        let (file, enclave) = (try #require(opened), LateEnclave())
        let writer = AuditWriter(
            file, enclave: enclave, registry: PrometheusRegistry(),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await writer.run() }
            var calls = enclave.calls.stream.makeAsyncIterator()
            let wasConnected = await calls.next()
            #expect(wasConnected == true)
            group.cancelAll()
        }
    }
}

/// Its link is up from the third look on.
private final class LateEnclave: EnclaveAccess {
    /// For each call, whether the link was up.
    let calls = AsyncStream.makeStream(of: Bool.self)
    private let looks = Atomic<Int>(0)

    var isConnected: Bool { looks.add(1, ordering: .relaxed).newValue >= 3 }

    func ask<Request, Value>(
        _ operation: EnclaveOperation<Request, Value>, _ request: Request, requestIdentifier: String
    ) async throws -> Value {
        calls.continuation.yield(looks.load(ordering: .relaxed) >= 3)
        throw EnclaveCallError.unavailable
    }
}
