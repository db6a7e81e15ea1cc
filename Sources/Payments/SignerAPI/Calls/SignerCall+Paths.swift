// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import TextFormats

extension SignerCall {
    /// A call's path, split at its parameter.
    private struct Pattern {
        let call: SignerCall
        let method: Call.Method
        let start: Substring
        /// nil without a parameter.
        let end: Substring?

        init(_ call: SignerCall) {
            let declaration = call.declaration
            let parts = declaration.path.split(omittingEmptySubsequences: false) { "{}".contains($0) }
            self.call = call
            method = declaration.method
            start = parts[0]
            end = parts.count > 1 ? parts.last : nil
        }

        /// - Returns: the parameter, which is empty without one; nil for another path.
        func match(_ path: Substring) -> Substring? {
            guard let end else { return path == start ? "" : nil }
            guard path.utf8.starts(with: start.utf8), path.dropFirst(start.count).hasSuffix(end) else { return nil }
            let parameter = path.dropFirst(start.count).dropLast(end.count)
            return parameter.contains("/") ? nil : parameter
        }
    }

    private static let patterns = allCases.map(Pattern.init)

    /// The call with this path, and its parameter as it was sent. Only `POST` tells `check`, `confirm` and `recover`
    /// from IDs.
    ///
    /// - Parameter method: if no call with this path has it, the first one is returned.
    package static func find(_ path: Substring, method: Call.Method?) -> (call: SignerCall, parameter: Substring)? {
        let found = patterns.compactMap { pattern in pattern.match(path.isEmpty ? "/" : path).map { (pattern, $0) } }
        return (found.first { $0.0.method == method } ?? found.first).map { ($0.call, $1) }
    }

    /// Its path for a client. Every byte of the parameter is escaped, so that no ID, such as `check` or `..`, reads as
    /// another path.
    package func path(with parameter: String = "") -> String {
        let pattern = Pattern(self)
        return pattern.start + parameter.utf8.map { "%" + Hex.encode([$0]) }.joined() + (pattern.end ?? "")
    }

    /// For metrics and the log, which get no parameter.
    package var label: String {
        switch self {
        case .wallet, .signBatch, .publicKeys: declaration.path
        case .signBytes: String(Pattern(self).start.dropLast())
        case .deposit(.address): "GET \(Pattern(self).start)NUMBER"
        default: "\(declaration.method.rawValue) \(declaration.path.replacing("{id}", with: "ID"))"
        }
    }
}
