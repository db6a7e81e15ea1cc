// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
import Glibc
import LocalServer
import Logging
import NIOCore
import ServiceLifecycle
import Session
import TextFormats
import UnixSignals

/// The console on a person's own machine.
package enum ConsoleServer {
    /// Serves on loopback until SIGTERM or SIGINT.
    ///
    /// - Parameter announce: gets the URL with its secret, once requests are accepted.
    package static func run(
        on port: UInt16, gateway: GatewayClient, isSandbox: Bool,
        announce: @escaping @Sendable (String) throws -> Void
    ) async throws {
        let secret = Hex.encode(Array(try AttestationNonce.fresh().prefix(16)))
        let responder = ConsoleResponder(gateway: gateway, port: port, secret: secret, isSandbox: isSandbox)
        // The group handles signals before it starts a service.
        let service = ClosureService {
            try await withThrowingTaskGroup { group in
                for listener in try await listeners(of: responder, on: port) {
                    group.addTask { try await listener.run() }
                }
                try announce("\(responder.origin)/#secret=\(secret)")
                try await group.waitForAll()
            }
        }
        let silent = Logger(label: "renclave-console") { _ in SwiftLogNoOpLogHandler() }
        try await ServiceGroup(services: [service], gracefulShutdownSignals: [.sigterm, .sigint], logger: silent).run()
    }

    /// `localhost` has two addresses. Another program on either could serve a page on the console's origin.
    private static func listeners(
        of responder: ConsoleResponder, on port: UInt16
    ) async throws -> [Listener<ConsoleResponder>] {
        var listeners: [Listener<ConsoleResponder>] = []
        for address in ["127.0.0.1", "::1"] {
            do {
                listeners.append(try await Listener(responder, on: SocketAddress(ipAddress: address, port: Int(port))))
            } catch let error as IOError {
                let lacksIPv6 = address == "::1" && [EADDRNOTAVAIL, EAFNOSUPPORT].contains(error.errnoCode)
                guard !lacksIPv6 else { continue }
                for listener in listeners { await listener.close() }
                throw CommandFailure.system("The console cannot listen on port \(port) (--port)", error.errnoCode)
            }
        }
        return listeners
    }
}
