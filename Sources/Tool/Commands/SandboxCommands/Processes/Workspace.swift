// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CChildProcess
import CommandKit
import FoundationEssentials
import Glibc
import Session

/// A temporary folder and the processes that run in it, none of which outlives the command.
final class Workspace {
    /// A program that must run until the end.
    struct Server {
        let name: String
        let log: LogFile
        fileprivate let child: ChildProcesses.Child
    }

    /// For anything that needs no person.
    private static let patience = Duration.seconds(120)

    let folder: SandboxFolder
    private let children: ChildProcesses
    private let watchdog: Watchdog
    private let nullDevice: CInt
    private let output: CommandOutput
    private var servers: [Server] = []

    private init(_ folder: SandboxFolder, _ children: ChildProcesses, output: CommandOutput) async throws {
        self.folder = folder
        self.children = children
        self.output = output
        // The pointer to the path is valid during the call.
        nullDevice = unsafe open("/dev/null", O_RDWR | O_CLOEXEC)
        watchdog = try await Watchdog(of: folder.path, among: children, writingTo: nullDevice)
    }

    /// Cleans up after `body`. If a signal has interrupted it, that signal then ends this process.
    static func with<Value>(in session: CommandSession, _ body: (Workspace) async throws -> Value) async throws -> Value
    {
        renclave_hold_stop_signals()
        let (folder, children) = (try SandboxFolder.create(in: session), ChildProcesses())
        let result: Result<Value, any Error>
        do {
            result = .success(try await body(Workspace(folder, children, output: session.output)))
        } catch {
            result = .failure(error)
        }
        await children.stopAll()
        try folder.remove()
        if case .failure(is CancellationError) = result { renclave_release_stop_signals() }
        return try result.get()
    }

    /// Starts a program whose output goes to `NAME.log`.
    @discardableResult
    func serve(_ name: String, _ words: [String], environment: [String: String]) async throws -> Server {
        let log = try LogFile(folder.file("\(name).log"))
        let server = Server(name: name, log: log, child: try await start(words, environment, log))
        watchdog.watch(server.child.identifier)
        servers.append(server)
        return server
    }

    /// Runs a program to its end, and returns all lines that it has written.
    func finish(_ words: [String], environment: [String: String]) async throws -> (status: CInt, lines: [String]) {
        let log = try LogFile(folder.file("command.log"))
        let child = try await start(words, environment, log)
        let status = try await wait(for: "a command to finish") { children.status(of: child) }
        return (status, log.newLines())
    }

    /// Runs the user's program with this process's streams and directory, and returns its exit status.
    ///
    /// Signals are forwarded, and the program decides whether they end it.
    func runInForeground(_ words: [String], environment: [String: String], meanwhile: () -> Void) async throws -> CInt {
        guard renclave_held_signal() == 0 else { throw CancellationError() }
        // In its own process group, its children can be reached too. At a terminal, it couldn't read there.
        let isDetached = !Self.hasTerminal
        let child = try await children.start(
            words, environment: environment, in: ".",
            ChildProcesses.Setup(isDetached: isDetached))
        let target = isDetached ? -child.identifier : child.identifier
        watchdog.watch(target)
        while true {
            try await Task.sleep(for: .milliseconds(50))
            if let status = children.status(of: child) { return status }
            try requireServers()
            let number = renclave_signal_to_forward()
            if number != 0 { kill(target, number) }
            meanwhile()
        }
    }

    /// Waits for something that needs no person.
    @discardableResult
    func wait<Value>(for subject: String, _ look: () async throws -> Value?) async throws -> Value {
        let deadline = ContinuousClock.now + Self.patience
        while ContinuousClock.now < deadline {
            try await pause(.milliseconds(10))
            if let value = try await look() { return value }
        }
        throw failure(
            "The sandbox timed out waiting for \(subject).", after: servers.flatMap { $0.log.newLines().suffix(10) })
    }

    /// - Throws: `CancellationError` after a signal, or a failure if a server has ended.
    func pause(_ time: Duration) async throws {
        try await Task.sleep(for: time)
        guard renclave_held_signal() == 0 else { throw CancellationError() }
        try requireServers()
    }

    /// Shows a failed program's last lines, because its log is about to be removed.
    func failure(_ sentence: String, after lines: [String]) -> CommandFailure {
        for line in lines.suffix(40) { output.remark("    " + line) }
        return .failed(sentence)
    }

    private static var hasTerminal: Bool {
        // The pointer to the path is valid during the call.
        let descriptor = unsafe open("/dev/tty", O_RDONLY | O_CLOEXEC)
        return descriptor >= 0 && close(descriptor) == 0
    }

    private func requireServers() throws(CommandFailure) {
        guard let server = servers.first(where: { children.status(of: $0.child) != nil }) else { return }
        let log = (try? String(contentsOfFile: folder.file("\(server.name).log"), encoding: .utf8)) ?? ""
        throw failure(
            "The sandbox's \(server.name) exited unexpectedly.", after: log.split(separator: "\n").map(String.init))
    }

    private func start(
        _ words: [String], _ environment: [String: String], _ log: LogFile
    ) async throws -> ChildProcesses.Child {
        try await children.start(
            words, environment: environment, in: folder.path,
            ChildProcesses.Setup(input: nullDevice, output: log.descriptor))
    }
}
