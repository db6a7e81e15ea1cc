// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import FoundationEssentials
import Glibc
import Session

/// Runs the demo's commands in a temporary folder, as a user's shell would, and shows them.
final class DemoShell {
    /// The path of a Unix socket has at most 107 bytes, and the folder and the socket add 34 to this.
    private static let longestParent = 73
    /// For anything that needs no person.
    private static let patience = Duration.seconds(120)
    private static let logs = ".output"

    let programs: DemoPrograms
    /// The current directory of this process and its children, and their `HOME`.
    let folder: String
    private let screen: DemoScreen
    private var environment: [String: String]
    private var processes: [DemoProcess] = []
    private var servers: [DemoProcess] = []

    /// Creates the folder and enters it. The caller must call ``close()``.
    init(_ programs: DemoPrograms, showingOn screen: DemoScreen, in session: CommandSession) throws(CommandFailure) {
        self.programs = programs
        self.screen = screen
        folder = try Self.makeFolder(in: session)
        // Without the last two, the tool would use the invitation and the token of a server on this machine.
        environment = ["HOME": folder, "RENCLAVE_PROFILE": "", "RENCLAVE_TOKEN": "demo"]
        environment["LD_LIBRARY_PATH"] = session.environment("LD_LIBRARY_PATH")
        // A shell can pass this signal on as ignored. The exit status of children is then lost.
        signal(SIGCHLD, SIG_DFL)
        guard unsafe chdir(folder) == 0, unsafe mkdir(Self.logs, 0o700) == 0 else {
            let failure = CommandFailure.system("The demo cannot use \(folder)", errno)
            try close()
            throw failure
        }
    }

    private static func makeFolder(in session: CommandSession) throws(CommandFailure) -> String {
        var parent = "/tmp"
        if let chosen = session.environment("TMPDIR"), chosen.hasPrefix("/"), chosen.utf8.count <= longestParent {
            parent = chosen
        }
        let pattern = Directory.path(of: "renclave-demo-" + String(repeating: "X", count: 6), in: parent)
        var path = Array(pattern.utf8CString)
        // The function replaces the last six letters in place.
        guard unsafe mkdtemp(&path) != nil else { throw .system("The demo cannot create a folder in \(parent)", errno) }
        return String(decoding: path.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }

    /// A port of 127.0.0.1 that is free at this moment.
    static func freePort() throws(CommandFailure) -> UInt16 {
        let descriptor = socket(AF_INET, CInt(SOCK_STREAM.rawValue), 0)
        defer { Glibc.close(descriptor) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        // Both structures have the same size, and the pointer is valid during the calls.
        let isBound = unsafe withUnsafeMutablePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { general in
                unsafe bind(descriptor, general, length) == 0 && getsockname(descriptor, general, &length) == 0
            }
        }
        guard isBound else { throw .system("The demo can't find a free port on 127.0.0.1", errno) }
        return UInt16(bigEndian: address.sin_port)
    }

    /// Ends all processes, and removes the folder.
    func close() throws(CommandFailure) {
        for process in processes.reversed() { process.stop() }
        do {
            try FileManager.default.removeItem(atPath: folder)
        } catch {
            throw .failed("The demo cannot remove its folder.", hint: "Run: rm -r \(folder.shellWord)")
        }
    }
}

// MARK: Commands

extension DemoShell {
    /// Sets variables for all later commands.
    func export(_ variables: KeyValuePairs<String, String>) throws {
        for (name, value) in variables { environment[name] = value }
        let typed = variables.map { name, value in
            value.hasPrefix(folder) ? "\(name)=$PWD\(value.dropFirst(folder.count))" : "\(name)=\(value.shellWord)"
        }
        try screen.command(["export"] + typed)
    }

    /// Starts a program that must run until the end.
    @discardableResult
    func serve(_ path: String, _ arguments: [String] = []) throws -> DemoProcess {
        let server = try start(path, arguments)
        servers.append(server)
        try screen.command([server.name] + arguments.map(\.shellWord) + ["&"])
        return server
    }

    /// Runs the tool, and returns all lines that it has written.
    ///
    /// - Parameters:
    ///   - words: arguments, separated by spaces.
    ///   - last: further arguments, which may contain spaces.
    ///   - refusal: if the command must fail, a part of its error.
    ///   - shown: the beginnings of the lines to show.
    @discardableResult
    func renclave(
        _ words: String, _ last: String..., refusedWith refusal: String? = nil, showing shown: [String] = []
    ) async throws -> [String] {
        let arguments = Self.split(words) + last
        try screen.command(["renclave"] + arguments.map(\.shellWord))
        let lines = try await finish(arguments, refusedWith: refusal)
        try screen.result(lines, showing: shown)
        return lines
    }

    /// Runs the tool once for each person. The screen has the first command, and the result of the last.
    func renclave(
        forEach people: [String], showing shown: [String] = [], _ arguments: (String) -> [String]
    ) async throws {
        let others = "# also " + people.dropFirst().joined(separator: " and ")
        for person in people {
            let typed = ["renclave"] + arguments(person).map(\.shellWord)
            if screen.isVerbose {
                try screen.command(typed)
            } else if person == people.first {
                try screen.command(typed + [" " + others])
            }
            let lines = try await finish(arguments(person), refusedWith: nil)
            try screen.result(lines, showing: person == people.last ? shown : [])
        }
    }

    /// The arguments in a text without quotation marks.
    static func split(_ words: String) -> [String] { words.split(separator: " ").map(String.init) }

    private func start(_ path: String, _ arguments: [String]) throws -> DemoProcess {
        try StopSignals.check()
        let log = Directory.path(of: String(processes.count), in: Self.logs)
        let process = try DemoProcess(path, arguments, environment: environment, log: log)
        processes.append(process)
        return process
    }

    private func finish(_ arguments: [String], refusedWith refusal: String?) async throws -> [String] {
        let process = try start(programs.tool, arguments)
        try await wait(for: "the command to finish") { process.hasEnded() }
        let lines = process.lines
        guard let refusal else {
            guard process.hasSucceeded else { throw unexpected(process, "The last command failed.") }
            return lines
        }
        guard !process.hasSucceeded, lines.contains(where: { $0.contains(refusal) }) else {
            throw unexpected(process, "The demo expected the last command to be refused, but got a different result.")
        }
        return lines
    }

    /// Shows all that the process has written, because its file is about to be removed.
    private func unexpected(_ process: DemoProcess, _ sentence: String) -> any Error {
        do {
            // Ctrl-C reaches the children too, and that is no fault.
            try StopSignals.check()
            try screen.whole(process.lines)
        } catch {
            return error
        }
        return CommandFailure.failed(sentence)
    }
}

// MARK: Waiting

extension DemoShell {
    /// Waits for something that needs no person.
    func wait(for subject: String, until isDone: () async throws -> Bool) async throws {
        let deadline = ContinuousClock.now + Self.patience
        while try await !isDone() {
            guard ContinuousClock.now < deadline else {
                throw CommandFailure.failed("The demo timed out waiting for \(subject).")
            }
            try await pause(.milliseconds(10))
        }
    }

    /// - Throws: after a signal, or if a server has ended.
    func pause(_ time: Duration) async throws {
        try await Task.sleep(for: time)
        try StopSignals.check()
        if let server = servers.first(where: { $0.hasEnded() }) {
            throw unexpected(server, "\(server.name) exited unexpectedly.")
        }
    }
}
