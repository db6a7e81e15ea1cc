// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import FoundationEssentials
import Glibc
import Session

/// The executables that the demo runs.
struct DemoPrograms {
    let tool: String
    let enclave: String
    let gateway: String

    /// Takes those beside this executable, which are of the same build, or else those in `PATH`.
    init(in session: CommandSession) throws(CommandFailure) {
        guard let tool = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe") else {
            throw .failed("The demo cannot find its own executable.", hint: "Mount /proc.")
        }
        let beside = "/" + tool.split(separator: "/").dropLast().joined(separator: "/")
        let searched = (session.environment("PATH") ?? "").split(separator: ":").map(String.init)
        // The demo changes its directory, so it cannot use a relative path.
        let folders = [beside] + searched.filter { $0.hasPrefix("/") }
        self.tool = tool
        enclave = try Self.find("renclave-enclave-dev", in: folders)
        gateway = try Self.find("renclave-host", in: folders)
    }

    private static func find(_ name: String, in folders: [String]) throws(CommandFailure) -> String {
        let paths = folders.map { Directory.path(of: name, in: $0) }
        guard let path = paths.first(where: { FileManager.default.isExecutableFile(atPath: $0) }) else {
            throw .failed(
                "The demo needs \(name), which isn't in the same directory as renclave or in PATH.",
                hint: "Install the renclave-server package. In a source checkout, run: make demo")
        }
        return path
    }
}

/// A child process without input, whose output goes to a file.
final class DemoProcess {
    /// The executable's name, for messages.
    let name: String
    private let identifier: pid_t
    private let log: String
    private var status: CInt?

    /// Starts it in the current directory. All structures and texts live until the program has its copies.
    init(_ path: String, _ arguments: [String], environment: [String: String], log: String) throws(CommandFailure) {
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        unsafe posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
        unsafe posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, log, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        unsafe posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO)
        // Swift's threads block signals. The attributes begin with an empty mask.
        var attributes = posix_spawnattr_t()
        unsafe posix_spawnattr_init(&attributes)
        unsafe posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK))
        let words = unsafe Self.copies(of: [path] + arguments)
        let variables = unsafe Self.copies(of: environment.map { "\($0.key)=\($0.value)" })
        var identifier: pid_t = 0
        let code = unsafe posix_spawn(&identifier, path, &actions, &attributes, words, variables)
        unsafe posix_spawn_file_actions_destroy(&actions)
        unsafe posix_spawnattr_destroy(&attributes)
        for index in unsafe words.indices { unsafe free(words[index]) }
        for index in unsafe variables.indices { unsafe free(variables[index]) }
        guard code == 0 else { throw .system("\(path) cannot be started", code) }
        name = String(path.split(separator: "/").last ?? "")
        self.identifier = identifier
        self.log = log
    }

    /// A list of C strings that ends with nil. The caller frees each.
    private static func copies(of texts: [String]) -> [UnsafeMutablePointer<CChar>?] {
        var copies: [UnsafeMutablePointer<CChar>?] = unsafe []
        for text in texts { unsafe copies.append(strdup(text)) }
        unsafe copies.append(nil)
        return unsafe copies
    }

    /// What it has written so far, to standard output and standard error.
    var lines: [String] {
        let text = (try? String(contentsOfFile: log, encoding: .utf8)) ?? ""
        return text.split(separator: "\n").map(String.init)
    }

    var hasSucceeded: Bool { status == 0 }

    func hasEnded() -> Bool {
        collectStatus(WNOHANG)
        return status != nil
    }

    /// Ends it at once: it has nothing that is worth saving.
    func stop() {
        guard !hasEnded() else { return }
        kill(identifier, SIGKILL)
        while status == nil { collectStatus(0) }
    }

    private func collectStatus(_ options: CInt) {
        guard status == nil else { return }
        var value: CInt = -1
        // The pointer to the value is valid during the call.
        let result = unsafe waitpid(identifier, &value, options)
        if result > 0 || (result < 0 && errno != EINTR) { status = value }
    }
}
