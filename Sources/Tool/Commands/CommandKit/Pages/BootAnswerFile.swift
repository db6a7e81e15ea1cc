// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
package import Session

/// The file for the answer to a boot. The answer must not be lost, because a genesis runs only once: it is saved before
/// it is checked, and printed if it cannot be saved.
package enum BootAnswerFile {
    /// Checks before the boot that the file's directory is writable; leaves no file behind.
    package static func demandWritable(_ path: String) throws(CommandFailure) {
        _ = try StagedFile([0].span, for: path, mode: 0o600)
    }

    /// Saves an answer, or prints it if that fails.
    ///
    /// - Returns: what `save` returns.
    package static func keeping(
        _ answer: GatewayAnswer,
        on screen: CommandOutput,
        _ save: () throws -> String?
    ) throws -> String? {
        do {
            return try save()
        } catch let error as CommandFailure {
            try print(answer, on: screen)
            throw error
        }
    }

    /// Checks an answer; if it fails, says where the answer is.
    ///
    /// - Parameter path: where the answer is saved; if nil, a failed answer is printed.
    package static func judging<Result>(
        _ answer: GatewayAnswer,
        savedAs path: String?,
        on screen: CommandOutput,
        _ judge: () async throws -> Result
    ) async throws -> Result {
        do {
            return try await judge()
        } catch let error as CommandFailure {
            if let path {
                screen.remark("The enclave's response is saved in \(path), but it wasn't accepted. Do not use it yet.")
            } else {
                try print(answer, on: screen)
            }
            throw error
        }
    }

    /// Prints JSON unchanged on one line, and only the printable characters of anything else.
    private static func print(_ answer: GatewayAnswer, on screen: CommandOutput) throws(OutputError) {
        screen.remark("The enclave's response wasn't saved to a file. Keep the copy printed on standard output.")
        try screen.json(answer.json ?? TerminalText.printable(String(decoding: answer.body, as: UTF8.self)))
    }
}
