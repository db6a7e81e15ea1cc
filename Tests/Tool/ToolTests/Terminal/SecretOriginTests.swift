// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import SecretMemory
import Testing

@testable import CommandKit
@testable import Session

@Suite("sources of a secret")
struct SecretOriginTests {
    @Test("a dash stands for standard input, and anything else for a file")
    func dash() {
        #expect(SecretOrigin("-") == .standardInput)
        #expect(SecretOrigin("./-") == .file("./-"))
    }

    @Test(
        "an empty file, or one of more than 4096 bytes, is refused",
        arguments: [(Data(), SecretInputError.empty), (Data(repeating: 0x61, count: 4097), .tooLarge)]
    )
    func refused(contents: Data, error: SecretInputError) async throws {
        try await withFile(contents) { path in
            #expect(throws: error) { _ = try SecretOrigin.file(path).read(prompt: "", in: silent) }
        }
    }

    @Test("a file of 4096 bytes is read completely")
    func largest() async throws {
        try await withFile(Data(repeating: 0x61, count: 4096)) { path in
            let count = try SecretOrigin.file(path).read(prompt: "", in: silent).count
            #expect(count == 4096)
        }
    }

    @Test("a missing file or a directory is refused with the system's reason")
    func unreadable() {
        #expect(throws: SecretInputError.unreadable(ENOENT)) {
            _ = try SecretOrigin.file("/nonexistent/file").read(prompt: "", in: silent)
        }
        #expect(throws: SecretInputError.unreadable(EISDIR)) {
            _ = try SecretOrigin.file("/").read(prompt: "", in: silent)
        }
    }

    private var silent: CommandSession {
        CommandSession(
            environment: { _ in nil },
            input: RecordedSession.Input(),
            output: CommandOutput(
                isTerminal: false,
                standardOutput: { _ throws(OutputError) in },
                standardError: { _ throws(OutputError) in }
            ),
            timeLimit: .seconds(1)
        )
    }
}

/// Creates a file with these bytes, and deletes it after the call.
func withFile(_ contents: Data, _ body: (_ path: String) async throws -> Void) async throws {
    let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
    try contents.write(to: file)
    defer { try? FileManager.default.removeItem(at: file) }
    try await body(file.path)
}
