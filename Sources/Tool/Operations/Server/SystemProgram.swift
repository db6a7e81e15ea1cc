// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import SecretMemory
import Session

/// A program of the operating system, with its arguments. No shell reads them, and secrets pass only through pipes.
struct SystemProgram {
    /// The program failed, or could not be started.
    struct Failure: Error {
        let program: String
        /// The last line of its standard error.
        let cause: String
        /// All of its standard error.
        var details = ""

        func explained(hint: String? = nil) -> CommandFailure { .failed("\(program) failed: \(cause)", hint: hint) }
    }

    /// The most bytes of output.
    private static let limit = 16_384

    private let words: [String]

    init(_ words: String...) {
        self.words = words
    }

    /// Runs it, and returns its standard output.
    @discardableResult
    func run(input: [UInt8] = []) throws(Failure) -> [UInt8] {
        try run(secret: input.span)
    }

    /// The same with a secret as its input.
    func run(secret: borrowing Span<UInt8>) throws(Failure) -> [UInt8] {
        let output = try runForSecret(input: secret)
        return output.withBytes { bytes in bytes.indices.map { bytes[$0] } }
    }

    /// The same, with the output in locked memory.
    ///
    /// - Parameter input: at most a page, so that a pipe takes it before the program reads.
    func runForSecret(input: borrowing Span<UInt8>) throws(Failure) -> SecretBytes {
        let pipes = (input: try makePipe(), output: try makePipe(), error: try makePipe())
        defer { for end in [pipes.output.reading, pipes.error.reading] { close(end) } }
        // The pointer is valid for its count during the call.
        let written = unsafe input.withUnsafeBytes { unsafe write(pipes.input.writing, $0.baseAddress, $0.count) }
        close(pipes.input.writing)
        guard written == input.count else { throw failure(EIO) }
        let process = try start(streams: [pipes.input.reading, pipes.output.writing, pipes.error.writing])
        let output: SecretBytes
        do {
            output = try FileDescriptor(number: pipes.output.reading).readSecret(limit: Self.limit)
        } catch {
            throw Failure(program: words[0], cause: "its output cannot be read")
        }
        let remarks = (try? FileDescriptor(number: pipes.error.reading).read(limit: MemberFiles.limit)) ?? []
        var status: CInt = -1
        // The pointer to the status is valid during the call.
        while unsafe waitpid(process, &status, 0) < 0, errno == EINTR {}
        guard status == 0 else {
            let details = String(decoding: remarks, as: UTF8.self)
            let last = details.split(whereSeparator: \.isNewline).last
            throw Failure(program: words[0], cause: String(last ?? "no error message"), details: details)
        }
        return output
    }

    private func makePipe() throws(Failure) -> (reading: CInt, writing: CInt) {
        var ends: [CInt] = [-1, -1]
        // The array has room for both ends.
        guard unsafe pipe(&ends) == 0 else { throw failure(errno) }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        return (ends[0], ends[1])
    }

    /// Closes the streams in this process. All structures and texts live until the program has its copies.
    private func start(streams: [CInt]) throws(Failure) -> pid_t {
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        for (number, stream) in streams.enumerated() {
            unsafe posix_spawn_file_actions_adddup2(&actions, stream, CInt(number))
        }
        // Swift's threads block signals. The attributes begin with an empty mask, so Ctrl-C ends the program too.
        var attributes = posix_spawnattr_t()
        unsafe posix_spawnattr_init(&attributes)
        unsafe posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK))
        var arguments: [UnsafeMutablePointer<CChar>?] = unsafe []
        for word in words { unsafe arguments.append(strdup(word)) }
        unsafe arguments.append(nil)
        var process: pid_t = 0
        // The environment is empty, as that of the unit that must decrypt what systemd-creds encrypts here.
        let code = unsafe posix_spawnp(&process, words[0], &actions, &attributes, arguments, [nil])
        unsafe posix_spawn_file_actions_destroy(&actions)
        unsafe posix_spawnattr_destroy(&attributes)
        for index in words.indices { unsafe free(arguments[index]) }
        for stream in streams { close(stream) }
        guard code == 0 else { throw failure(code) }
        return process
    }

    private func failure(_ code: CInt) -> Failure {
        Failure(program: words[0], cause: CommandFailure.system("it cannot be started", code).sentence)
    }
}
