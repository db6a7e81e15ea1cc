// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import NodeCache
package import SignerAPI

/// What the calls of every family's node have in common.
package protocol ChainCalls: ViewedNode, SendableMetatype {
    /// Makes independent calls, at the same time if it can. If both fail, it throws the first one's error.
    func both<First: Sendable, Second: Sendable>(
        _ first: @escaping @Sendable (Self) async throws(SignerError) -> First,
        _ second: @escaping @Sendable (Self) async throws(SignerError) -> Second
    ) async throws(SignerError) -> (First, Second)
}

extension ChainCalls {
    /// One after the other, which keeps a simulation repeatable.
    package func both<First: Sendable, Second: Sendable>(
        _ first: @escaping @Sendable (Self) async throws(SignerError) -> First,
        _ second: @escaping @Sendable (Self) async throws(SignerError) -> Second
    ) async throws(SignerError) -> (First, Second) {
        let earlier = try await first(self)
        return (earlier, try await second(self))
    }
}
