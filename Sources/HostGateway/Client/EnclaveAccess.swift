// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import Protocol

/// This instance's enclave, for the gateway's own calls.
protocol EnclaveAccess: Sendable {
    /// Whether calls are possible now.
    var isConnected: Bool { get }

    /// - Throws: ``EnclaveCallError``, the enclave's own `EnclaveError`, or `CancellationError`.
    func ask<Request, Value>(
        _ operation: EnclaveOperation<Request, Value>, _ request: Request, requestIdentifier: String
    ) async throws -> Value
}

extension EnclaveAccess {
    /// The enclave's present state; nil if it doesn't respond.
    func information(requestIdentifier: String) async -> EnclaveInfo? {
        guard isConnected else { return nil }
        return try? await ask(.info, NoFields(), requestIdentifier: requestIdentifier)
    }
}

/// The enclave behind this gateway's socket.
struct OwnEnclave: EnclaveAccess {
    let client: EnclaveClient
    /// `ENCLAVE_TIMEOUT_MS`.
    let timeout: TimeAmount

    var isConnected: Bool { client.isUp }

    func ask<Request, Value>(
        _ operation: EnclaveOperation<Request, Value>, _ request: Request, requestIdentifier: String
    ) async throws -> Value {
        try await client.ask(operation, request, timeout: timeout, requestIdentifier: requestIdentifier)
    }
}
