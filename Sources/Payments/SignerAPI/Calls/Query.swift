// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

/// The query of a URL.
struct Query {
    private var values: [String: String] = [:]

    /// - Parameter names: the only ones that it may have.
    init(_ text: Substring, names: [String]) throws(RequestError) {
        for pair in text.split(separator: "&") {
            let name = pair.prefix { $0 != "=" }
            guard names.contains(String(name)) else {
                guard names.count > 1 else {
                    throw RequestError(.unknownField, message: "The only query parameter allowed is \(names.joined()).")
                }
                let list = names.dropLast().joined(separator: ", ") + " and \(names.last ?? "")"
                throw RequestError(.unknownField, message: "The only query parameters allowed are \(list).")
            }
            let value = String(pair[name.endIndex...].dropFirst())
            if let earlier = values.updateValue(value, forKey: String(name)), earlier != value {
                throw RequestError(.duplicateKey, String(name), "must be sent only once")
            }
        }
    }

    /// Writes those parameters that have a value.
    static func text(of parameters: [(name: String, value: String?)]) -> String {
        func escaped(_ byte: UInt8) -> String {
            let character = Character(Unicode.Scalar(byte))
            let isPlain = character.isASCII && (character.isLetter || character.isNumber || character == "_")
            return isPlain ? String(character) : "%" + Hex.encode([byte])
        }
        let pairs = parameters.compactMap { name, value in value.map { "\(name)=\($0.utf8.map(escaped).joined())" } }
        return pairs.joined(separator: "&")
    }

    subscript(name: String) -> String? { values[name] }

    /// Decodes it as a form does, so `+` is a space.
    func text(_ name: String, percentDecoded: (String) -> String?) throws(RequestError) -> String? {
        guard let text = values[name] else { return nil }
        guard let decoded = percentDecoded(text.replacing("+", with: " ")) else {
            throw RequestError(.badEncoding, name, "must be percent-encoded UTF-8")
        }
        return decoded
    }

    func number(_ name: String, in limits: ClosedRange<Int64> = .min ... .max) throws(RequestError) -> Int64? {
        guard let text = values[name] else { return nil }
        guard let number = Int64(text) else { throw RequestError(.wrongType, name, "must be a number") }
        guard limits.contains(number) else {
            throw RequestError(.outOfRange, name, "must be from \(limits.lowerBound) to \(limits.upperBound)")
        }
        return number
    }
}
