// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
import TextFormats

/// The measurements of a release, from its file: lines for PCR0, PCR1 and PCR2, each with the value before the name, or
/// the JSON output of `nitro-cli build-enclave`.
package struct PCRFile: Equatable, Sendable {
    /// 48 bytes each.
    package let pcr0: [UInt8]
    package let pcr1: [UInt8]
    package let pcr2: [UInt8]

    /// Reads lines with a value and a name, or an object `Measurements` with a member for each name. Blank lines are
    /// skipped, and lines after the third are ignored.
    ///
    /// - Throws: ``QuorumError/malformedManifest`` if a line or its name is invalid; ``QuorumError/malformedHex`` if a
    ///   value is not 96 digits.
    package init(parsing bytes: [UInt8]) throws(QuorumError) {
        let json = try? JSONValue(parsing: bytes)
        let values = if let json { try Self.values(in: json) } else { try Self.values(inLines: bytes) }
        let registers = values.compactMap { $0.utf8.count == 2 * PCR.byteCount ? Hex.decode($0) : nil }
        guard registers.count == 3, registers.allSatisfy({ $0.count == PCR.byteCount }) else { throw .malformedHex }
        (pcr0, pcr1, pcr2) = (registers[0], registers[1], registers[2])
    }

    private static let names = ["PCR0", "PCR1", "PCR2"]

    private static func values(in json: JSONValue) throws(QuorumError) -> [String] {
        let measurements = try json.required("Measurements")
        return try names.map { (name) throws(QuorumError) in try measurements.required(name).text() }
    }

    private static func values(inLines bytes: [UInt8]) throws(QuorumError) -> [String] {
        guard let lines = try? SavedText.lines(of: bytes.span) else { throw .malformedManifest }
        let words = lines.map { bytes[$0].split(whereSeparator: SavedText.isWhiteSpace) }.filter { !$0.isEmpty }
        guard words.count >= 3 else { throw .malformedManifest }
        return try zip(words, names).map { (words, name) throws(QuorumError) in
            guard words.count == 2, words[1].elementsEqual(name.utf8) else { throw .malformedManifest }
            return String(decoding: words[0], as: UTF8.self)
        }
    }
}
