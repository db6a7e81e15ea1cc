// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension Substring {
    /// The bytes of a part of a URL (RFC 3986); nil if a percent sign lacks its two digits.
    package var percentDecoded: [UInt8]? {
        let parts = split(separator: "%", omittingEmptySubsequences: false)
        var bytes = Array(parts[0].utf8)
        for part in parts.dropFirst() {
            let digits = part.prefix(2)
            guard digits.count == 2, digits.allSatisfy(\.isHexDigit), let byte = UInt8(digits, radix: 16) else {
                return nil
            }
            bytes += [byte] + part.dropFirst(2).utf8
        }
        return bytes
    }
}
