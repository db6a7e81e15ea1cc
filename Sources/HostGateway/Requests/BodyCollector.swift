// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOCore

/// Collects the body of one request, within its own limit and the budget for all bodies.
struct BodyCollector {
    private let limit: Int
    private let budget: BodyBudget
    private var whole = ByteBuffer()
    private var taken = 0
    /// How many bytes of the announced length are still missing.
    private(set) var expectedBytes = 0

    init(limit: Int, budget: BodyBudget) {
        self.limit = limit
        self.budget = budget
    }

    /// Refuses a body whose announced length is too large, before reading it.
    ///
    /// - Throws: ``RequestError/Reason/bodyTooLarge``.
    mutating func checkAnnounced(_ length: Int?) throws(RequestError) {
        guard let length else { return }
        guard length <= limit else { throw tooLarge }
        expectedBytes = length
    }

    /// Adds a part of the body.
    ///
    /// - Throws: ``RequestError/Reason/bodyTooLarge``, ``RequestError/Reason/busy`` if the budget is used up.
    mutating func append(_ part: ByteBuffer) throws(RequestError) {
        expectedBytes = max(0, expectedBytes - part.readableBytes)
        let count = whole.readableBytes + part.readableBytes
        guard count <= limit else { throw tooLarge }
        if count > BodyBudget.freeBytes, count > taken {
            guard budget.take(count - taken) else {
                throw RequestError(.busy, message: "Too many large requests are in progress; try again soon.")
            }
            taken = count
        }
        if whole.readableBytes == 0 {
            whole = part
            // Reserves room for the rest at once: repeated moves would fragment the memory.
            if expectedBytes > 0 { whole.reserveCapacity(minimumWritableBytes: expectedBytes) }
        } else {
            whole.writeImmutableBuffer(part)
        }
    }

    /// The body so far.
    var bytes: ByteBuffer { whole }

    /// Releases the bytes, which others may still use, but keeps the part of the budget.
    mutating func release() {
        whole = ByteBuffer()
    }

    /// Releases the bytes and the part of the budget.
    mutating func discard() {
        if taken > 0 { budget.giveBack(taken) }
        taken = 0
        whole = ByteBuffer()
    }

    /// The error for a body above the limit.
    var tooLarge: RequestError {
        RequestError(
            .bodyTooLarge, message: "The request body is larger than \(limit) bytes.",
            hint: "MAX_BODY_BYTES sets this limit; use the same value for the gateway and the enclave")
    }
}
