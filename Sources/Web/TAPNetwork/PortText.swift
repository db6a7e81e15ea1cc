// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Splits a text into a host and a port after the last colon.
enum PortText {
    /// The part before the port, including brackets, and the port, or nil if the text has none. Nil for an invalid
    /// text: an unclosed bracket, a bad port, or too many colons.
    static func split(_ text: Substring) -> (host: Substring, port: UInt16?)? {
        let colon = UInt8(ascii: ":")
        var rest = text
        var host = text.prefix { $0 != ":" }
        if text.utf8.first == UInt8(ascii: "[") {
            guard let bracket = text.utf8.firstIndex(of: UInt8(ascii: "]")) else { return nil }
            host = text[...bracket]
        }
        rest = text[host.endIndex...]
        if rest.isEmpty { return (host, nil) }
        guard rest.utf8.first == colon, let port = number(rest.dropFirst()) else { return nil }
        return (host, port)
    }

    /// A decimal number from 1 to 65535, with digits only and without a leading zero.
    static func number(_ text: Substring) -> UInt16? {
        guard text.utf8.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }),
            text.utf8.first != UInt8(ascii: "0")
        else { return nil }
        return UInt16(text)
    }
}
