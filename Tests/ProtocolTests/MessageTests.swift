// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ProcessKit
import Testing
import VectorKit

@testable import Protocol

@Suite("messages")
struct MessageTests {
    private static let rounds = 50

    /// Reads a message completely, as its operation does.
    private func read(_ plain: [UInt8], secretCount: Int) throws(FrameError) -> Message? {
        try Message(plain: plain, secretCount: secretCount).read()
    }

    /// Reads arbitrary bytes. A request must read the same again once it is written.
    private func expectRefusedOrCanonical(_ bytes: [UInt8], secretCount: Int) throws {
        do throws(FrameError) {
            guard let message = try read(bytes, secretCount: secretCount), case .request = message else { return }
            #expect(try read(message.encoded(secretCount: secretCount), secretCount: secretCount) == message)
        } catch {
            #expect(error == .malformed || error == .unknownField)
        }
    }

    @Test("every message is read as it was written", arguments: 1...4 as ClosedRange<UInt64>)
    func roundTrip(seed: UInt64) throws {
        var samples = MessageSamples(seed: seed)
        for sample in samples.messages(rounds: Self.rounds) {
            let encoded = try sample.encoded()
            #expect(try read(encoded, secretCount: sample.secretCount) == sample.message)
        }
    }

    @Test("a message that is cut off at any byte is never read as the whole one")
    func truncated() throws {
        var samples = MessageSamples(seed: 5)
        for sample in samples.messages(rounds: 5) {
            let encoded = try sample.encoded()
            for count in encoded.indices {
                let cut = try? read(Array(encoded.prefix(count)), secretCount: sample.secretCount)
                #expect(cut != sample.message, "\(sample) cut to \(count)")
            }
        }
    }

    @Test("a message with one changed byte is refused, or decoded as exactly one message")
    func everyByteReplaced() throws {
        var samples = MessageSamples(seed: 7)
        for sample in samples.messages(rounds: 1) {
            let encoded = try sample.encoded()
            for place in encoded.indices.prefix(64) {
                // The fuzz target tries all values; these are the ends of ranges, and the neighbours of what was there.
                for value in [0, 1, 0x7F, 0x80, 0xFF, encoded[place] &+ 1, encoded[place] &- 1, encoded[place] ^ 0x40] {
                    var changed = encoded
                    changed[place] = value
                    try expectRefusedOrCanonical(changed, secretCount: sample.secretCount)
                }
            }
        }
    }

    @Test("a message with random changes is refused, or decoded as exactly one message")
    func randomBytesReplaced() throws {
        var samples = MessageSamples(seed: 8)
        var generator = SeededGenerator(seed: 9)
        for sample in samples.messages(rounds: 20) {
            let encoded = try sample.encoded()
            for _ in 0..<20 {
                var changed = encoded
                for _ in 0..<Int.random(in: 1...3, using: &generator) {
                    changed[Int.random(in: changed.indices, using: &generator)] = .random(
                        in: 0...255, using: &generator)
                }
                try expectRefusedOrCanonical(changed, secretCount: sample.secretCount)
            }
        }
    }

    @Test("random bytes are refused, or decoded as exactly one message")
    func noise() throws {
        var generator = SeededGenerator(seed: 10)
        for _ in 0..<RunLength.of(short: 1000, long: 20_000) {
            var bytes = (0..<Int.random(in: 0...60, using: &generator)).map { _ in
                UInt8.random(in: 0...255, using: &generator)
            }
            if !bytes.isEmpty { bytes[0] = .random(in: 0...6, using: &generator) }
            try expectRefusedOrCanonical(
                bytes, secretCount: Int.random(in: 0...40, using: &generator))
        }
    }

