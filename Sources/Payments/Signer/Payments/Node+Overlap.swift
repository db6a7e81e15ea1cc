// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeAccess
import PaymentEngine
import SignerAPI

/// A real node makes independent calls at the same time.
extension Node {
    func both<First: Sendable, Second: Sendable>(
        _ first: @escaping @Sendable (Node) async throws(SignerError) -> First,
        _ second: @escaping @Sendable (Node) async throws(SignerError) -> Second
    ) async throws(SignerError) -> (First, Second) {
        let halves = try await [true, false].concurrentMap { isFirst throws(SignerError) -> (First?, Second?) in
            if isFirst { return (try await first(self), nil) }
            return (nil, try await second(self))
        }
        guard let one = halves[0].0, let other = halves[1].1 else {
            throw SignerError(.failed, .internal, "A call to the node has no result.")
        }
        return (one, other)
    }
}
