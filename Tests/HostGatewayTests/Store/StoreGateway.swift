// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Dispatch
import Foundation
import HTTPTypes
import Logging
import NIOCore
import NIOPosix
import Settings
import Synchronization
import Testing

@testable import HostGateway

/// A gateway's real parts and routes, with files in a folder and without an enclave.
struct StoreGateway: Sendable {
    let parts: GatewayParts
    private let routes: [Route]

    /// Starts a gateway, runs the work, and stops it.
    static func run(
        in folder: String, peer: StubPeer? = nil, _ work: (StoreGateway) async throws -> Void
    ) async throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        // The audit log stays locked for as long as the process lives.
        try? FileManager.default.removeItem(atPath: "\(folder)/audit")
        var environment = ["AUDIT_FILE": "\(folder)/audit", "AUDIT_COPY_QUOTA_MB": "0"]
        environment["PEERS"] = peer.map { "http://127.0.0.1:\($0.port)" }
        let settings = try GatewaySettings(
            from: SettingsReader(flags: [:], environment: environment, knownNames: SettingNames.all))
        // No result may depend on how busy the machine is.
        let patience = PeerClient.Patience(connecting: .seconds(300), information: .seconds(300))
        let parts = try GatewayParts(
            settings, file: AuditFile(settings), eventLoopGroup: .singleton, patience: patience,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        await #expect(throws: Never.self) {
            try await work(StoreGateway(parts: parts, routes: parts.routeGroups.flatMap(\.routes)))
        }
        await parts.store.close()
    }

    static func withFolder(_ work: (String) async throws -> Void) async throws {
        let folder = "/tmp/renclave-store-\(UInt64.random(in: 0...UInt64.max))"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try await work(folder)
    }

    /// - Parameter line: such as `GET /audit/rules?index=0`.
    @discardableResult
    func call(_ line: String, _ body: [UInt8] = [], isPassed: Bool = false) async throws -> String {
        let pieces = line.split(separator: "?")
        let route = try #require(routes.first { "\($0.method.rawValue) \($0.path)" == pieces[0] })
        let received = Received(
            query: pieces.dropFirst().first ?? "", body: body, requestIdentifier: "test", isPassed: isPassed)
        switch try route.begin(received) {
        case .answer(let answer): return String(buffer: answer.body)
        case .wait(let work): return try await String(buffer: work(parts.eventLoopGroup.any()).get().body)
        case .call, .outcome: throw CancellationError()
        }
    }

    /// One round of what the service does in the background.
    func catchUp() async {
        for holder in parts.storeService.holders {
            if case .continuously = holder.kind.sharing { await holder.catchUp() }
        }
    }

    /// Serves peers on a loopback port during the work.
    func serve(_ work: (StubPeer) async throws -> Void) async throws {
        // The stub responds synchronously, so it gets a thread that it may block.
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let stub = try await StubPeer.start(on: group) { request in
            let reply = Reply()
            parts.eventLoopGroup.any()
                .makeFutureWithTask { try await call(request.call, Array(request.body.utf8), isPassed: true) }
                .whenComplete { result in
                    reply.body.withLock { $0 = try? result.get() }
                    reply.done.signal()
                }
            reply.done.wait()
            return reply.body.withLock { $0 }.map { .json(200, $0) } ?? .json(400, "{}")
        }
        await #expect(throws: Never.self) { try await work(stub) }
        await stub.stop()
        try await group.shutdownGracefully()
    }

    private final class Reply: Sendable {
        let body = Mutex<String?>(nil)
        let done = DispatchSemaphore(value: 0)
    }
}
