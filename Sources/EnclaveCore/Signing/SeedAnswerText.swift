// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Protocol
import SecretMemory
import SeedWords
import TextFormats

/// The JSON that the gateway answers in the clear, written in locked memory. The gateway's fields are declared in
/// `GenerateSeed.answer`.
enum SeedAnswerText {
    /// Room for the longest phrase with its entropy and seed. Spaces fill what is left, because the length of the
    /// encrypted text would tell the gateway something about the words.
    private static let secretRoom = 1024

    /// Writes the text.
    ///
    /// - Throws: ``EnclaveError/Code/outOfSecureMemory``.
    static func text(of seed: borrowing GeneratedSeed, for delivery: PhraseDelivery) throws(EnclaveError) -> SecretBytes
    {
        let (head, middle) = (Array(#"{"seed_phrase":""#.utf8), Array(#"","entropy":""#.utf8))
        let strength = seed.mnemonic.strength
        let numbers = Array(#"","strength":\#(strength.rawValue),"word_count":\#(strength.wordCount)"#.utf8)
        let (seedHead, seedEnd) = (Array(#","seed":""#.utf8), Array("\"".utf8))
        let rest = facts(about: delivery)
        let secretCount = seed.phrase.count + 2 * strength.entropyBytes + 2 * SeedStretching.seedBytes
        let frame = head.count + middle.count + numbers.count + seedHead.count + seedEnd.count + rest.count
        var text = try LockedText(capacity: max(secretCount, Self.secretRoom) + frame)
        text.append(head.span)
        seed.phrase.withBytes { text.append($0) }
        text.append(middle.span)
        seed.mnemonic.withEntropy { text.append(digitsOf: $0) }
        text.append(numbers.span)
        seed.withSeed { seed in
            text.append(seedHead.span)
            text.append(digitsOf: seed)
            text.append(seedEnd.span)
        }
        text.append(rest.span)
        return text.finished()
    }

    /// The fields after the secrets, and the end of the object.
    private static func facts(about delivery: PhraseDelivery) -> [UInt8] {
        var text: [UInt8] = []
        func add(_ name: String, _ value: String?) {
            guard let value else { return }
            text += Array(",\"\(name)\":".utf8)
            JSONString.append(value, to: &text)
        }
        add("language", delivery.language?.rawValue)
        add("seed_type", delivery.origin?.type)
        add("seed_data", delivery.origin?.data)
        text += Array(",\"deterministic\":\(delivery.origin != nil)".utf8)
        let isSpaced = delivery.passphrase?.withBytes { SeedHint.hasOuterSpace($0) } ?? false
        add("hint", SeedHint.text(origin: delivery.origin.map { ($0.type, $0.data) }, passphrase: isSpaced))
        text.append(UInt8(ascii: "}"))
        return text
    }
}

/// A text that grows in locked memory of a fixed size.
private struct LockedText: ~Copyable {
    private var memory: SecretBytes
    private var count = 0

    /// - Parameter capacity: at least the final number of bytes.
    init(capacity: Int) throws(EnclaveError) {
        do {
            memory = try SecretBytes(guardedCount: capacity)
        } catch {
            throw EnclaveError(lower: error)
        }
    }

    mutating func append(_ text: borrowing Span<UInt8>) {
        let start = count
        memory.withMutableBytes { $0.copy(text, at: start) }
        count += text.count
    }

    /// Appends bytes as hexadecimal digits.
    mutating func append(digitsOf bytes: borrowing Span<UInt8>) {
        let range = count..<(count + 2 * bytes.count)
        memory.withMutableBytes { memory in
            var digits = memory._mutatingExtracting(range)
            Hex.encode(bytes, into: &digits)
        }
        count = range.upperBound
    }

    /// The text, with spaces up to its capacity.
    consuming func finished() -> SecretBytes {
        append([UInt8](repeating: UInt8(ascii: " "), count: memory.count - count).span)
        return memory
    }
}
