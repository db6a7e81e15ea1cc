// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@Suite("hexadecimal in a saved file")
struct SavedHexTests {
    private func read(_ text: String, count: Int) -> (bytes: [UInt8], isRead: Bool) {
        var bytes = [UInt8](repeating: 0xAA, count: count)
        var span = bytes.mutableSpan
        let isRead = SavedHex.decode(Array(text.utf8).span, into: &span)
        return (bytes, isRead)
    }

    @Test(
        "a byte order mark, a 0x prefix, white space and line endings are skipped",
        arguments: [
            "00ff7a", "0x00FF7A", "\u{FEFF}00ff7a\r\n", "\u{FEFF} 0x00ff7a\n", "00ff\n7a\n", "0\t0 f\r\nf7 a",
            "\n\n00ff7a",
        ]
    )
    func read(text: String) {
        let file = Array(text.utf8)
        let (count, bytes) = (SavedHex.digitCount(file.span), SavedHex.decode(file.span))
        #expect(count == 6)
        #expect(bytes == [0, 0xFF, 0x7A])
        #expect(read(text, count: 3) == ([0, 0xFF, 0x7A], true))
        let starts: [[UInt8]] = [[], [0, 0xFF], [0, 0xFE], [0, 0xFF, 0x7A, 0]]
        #expect(starts.map { SavedHex.begins(file.span, with: $0) } == [true, true, false, false])
    }

    @Test(
        "invalid hexadecimal, or a wrong length, is refused and leaves only zeros",
        arguments: ["00ff7", "00ff7g", "00,ff,7", "00ff7a00", "0x0x00", "00 0xff", "\u{FEFF}\u{FEFF}00f", ""]
    )
    func refused(text: String) {
        #expect(read(text, count: 3) == ([0, 0, 0], false))
    }
}