    @Test("secrets that do not exactly fill their fields cannot be written, or read in a request")
    func secretCounts() throws {
        var samples = MessageSamples(seed: 11)
        for sample in samples.messages(rounds: 50) {
            let encoded = try sample.encoded()
            for wrong in [sample.secretCount + 1, sample.secretCount - 1, 0, Int.max]
            where wrong >= 0 && wrong != sample.secretCount {
                #expect(throws: FrameError.malformed, "\(sample) with \(wrong)") {
                    try sample.message.encoded(secretCount: wrong)
                }
                guard case .request = sample.message else { continue }
                #expect(throws: FrameError.malformed, "\(sample) with \(wrong)") {
                    try read(encoded, secretCount: wrong)
                }
            }
        }
    }

    @Test("the secrets of a message follow each other without gaps")
    func secretPlaces() throws {
        let result = SeedResult(
            strength: .bits128,
            language: .english,
            phrase: SecretField(count: 70),
            entropy: SecretField(count: 16),
            seed: SecretField(count: 64)
        )
        let encoded = try Message.reply(identifier: 1, Payload(.generateSeed, result: result)).encoded(secretCount: 150)
        guard case .reply(1, let payload) = try Message(plain: encoded, secretCount: 150) else {
            Issue.record("unexpected message")
            return
        }
        let read = try payload.result(of: .generateSeed)
        #expect(read.phrase.range == 0..<70)
        #expect(read.entropy.range == 70..<86)
        #expect(read.seed?.range == 86..<150)
    }

    @Test("a request identifier must have 1 to 128 bytes", arguments: [0, 1, 128, 129, 1000])
    func requestIdentifier(count: Int) throws {
        let head = RequestHead(
            identifier: 1, deadlineMilliseconds: 1, requestIdentifier: String(repeating: "a", count: count))
        let encoded = try Message.request(head, Payload(.info, request: NoFields())).encoded()
        if (1...128).contains(count) {
            #expect(try Message(plain: encoded, secretCount: 0) == .request(head, Payload(.info, request: NoFields())))
        } else {
            #expect(throws: FrameError.malformed) { try Message(plain: encoded, secretCount: 0) }
        }
    }

    @Test(
        "a request with an unknown operation keeps its head, whatever follows",
        arguments: [0, 100, 101, 200, 255] as [UInt8])
    func unknownOperation(tag: UInt8) throws {
        let head = RequestHead(identifier: 9, deadlineMilliseconds: 8, requestIdentifier: "r")
        var encoded = try Message.request(head, Payload(.info, request: NoFields())).encoded()
        encoded[encoded.count - 1] = tag
        guard case .request(head, let payload) = try Message(plain: encoded + [1, 2, 3], secretCount: 77) else {
            Issue.record("unexpected message")
            return
        }
        #expect(payload.tag == tag)
        #expect(Operations.all.allSatisfy { $0.tag != tag })
        #expect(throws: FrameError.malformed) { try Message.request(head, payload).encoded(secretCount: 77) }
    }

    @Test("the head of a request is found even if the rest cannot be read")
    func headOfPrefix() throws {
        let head = RequestHead(identifier: 9, deadlineMilliseconds: 8, requestIdentifier: "request")
        let whole = try Message.request(head, Payload(.info, request: NoFields())).encoded()
        #expect(Message.requestHead(ofPlainPrefix: whole + [0xFF]) == head)
        #expect(Message.requestHead(ofPlainPrefix: Array(whole.dropLast())) == head)
        #expect(Message.requestHead(ofPlainPrefix: Array(whole.dropLast(2))) == nil)
        #expect(Message.requestHead(ofPlainPrefix: try Message.cancel(identifier: 9).encoded()) == nil)
        #expect(Message.requestHead(ofPlainPrefix: []) == nil)
    }

    @Test(
        "the name of a state must match byte for byte, not just as equivalent Unicode",
        arguments: Phase.allCases.filter { $0.rawValue.contains("K") })
    func equivalentText(phase: Phase) throws {
        // The Kelvin sign is canonically equivalent to K, so Swift's == treats them as equal.
        let name = phase.rawValue
        let other = String(name.map { $0 == "K" ? "\u{212A}" : $0 })
        #expect(other == name)
        let encoded = try Message.reply(identifier: 1, Payload(refusal: EnclaveError(wrongState: phase, allowed: [])))
            .encoded()
        let place = try #require(encoded.indices.first { encoded[$0...].starts(with: name.utf8) })
        var changed = encoded
        changed.replaceSubrange(place..<(place + name.utf8.count), with: other.utf8)
        changed[place - 4] = UInt8(other.utf8.count)
        #expect(throws: FrameError.malformed) { try read(changed, secretCount: 0) }
    }
}
