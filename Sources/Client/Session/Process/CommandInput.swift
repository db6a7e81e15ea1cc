// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SecretMemory

/// Input that must not be passed as an argument, such as secrets.
package protocol CommandInput: Sendable {
    /// Whether standard input is a terminal.
    var isTerminal: Bool { get }

    /// Reads standard input to its end.
    ///
    /// - Parameter limit: The most bytes to accept.
    func read(limit: Int) throws(SecretInputError) -> [UInt8]

    /// Reads standard input to its end, into locked memory.
    func secret(limit: Int) throws(SecretInputError) -> SecretBytes

    /// Reads text typed at the terminal without showing it. The last line end is removed.
    ///
    /// - Parameters:
    ///   - limit: The most bytes to accept.
    ///   - isWhole: Whether the text is complete; called at the end of each line.
    func hiddenText(
        limit: Int, isWhole: (borrowing Span<UInt8>) -> Bool
    ) throws(SecretInputError) -> SecretBytes

    /// Reads a line typed at the terminal, which is shown. The line end is removed.
    ///
    /// - Parameter limit: The most bytes to accept.
    func line(limit: Int) throws(SecretInputError) -> [UInt8]
}

/// Why a secret could not be read.
package enum SecretInputError: Error, Equatable {
    /// The system's error number.
    case unreadable(Int32)
    /// Longer than the limit.
    case tooLarge
    case notUTF8
    /// UTF-16, as some Windows programs save text.
    case utf16
    /// Nothing, or only a line end.
    case empty
    /// Ctrl-C, or the end of the input, at a prompt.
    case cancelled
    /// An arrow key or similar, which would become part of the secret without being seen.
    case controlKey
    /// A control character in a file.
    case controlCharacter
    /// More than one line in a file, even if the other lines are empty.
    case secondLine
}

extension SecretInputError {
    /// The error message.
    ///
    /// - Parameters:
    ///   - subject: the subject of the sentence, such as "The passphrase" or "The manifest m.json".
    ///   - limit: the limit that applied, in bytes.
    package func failure(of subject: String, limit: Int = SecretOrigin.limit) -> CommandFailure {
        switch self {
        case .unreadable(let code): .system("\(subject) cannot be read", code)
        case .tooLarge: .failed("\(subject) is longer than \(limit) bytes.")
        case .notUTF8: .failed("\(subject) is not UTF-8 text.", hint: Self.saveAsUTF8)
        case .utf16: .failed("\(subject) is saved as UTF-16.", hint: Self.saveAsUTF8)
        case .empty: .failed("\(subject) is empty.")
        case .cancelled: .failed("Cancelled. Nothing was changed.")
        case .controlKey:
            .failed(
                "\(subject) cannot contain special keys, such as arrow keys.",
                hint: "Type it again. Backspace deletes one character, Ctrl-U deletes everything."
            )
        case .controlCharacter:
            .failed("\(subject) contains a control character, which cannot be typed.", hint: "Remove it from the file.")
        case .secondLine:
            .failed(
                "\(subject) has more than one line.",
                hint: """
                    Save it as a single line in a new file. If you created a wallet with the old file, keep that file \
                    too.
                    """
            )
        }
    }

    private static let saveAsUTF8 = "Save the file as UTF-8, then run the command again."
}
