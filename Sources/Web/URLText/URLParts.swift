// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// `http://` or `https://`, an authority, and the rest of a URL.
///
/// It only splits the text. Each kind of address then says which schemes, hosts and paths it accepts.
package struct URLParts: Sendable {
    /// As it is written, in any case.
    package let scheme: Substring
    package let authority: Substring
    /// Empty, or all from the first slash on.
    package let path: Substring

    /// nil for another scheme.
    package init?(_ text: String) {
        guard let separator = text.firstRange(of: "://") else { return nil }
        scheme = text[..<separator.lowerBound]
        authority = text[separator.upperBound...].prefix { $0 != "/" }
        path = text[authority.endIndex...]
        guard ["http", "https"].contains(scheme.lowercased()) else { return nil }
    }

    package var isEncrypted: Bool { scheme.lowercased() == "https" }
}
