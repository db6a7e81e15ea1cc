// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Reads the headers about the type of the body, and the wanted type of errors.
enum MediaType {
    /// Whether `Content-Type` is `application/json`, or its older name `text/json`, without a charset or with one of
    /// the spellings of UTF-8.
    static func isJSON(_ fields: ClientHead.Fields) -> Bool {
        guard fields.contentTypeCount == 1, let value = fields.contentType else { return false }
        if value == "application/json" { return true }
        let parts = value.lowercased().split(separator: ";", omittingEmptySubsequences: false).map(trimmed)
        guard parts[0] == "application/json" || parts[0] == "text/json" else { return false }
        return parts.dropFirst().allSatisfy { part in
            guard let sign = part.firstIndex(of: "="), trimmed(part[..<sign]) == "charset" else { return true }
            let charset = trimmed(part[sign...].dropFirst())
            return ["utf-8", "utf8", "\"utf-8\"", "\"utf8\"", "'utf-8'", "'utf8'"].contains(charset)
        }
    }

    /// Whether `Content-Encoding` says that the body is compressed or otherwise encoded.
    static func isEncoded(_ fields: ClientHead.Fields) -> Bool {
        guard let value = fields.contentEncoding else { return false }
        return value.split(separator: ",").contains { !["", "identity"].contains(trimmed($0).lowercased()) }
    }

    /// Whether `Accept` asks for `application/problem+json`.
    static func wantsProblem(_ fields: ClientHead.Fields) -> Bool {
        (fields.accept ?? "").split(separator: ",").contains { range in
            let parts = range.split(separator: ";").map(trimmed)
            guard parts.first?.lowercased() == "application/problem+json" else { return false }
            return !parts.dropFirst().contains { isZeroQuality($0.lowercased()) }
        }
    }

    private static func isZeroQuality(_ parameter: String) -> Bool {
        parameter.hasPrefix("q=") && (Double(parameter.dropFirst(2)) ?? 1) == 0
    }

    private static func trimmed(_ text: Substring) -> Substring {
        var text = text.drop { $0 == " " || $0 == "\t" }
        while text.last == " " || text.last == "\t" { text.removeLast() }
        return text
    }
}
