// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What a signer tells approvers at the start of a payment's note, as `[TAG: DETAIL]`. They sign it with the note.
package enum NoteMark: String, CaseIterable, Sendable {
    /// The detail is the earlier terms, such as `was 260.82 USDC to 0x…`.
    case corrected = "Corrected"
    /// The detail is the doubt about the recipient, as a sentence.
    case doubt = "Check"

    /// The mark as a note has it. Its detail can neither close it nor open another one.
    package func text(_ detail: String) -> String {
        let scalars = detail.unicodeScalars.map { $0 == "[" ? "(" : $0 == "]" ? ")" : String($0) }
        return "[\(rawValue): \(scalars.joined())]"
    }
}
