// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CQRCode

/// A QR code for a terminal.
package struct QRCode {
    /// The light modules around the code (ISO/IEC 18004).
    private static let margin: Int32 = 4
    /// Black on white in every colour scheme: not all cameras read an inverted code.
    private static let colours = "\u{1B}[38;5;16;48;5;231m"
    private static let usualColours = "\u{1B}[0m"

    private let code: [UInt8]

    /// nil if no code holds that much.
    package init?(_ text: String) {
        var scratch = [UInt8](repeating: 0, count: Int(renclave_qrcode_bytes))
        var code = scratch
        // The text is copied for the call, and both buffers have the size for the largest code.
        let fits = unsafe qrcodegen_encodeText(
            text, &scratch, &code, qrcodegen_Ecc_LOW, qrcodegen_VERSION_MIN, qrcodegen_VERSION_MAX, qrcodegen_Mask_AUTO,
            true)
        guard fits else { return nil }
        self.code = code
    }

    /// Lines with escape sequences. Each character has two modules, one above the other.
    package var picture: String {
        // The buffer has a whole code.
        let size = unsafe qrcodegen_getSize(code)
        let places = (-Self.margin)..<(size + Self.margin)
        return stride(from: places.lowerBound, to: places.upperBound, by: 2).map { row in
            Self.colours + String(places.map { character(column: $0, row: row) }) + Self.usualColours + "\n"
        }.joined()
    }

    private func character(column: Int32, row: Int32) -> Character {
        // The library reads each module outside the code as light.
        switch unsafe (qrcodegen_getModule(code, column, row), qrcodegen_getModule(code, column, row + 1)) {
        case (true, true): "█"
        case (true, false): "▀"
        case (false, true): "▄"
        case (false, false): " "
        }
    }
}
