// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization

/// The pages on which the passkeys in the rules were made. They may make the console's calls (CORS).
final class PinnedOrigins: Sendable {
    private let origins = Mutex<[String]>([])

    var all: [String] { origins.withLock { $0 } }

    func replace(with new: [String]) { origins.withLock { $0 = new } }

    /// The header fields that let a page read an answer.
    ///
    /// - Parameter isPreflight: whether the browser asks before it sends the request.
    static func fields(for page: String, isPreflight: Bool) -> [(name: String, value: String)] {
        let always = [("Access-Control-Allow-Origin", page), ("Vary", "Origin")]
        guard isPreflight else { return always }
        return always + [
            ("Access-Control-Allow-Headers", "Authorization, Content-Type"), ("Access-Control-Max-Age", "600"),
            ("Access-Control-Allow-Private-Network", "true"),
        ]
    }
}
