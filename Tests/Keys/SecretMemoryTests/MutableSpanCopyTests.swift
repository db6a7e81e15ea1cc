// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import SecretMemory

@Suite("copying into a span")
struct MutableSpanCopyTests {
    @Test(
        "bytes that fit are copied to the given offset",
        arguments: [
            ([], 0, [0, 0, 0]), ([], 3, [0, 0, 0]), ([1], 2, [0, 0, 1]), ([1, 2, 3], 0, [1, 2, 3]),
            ([1, 2], 1, [0, 1, 2]),
        ] as [([UInt8], Int, [UInt8])])
    func fits(source: [UInt8], offset: Int, expected: [UInt8]) {
        var target: [UInt8] = [0, 0, 0]
        var span = target.mutableSpan
        span.copy(source.span, at: offset)
        #expect(target == expected)
    }

    @Test("a copy that is one byte too long ends the process")
    func tooLong() async {
        await #expect(processExitsWith: .failure) { copy(3, at: 1) }
    }

    @Test("a copy to an offset past the end ends the process, even if it is empty")
    func behind() async {
        await #expect(processExitsWith: .failure) { copy(0, at: 4) }
    }

    @Test("a copy to a negative offset ends the process")
    func before() async {
        await #expect(processExitsWith: .failure) { copy(1, at: -1) }
    }

    @Test("a copy to the lowest possible offset ends the process")
    func overflow() async {
        await #expect(processExitsWith: .failure) { copy(1, at: .min) }
    }

    @Test("a copy within bounds does not end the process")
    func within() async {
        await #expect(processExitsWith: .success) { copy(2, at: 1) }
    }
}

private func copy(_ count: Int, at offset: Int) {
    let source = [UInt8](repeating: 1, count: count)
    var target: [UInt8] = [0, 0, 0]
    var span = target.mutableSpan
    span.copy(source.span, at: offset)
}
