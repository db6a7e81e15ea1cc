// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeAccess
import PaymentEngine
import SignerAPI

/// A real node makes each family's independent calls at the same time.
extension Node {
    func both<First: Sendable, Second: Sendable>(
        _ first: @escaping @Sendable (any EVMNode) async throws(SignerError) -> First,
        _ second: @escaping @Sendable (any EVMNode) async throws(SignerError) -> Second
    ) async throws(SignerError) -> (First, Second) {
        try await together(
            { () throws(SignerError) -> First in try await first(self) },
            { () throws(SignerError) -> Second in try await second(self) })
    }

    func both<First: Sendable, Second: Sendable>(
        _ first: @escaping @Sendable (any SolanaCalls) async throws(SignerError) -> First,
        _ second: @escaping @Sendable (any SolanaCalls) async throws(SignerError) -> Second
    ) async throws(SignerError) -> (First, Second) {
        try await together(
            { () throws(SignerError) -> First in try await first(self) },
            { () throws(SignerError) -> Second in try await second(self) })
    }

    func both<First: Sendable, Second: Sendable>(
        _ first: @escaping @Sendable (any TronCalls) async throws(SignerError) -> First,
        _ second: @escaping @Sendable (any TronCalls) async throws(SignerError) -> Second
    ) async throws(SignerError) -> (First, Second) {
        try await together(
            { () throws(SignerError) -> First in try await first(self) },
            { () throws(SignerError) -> Second in try await second(self) })
    }

    private func together<First: Sendable, Second: Sendable>(
        _ first: @escaping @Sendable () async throws(SignerError) -> First,
        _ second: @escaping @Sendable () async throws(SignerError) -> Second
    ) async throws(SignerError) -> (First, Second) {
        let halves = try await [true, false].concurrentMap { isFirst throws(SignerError) -> (First?, Second?) in
            if isFirst { return (try await first(), nil) }
            return (nil, try await second())
        }
        guard let one = halves[0].0, let other = halves[1].1 else {
            throw SignerError(.failed, .internal, "A call to the node has no result.")
        }
        return (one, other)
    }
}
