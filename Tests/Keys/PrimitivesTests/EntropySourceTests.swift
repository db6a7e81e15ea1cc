// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import SecretMemory
import Synchronization
import Testing
import TextFormats

@Suite("random source")
struct EntropySourceTests {
    /// Returns the draws in order, then repeats the last one.
    private final class Script: Sendable {
        private let draws: Mutex<[[UInt8]]>

        init(_ draws: [[UInt8]]) {
            self.draws = Mutex(draws)
        }

        func next() -> [UInt8] {
            draws.withLock { $0.count > 1 ? $0.removeFirst() : $0.first ?? [] }
        }
    }

    private let arena: SecretArena

    init() throws {
        arena = try SecretArena([.init(bytes: 64, slots: 1)])
    }

    private func source(_ draws: [[UInt8]]) -> EntropySource {
        let script = Script(draws)
        return EntropySource { span in
            let draw = script.next()
            for index in span.indices { span[index] = draw[index] }
        }
    }

    private func draw(_ count: Int, from source: EntropySource) throws -> [UInt8] {
        var secret: SecretBytes = try arena.lend(count: count)
        try source.draw(into: &secret)
        return secret.copied()
    }

    /// Bytes without a run, different for each number.
    private static func sound(_ number: UInt8, _ count: Int = 32) -> [UInt8] {
        (0..<UInt8(count)).map { $0 &* 7 &+ number }
    }

    /// 32 bytes with `length` equal bytes from `start` on.
    private static func run(_ length: Int, from start: Int) -> [UInt8] {
        var draw = sound(1)
        for index in start..<(start + length) { draw[index] = 0xAA }
        return draw
    }

    private static let failed = PrimitiveError.entropyFailed

    @Test("a draw that passes the tests is returned unchanged", arguments: [16, 20, 24, 28, 32])
    func sound(count: Int) throws {
        #expect(try draw(count, from: source([Self.sound(3)])) == Array(Self.sound(3).prefix(count)))
    }

    @Test("a source that only repeats one byte fails every time", arguments: [0x00, 0x55, 0xFF] as [UInt8])
    func stuckByte(byte: UInt8) {
        let stuck = source([[UInt8](repeating: byte, count: 32)])
        for _ in 0..<3 {
            #expect(throws: Self.failed) { try draw(32, from: stuck) }
        }
    }

    @Test("ten equal bytes in a row fail, wherever they are", arguments: 0...22)
    func longRun(start: Int) {
        #expect(throws: Self.failed) { try draw(32, from: source([Self.run(10, from: start)])) }
    }

    @Test("nine equal bytes in a row pass, wherever they are", arguments: 0...23)
    func shortRun(start: Int) throws {
        #expect(try draw(32, from: source([Self.run(9, from: start)])) == Self.run(9, from: start))
    }

    @Test("two runs of nine equal bytes pass")
    func twoRuns() throws {
        let bytes = [UInt8](repeating: 1, count: 9) + [UInt8](repeating: 2, count: 9) + Self.sound(3, 14)
        #expect(try draw(32, from: source([bytes])) == bytes)
    }

    @Test("a draw that repeats the one before fails, every time")
    func repeated() throws {
        let stuck = source([Self.sound(1)])
        #expect(try draw(32, from: stuck) == Self.sound(1))
        for _ in 0..<3 {
            #expect(throws: Self.failed) { try draw(32, from: stuck) }
        }
    }

    @Test("after a failure, the next good draw is returned")
    func recovers() throws {
        let source = source([
            [UInt8](repeating: 0, count: 32), Self.sound(1), Self.sound(1), Self.sound(2), Self.sound(1),
        ])
        #expect(throws: Self.failed) { try draw(32, from: source) }
        #expect(try draw(32, from: source) == Self.sound(1))
        #expect(throws: Self.failed) { try draw(32, from: source) }
        #expect(try draw(32, from: source) == Self.sound(2))
        #expect(try draw(32, from: source) == Self.sound(1))
    }

