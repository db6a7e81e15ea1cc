// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TAPNetwork
import Testing
import VectorKit

/// Values from texts that are known to be valid.
func address(_ text: String) throws -> IPAddress { try #require(IPAddress(text: text)) }
func hostName(_ text: String) throws -> HostName { try #require(HostName(text: text)) }
func page(_ text: String) throws -> WebAddress { try #require(WebAddress(text: text)) }

/// Damaged variants of some bytes: every truncation, every byte changed in five ways, and copies with several random
/// changes.
func mutations(of bytes: [UInt8], seed: UInt64) -> [[UInt8]] {
    var generator = SeededGenerator(seed: seed)
    var all = bytes.indices.map { Array(bytes.prefix($0)) }
    for index in bytes.indices {
        for value in [0, 0xFF, bytes[index] ^ 0x80, bytes[index] &+ 1, bytes[index] &- 1] {
            var changed = bytes
            changed[index] = value
            all.append(changed)
        }
    }
    for _ in 0..<2000 {
        var changed = bytes
        for _ in 0..<Int.random(in: 1...8, using: &generator) {
            changed[Int.random(in: changed.indices, using: &generator)] = .random(in: 0...255, using: &generator)
        }
        all.append(changed)
    }
    return all
}
