// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import SecretMemory
import Testing

@testable import CommandKit
@testable import Session

@Suite("files of the member commands")
struct MemberFilesTests {
    private func session(piped: [UInt8] = []) -> CommandSession {
        CommandSession(
            environment: { _ in nil },
            input: RecordedSession.Input(piped: piped),
            output: CommandOutput(
                isTerminal: false,
                standardOutput: { _ throws(OutputError) in },
                standardError: { _ throws(OutputError) in }
            ),
            timeLimit: .seconds(1)
        )
    }

    @Test("a file or standard input may have up to 16 MiB")
    func limits() throws {
        let folder = try TrialFolder()
        let most = [UInt8](repeating: 0x20, count: MemberFiles.limit)
        let path = try folder.write(most, "manifest")
        #expect(try MemberFiles.read(path, "manifest", in: session()) == most)
        #expect(try MemberFiles.read("-", "manifest", in: session(piped: most)) == most)
        try folder.write(most + [0x20], "manifest")
        #expect(throws: CommandFailure.failed("The manifest \(path) is longer than 16777216 bytes.")) {
            try MemberFiles.read(path, "manifest", in: session())
        }
        #expect(throws: CommandFailure.failed("The manifest on standard input is longer than 16777216 bytes.")) {
            try MemberFiles.read("-", "manifest", in: session(piped: most + [0x20]))
        }
    }

    @Test("a secret may have up to 4096 bytes")
    func secretLimits() throws {
        let folder = try TrialFolder()
        let most = [UInt8](repeating: 0x61, count: SecretOrigin.limit)
        let path = try folder.write(most, "secret")
        let secret = try MemberFiles.readSecret(path, "share", in: session())
        #expect(secret.count == most.count)
        let piped = try MemberFiles.readSecret("-", "share", in: session(piped: most))
        #expect(piped.withBytes { bytes in bytes.indices.map { bytes[$0] } } == most)
        try folder.write(most + [0x61], "secret")
        #expect(throws: CommandFailure.failed("The share is longer than 4096 bytes.")) {
            _ = try MemberFiles.readSecret(path, "share", in: session())
        }
        #expect(throws: CommandFailure.failed("The share is longer than 4096 bytes.")) {
            _ = try MemberFiles.readSecret("-", "share", in: session(piped: most + [0x61]))
        }
    }

    @Test("an empty secret is refused")
    func empty() throws {
        let folder = try TrialFolder()
        let path = try folder.write("", "secret")
        #expect(throws: CommandFailure.failed("The share is empty.")) {
            _ = try MemberFiles.readSecret(path, "share", in: session())
        }
    }

    @Test("the error names an unreadable file, unless the file should contain a secret")
    func unreadable() {
        #expect(throws: CommandFailure.failed("The manifest /nowhere cannot be read: No such file or directory.")) {
            try MemberFiles.read("/nowhere", "manifest", in: session())
        }
        #expect(throws: CommandFailure.failed("The share cannot be read: Is a directory.")) {
            _ = try MemberFiles.readSecret("/", "share", in: session())
        }
    }

    @Test("a file in UTF-16, which PowerShell writes, is reported as such")
    func utf16() throws {
        let folder = try TrialFolder()
        let path = folder.path(of: "key")
        try Data([0xFF, 0xFE] + Array("04ab\r\n".utf8).flatMap { [$0, 0] }).write(to: URL(filePath: path))
        let hint = "Save the file as UTF-8, then run the command again."
        #expect(throws: CommandFailure.failed("The public key \(path) is saved as UTF-16.", hint: hint)) {
            try MemberFiles.read(path, "public key", in: session())
        }
        #expect(throws: CommandFailure.failed("The secret key is saved as UTF-16.", hint: hint)) {
            _ = try MemberFiles.readSecret(path, "secret key", warning: false, in: session())
        }
    }

    @Test("a hash that begins like a byte order mark is read as it is")
    func rawBytes() throws {
        let hash: [UInt8] = [0xFF, 0xFE] + (1...29) + [0]
        #expect(try MemberFiles.read("-", "message", in: session(piped: hash)) == hash)
    }

    @Test("text loses its byte order mark, and is refused if it has a zero byte or is not UTF-8")
    func text() throws {
        #expect(try MemberFiles.readText("-", "list", in: session(piped: Array("\u{FEFF}März".utf8))) == "März")
        for bytes: [UInt8] in [[0x61, 0, 0x62, 0], [0x4D, 0xE4, 0x72]] {
            let refusal = #expect(throws: CommandFailure.self) {
                try MemberFiles.readText("-", "list", in: session(piped: bytes))
            }
            #expect(refusal?.hint == "Save the file as UTF-8, then run the command again.")
        }
    }

    @Test("only one file can be read from standard input")
    func standardInput() throws {
        try MemberFiles.demandOneStandardInput(["-", nil, "./-"])
        #expect(throws: CommandFailure.misuse("Only one file can be read from standard input.")) {
            try MemberFiles.demandOneStandardInput(["-", nil, "-"])
        }
    }

    @Test("a new directory is accessible only to its owner, and an existing one is used")
    func directory() throws {
        let folder = try TrialFolder()
        let path = folder.path(of: "d")
        #expect(try MemberFiles.makeDirectory(path))
        #expect(try folder.permissions("d") == 0o700)
        #expect(try !MemberFiles.makeDirectory(path))
        let file = try folder.write("", "f")
        #expect(throws: CommandFailure.failed("The directory \(file) cannot be created: File exists.")) {
            _ = try MemberFiles.makeDirectory(file)
        }
    }
}