    @Test("a failed draw is zeroed")
    func zeroed() throws {
        let stuck = source([Self.run(10, from: 5)])
        var secret: SecretBytes = try arena.lend(count: 32)
        do {
            try stuck.draw(into: &secret)
            Issue.record("the draw passed")
        } catch {
            #expect(error == Self.failed)
        }
        #expect(secret.copied() == [UInt8](repeating: 0, count: 32))
    }

    @Test(
        "a source that repeats itself fails, whatever lengths are requested",
        arguments: [[32, 12], [12, 32], [12, 12]])
    func repeatedBeginning(counts: [Int]) throws {
        let stuck = source([Self.sound(1)])
        #expect(try stuck.bytes(counts[0]) == Array(Self.sound(1).prefix(counts[0])))
        #expect(throws: Self.failed) { try stuck.bytes(counts[1]) }
    }

    @Test("two draws count as the same if their first 12 bytes are equal", arguments: 0..<16)
    func comparedBytes(changed: Int) throws {
        var second = Self.sound(1, 16)
        second[changed] ^= 0x80
        let source = source([Self.sound(1, 16), second])
        _ = try source.bytes(16)
        if changed < 12 {
            #expect(try source.bytes(16) == second)
        } else {
            #expect(throws: Self.failed) { try source.bytes(16) }
        }
    }

    @Test("draws of fewer than 12 bytes may repeat", arguments: [1, 8, 11])
    func short(count: Int) throws {
        let source = source([Self.sound(1)])
        #expect(try source.bytes(count) == source.bytes(count))
    }

    @Test("public bytes are tested in the same way as secret ones")
    func publicBytes() throws {
        let source = source([Self.run(10, from: 2), Self.sound(1), Self.sound(1), Self.sound(2)])
        #expect(throws: Self.failed) { try source.bytes(12) }
        #expect(try source.bytes(12) == Array(Self.sound(1).prefix(12)))
        #expect(throws: Self.failed) { try source.bytes(12) }
        #expect(try source.bytes(12) == Array(Self.sound(2).prefix(12)))
        #expect(try EntropySource().bytes(0).isEmpty)
        #expect(try EntropySource().bytes(12) != EntropySource().bytes(12))
    }

    @Test("draws from the kernel pass and are all different", arguments: [16, 32, 64])
    func kernel(count: Int) throws {
        let source = EntropySource()
        let draws = try (0..<50).map { _ in try draw(count, from: source) }
        #expect(Set(draws).count == 50)
    }
}

@Suite("random source with a second source")
struct SecondEntropySourceTests {
    /// Test draws from the kernel: without a run, and different for each number.
    private static func drawn(_ count: Int, _ number: Int = 3) -> [UInt8] {
        (0..<count).map { UInt8(truncatingIfNeeded: $0 * 7 + number + $0 / 256) }
    }

    /// Test draws from the second source.
    private static func other(_ count: Int = 32, _ number: Int = 1) -> [UInt8] {
        (0..<count).map { UInt8(truncatingIfNeeded: $0 * 5 + number) }
    }

    private static func source(
        _ number: Int = 3, second: (@Sendable () throws(PrimitiveError) -> [UInt8])?
    ) -> EntropySource {
        EntropySource(
            fill: { span in
                let draw = drawn(span.count, number)
                for index in span.indices { span[index] = draw[index] }
            }, second: second)
    }

    private static func mixed(_ drawn: [UInt8], _ other: [UInt8]) -> [UInt8] {
        var output = [UInt8](repeating: 0, count: drawn.count)
        var span = output.mutableSpan
        HKDFSHA512.derive(salt: other, secret: drawn.span, info: Array("renclave/entropy/v1\0".utf8), into: &span)
        return output
    }

