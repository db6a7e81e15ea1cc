// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// The lexical rules of Prometheus' text format, version 0.0.4.
enum PrometheusText {
    /// A name of `[a-zA-Z_:][a-zA-Z0-9_:]*`.
    static func metricName(_ label: String) -> String {
        name(label) { $0 == ":" }
    }

    /// A label name of `[a-zA-Z_][a-zA-Z0-9_]*`, except those that histograms and summaries use themselves.
    static func labelName(_ label: String) -> String {
        let name = name(label) { _ in false }
        return name == "le" || name == "quantile" ? name + "_" : name
    }

    private static func name(_ label: String, allowing isAllowed: (Unicode.Scalar) -> Bool) -> String {
        let name = label.unicodeScalars.map { scalar -> UInt8 in
            switch scalar {
            case "a"..."z", "A"..."Z", "0"..."9": UInt8(ascii: scalar)
            default: UInt8(ascii: isAllowed(scalar) ? scalar : "_")
            }
        }
        let needsPrefix = name.first.map { (0x30...0x39).contains($0) } ?? true
        return (needsPrefix ? "_" : "") + String(decoding: name, as: UTF8.self)
    }

    static func escapedHelp(_ help: String) -> String {
        escaped(help, quote: false)
    }

    static func escapedLabelValue(_ value: String) -> String {
        escaped(value, quote: true)
    }

    // By scalar: a quote with a combining mark is a single `Character`, and would not be escaped.
    private static func escaped(_ text: String, quote: Bool) -> String {
        guard !JSONString.isPlain(text) else { return text }
        var escaped = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\\": escaped.append(contentsOf: ["\\", "\\"])
            case "\n": escaped.append(contentsOf: ["\\", "n"])
            case "\"" where quote: escaped.append(contentsOf: ["\\", "\""])
            default: escaped.append(scalar)
            }
        }
        return String(escaped)
    }

    /// The shortest decimal that reads back as the same number, or `NaN`, `+Inf`, `-Inf`.
    static func number(_ value: Double) -> String {
        if value.isNaN { return "NaN" }
        if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
        let text = value.description
        return text.hasSuffix(".0") ? String(text.dropLast(2)) : text
    }
}
