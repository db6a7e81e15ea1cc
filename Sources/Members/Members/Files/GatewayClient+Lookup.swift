// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Session

extension GatewayClient {
    /// Reads something that a gateway keeps for members. A failure never means that it has none.
    ///
    /// - Parameter subject: for the error, such as "the proposals".
    static func lookUp<Value: Sendable>(
        _ subject: String, at address: GatewayAddress, in session: any ToolSession,
        _ read: @escaping @Sendable (GatewayClient) async throws -> Value
    ) async throws(CommandFailure) -> Value {
        let sentence = "Couldn't read \(subject) from the gateway."
        do {
            return try await withClient(of: address, in: session, read)
        } catch let failure as CommandFailure {
            throw .refused("\(sentence) \(failure.sentence)", details: failure.details, cause: failure.cause)
        } catch {
            throw .failed("\(sentence) The call was interrupted.")
        }
    }
}