    @Test("a draw from both sources equals the result of another program")
    func golden() throws {
        #expect(
            try Hex.encode(Self.source { Self.other() }.bytes(32))
                == "625df0899c3477e93321a6b3e36c64fd8cbd1ee9c4c2d9382c5fe691b9cd1c81")
        #expect(
            try Hex.encode(Self.source { Self.other(256) }.bytes(32))
                == "c9c90dfe846d2b08c2905a73ba663dea42ee46d653b735ac0dba2817d8531177")
    }

    @Test("without a second source, the bytes of the first one are returned unchanged")
    func alone() throws {
        #expect(try Self.source(second: nil).bytes(32) == Self.drawn(32))
    }

    @Test("a draw depends on both sources and equals neither", arguments: [12, 16, 32, 64, 200])
    func both(count: Int) throws {
        let draws = try [
            Self.source(3) { Self.other() }.bytes(count),
            Self.source(4) { Self.other() }.bytes(count),
            Self.source(3) { Self.other(32, 2) }.bytes(count),
            Self.source(3) { Self.other(33) }.bytes(count),
            Self.drawn(count),
            Self.other(count),
        ]
        #expect(Set(draws).count == 6)
        #expect(draws.allSatisfy { $0.count == count })
    }

    @Test("the second source is asked for every draw")
    func everyDraw() throws {
        let asked = Mutex(0)
        let source = EntropySource(second: { () throws(PrimitiveError) in
            asked.withLock { $0 += 1 }
            return Self.other()
        })
        for number in 1...3 {
            _ = try source.bytes(12)
            #expect(asked.withLock { $0 } == number)
        }
        #expect(try source.bytes(0).isEmpty)
    }

    @Test("secret draws are mixed in the same way as public ones")
    func secret() throws {
        let arena = try SecretArena([.init(bytes: 64, slots: 1)])
        var secret: SecretBytes = try arena.lend(count: 32)
        try Self.source { Self.other() }.draw(into: &secret)
        #expect(secret.copied() == Self.mixed(Self.drawn(32), Self.other()))
    }

    private func expectFailure(
        _ error: PrimitiveError, _ source: EntropySource, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let arena = try SecretArena([.init(bytes: 64, slots: 1)])
        var secret: SecretBytes = try arena.lend(count: 32)
        do {
            try source.draw(into: &secret)
            Issue.record("the draw passed", sourceLocation: sourceLocation)
        } catch let failure {
            #expect(failure == error, sourceLocation: sourceLocation)
        }
        #expect(secret.copied() == [UInt8](repeating: 0, count: 32), sourceLocation: sourceLocation)
        #expect(throws: error, sourceLocation: sourceLocation) { try source.bytes(32) }
    }

    @Test("if the second source fails, the draw fails and is zeroed")
    func failing() throws {
        try expectFailure(.entropyFailed, Self.source { () throws(PrimitiveError) in throw .entropyFailed })
    }

    @Test("if the second source gives fewer than 32 bytes, the draw fails", arguments: [0, 1, 31])
    func short(count: Int) throws {
        try expectFailure(.entropyFailed, Self.source { Self.other(count) })
    }

    @Test("the second source does not hide that the first one is stuck")
    func stuck() throws {
        let stuck = EntropySource(fill: { $0.update(repeating: 1) }, second: { Self.other() })
        try expectFailure(.entropyFailed, stuck)
        let repeating = Self.source { Self.other() }
        _ = try repeating.bytes(32)
        #expect(throws: PrimitiveError.entropyFailed) { try repeating.bytes(32) }
    }

    @Test("a long draw is mixed in parts of 16,320 bytes", arguments: [16_319, 16_320, 16_321, 32_640, 40_000])
    func long(count: Int) throws {
        let draw = Self.drawn(count)
        let expected = stride(from: 0, to: count, by: 16_320).flatMap { start in
            Self.mixed(Array(draw[start..<min(start + 16_320, count)]), Self.other())
        }
        #expect(try Self.source { Self.other() }.bytes(count) == expected)
    }
}
