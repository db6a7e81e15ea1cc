// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// `HOST` or `HOST:PORT`, as in a URL. It doesn't check the host's characters.
package struct HostAndPort: Sendable {
    /// Without brackets.
    package let host: String
    /// Whether the host is in brackets, as an IPv6 address must be.
    package let isBracketed: Bool
    package let port: UInt16?

    /// nil for an unclosed bracket, too many colons, or a port that is not a number from 1 to 65535.
    package init?(_ text: Substring, allowingLeadingZeros: Bool = false) {
        let (bytes, colon) = (text.utf8, UInt8(ascii: ":"))
        var rest: Substring.UTF8View
        isBracketed = bytes.first == UInt8(ascii: "[")
        if isBracketed {
            guard let end = bytes.firstIndex(of: UInt8(ascii: "]")) else { return nil }
            host = String(decoding: bytes[..<end].dropFirst(), as: UTF8.self)
            rest = bytes[end...].dropFirst()
        } else {
            host = String(decoding: bytes.prefix { $0 != colon }, as: UTF8.self)
            rest = bytes.drop { $0 != colon }
        }
        guard let separator = rest.popFirst() else {
            port = nil
            return
        }
        guard separator == colon, rest.allSatisfy((UInt8(ascii: "0")...UInt8(ascii: "9")).contains),
            allowingLeadingZeros || rest.first != UInt8(ascii: "0"),
            let number = UInt16(String(decoding: rest, as: UTF8.self)), number > 0
        else { return nil }
        port = number
    }
}
