// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Testing

@testable import EnclaveCore

@Suite("used approvals")
struct UsedApprovalsTests {
    private let used = UsedApprovals(capacity: 2)

    private func take(
        _ text: UInt8, for operation: UInt8, nonce: UInt8? = nil, until end: Int64 = 100, at now: Int64 = 0,
        binds: Bool = true
    ) throws -> Bool {
        let use = UsedApprovals.Use(operation: [operation], replacementKey: nonce.map { [$0] }, validUntil: end)
        return try used.take([text], for: use, at: now, binds: binds)
    }

    @Test("an approval signs the same bytes again, and no others")
    func sameBytes() throws {
        #expect(try [take(1, for: 1), take(1, for: 2), take(1, for: 1)] == [true, false, true])
    }

    @Test("it signs a replacement, but no other nonce")
    func replacement() throws {
        #expect(
            try [take(1, for: 1, nonce: 7), take(1, for: 2, nonce: 7), take(1, for: 3, nonce: 8)] == [
                true, true, false,
            ])
    }

    @Test("a dry run uses up nothing")
    func dryRun() throws {
        #expect(
            try [take(1, for: 1, binds: false), take(1, for: 2), take(1, for: 1, binds: false)] == [true, true, false])
    }

    @Test("a full memory refuses, and forgets nothing before its end")
    func full() throws {
        #expect(try take(1, for: 1) && take(2, for: 2, until: 200))
        #expect(#expect(throws: RequestError.self) { try take(3, for: 3, at: 99) }?.reason == .busy)
        #expect(try take(3, for: 3, until: 300, at: 100))
        #expect(try !take(2, for: 4, until: 200, at: 100))
    }

    @Test("a clock that goes back brings no forgotten approval to life")
    func clock() throws {
        #expect(try take(1, for: 1) && take(2, for: 2) && take(3, for: 3, until: 300, at: 100))
        #expect(try !take(1, for: 4, at: 0))
    }
}
