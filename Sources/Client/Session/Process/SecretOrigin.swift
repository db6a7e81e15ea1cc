// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SecretMemory

/// Where a secret comes from. Arguments and the environment are never used, because other users can read both.
package enum SecretOrigin: Equatable, Sendable {
    case file(String)
    /// Standard input to its end. If it is a terminal, the secret is asked for as with ``terminal``.
    case standardInput
    /// Text typed at a prompt, not shown.
    case terminal

    /// The most bytes that are read from any origin.
    package static let limit = 4096

    /// - Parameter name: A path, or `-` for standard input.
    package init(_ name: String) {
        self = MemberFiles.isStandardInput(name) ? .standardInput : .file(name)
    }

    /// Reads the secret unchanged.
    ///
    /// - Parameters:
    ///   - prompt: The prompt at a terminal.
    ///   - isWhole: Whether the typed lines are complete; by default after the first line.
    /// - Returns: at least one byte.
    package func read(
        prompt: String,
        isWhole: (borrowing Span<UInt8>) -> Bool = { _ in true },
        in session: any ToolSession
    ) throws(SecretInputError) -> SecretBytes {
        let secret = try contents(prompt: prompt, isWhole: isWhole, in: session)
        guard secret.count > 0 else { throw .empty }
        return secret
    }

    private func contents(
        prompt: String,
        isWhole: (borrowing Span<UInt8>) -> Bool,
        in session: any ToolSession
    ) throws(SecretInputError) -> SecretBytes {
        switch self {
        case .file(let path):
            let file = try ReadableFile(path)
            defer { file.close() }
            return try file.descriptor.readSecret(limit: Self.limit)
        case .standardInput where !session.input.isTerminal:
            return try session.input.secret(limit: Self.limit)
        case .standardInput, .terminal:
            return try session.askForSecret(prompt, limit: Self.limit, isWhole: isWhole)
        }
    }
}
