// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CChildProcess
import FoundationEssentials
import Glibc
import Session
import Subprocess
import Synchronization
import SystemPackage

/// Starts programs, collects their exit statuses, and stops them with all their descendants.
final class ChildProcesses {
    /// One started program.
    struct Child {
        let identifier: pid_t
        fileprivate let end: End
    }

    /// How a program is connected.
    struct Setup {
        var input = SystemPackage.FileDescriptor.standardInput
        var output = SystemPackage.FileDescriptor.standardOutput
        var errors = SystemPackage.FileDescriptor.standardError
        /// Whether it gets its own process group, so that Ctrl-C doesn't reach it.
        var isDetached = true
    }

    fileprivate final class End: Sendable {
        let status = Mutex<CInt?>(nil)
    }

    /// swift-subprocess reaps these, so nothing else may wait for them.
    private var started: [(child: Child, run: Task<Void, Never>)] = []
    /// A shell that has replaced itself with this program may have had children, which aren't ours to stop.
    private let inherited = Set(ChildProcesses.listed())

    init() { renclave_adopt_orphans() }

    /// - Parameter words: the executable's path, and its arguments.
    func start(
        _ words: [String], environment: [String: String], in directory: String, _ setup: Setup
    ) async throws -> Child {
        var options = PlatformOptions()
        if setup.isDetached { options.processGroupID = 0 }
        let configuration = Configuration(
            executable: .path(FilePath(words[0])), arguments: Arguments(Array(words.dropFirst())),
            environment: .custom(environment.map { Array("\($0.key)=\($0.value)\0".utf8) }),
            workingDirectory: FilePath(directory), platformOptions: options)
        let (end, launch) = (End(), AsyncThrowingStream.makeStream(of: pid_t.self))
        // The task ends with its program, at the latest in `stopAll`.
        let run = Task {
            do {
                let result = try await Subprocess.run(
                    configuration, input: .fileDescriptor(setup.input, closeAfterSpawningProcess: false),
                    output: .fileDescriptor(setup.output, closeAfterSpawningProcess: false),
                    error: .fileDescriptor(setup.errors, closeAfterSpawningProcess: false)
                ) { execution in _ = launch.continuation.yield(execution.processIdentifier.value) }
                end.status.withLock { $0 = result.terminationStatus.asInShell }
            } catch {
                let cause = (error as? SubprocessError)?.underlyingError?.rawValue ?? EIO
                launch.continuation.finish(throwing: CommandFailure.system("Can't start \(words[0])", cause))
                end.status.withLock { $0 = 126 }
            }
        }
        for try await identifier in launch.stream {
            let child = Child(identifier: identifier, end: end)
            started.append((child, run))
            return child
        }
        throw CancellationError()
    }

    /// As a shell reports it; nil while it runs.
    func status(of child: Child) -> CInt? {
        // Adopted orphans would otherwise seem to be alive.
        while case let ended = renclave_ended_child(), ended > 0, !isRunning(ended) { waitpid(ended, nil, WNOHANG) }
        return child.end.status.withLock { $0 }
    }

    /// Kills every descendant. The children of each killed process become ours, and are killed in the next round.
    func stopAll() async {
        for (child, run) in started {
            // A program that has become another user can't be stopped.
            if isRunning(child.identifier), kill(child.identifier, SIGKILL) == 0 { await run.value }
        }
        while true {
            let killed = Self.listed().filter { !inherited.contains($0) && kill($0, SIGKILL) == 0 }
            guard killed.count(where: { waitpid($0, nil, 0) > 0 }) > 0 else { return }
        }
    }

    private func isRunning(_ identifier: pid_t) -> Bool {
        started.contains { child, _ in child.identifier == identifier && child.end.status.withLock { $0 == nil } }
    }

    /// The children of this process, according to the kernel.
    private static func listed() -> [pid_t] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        return names.compactMap { pid_t($0) }.filter { identifier in
            var details = unsafe siginfo_t()
            // This changes nothing, and succeeds only for a child. The pointer is valid during the call.
            return unsafe waitid(P_PID, id_t(identifier), &details, WEXITED | WNOHANG | WNOWAIT) == 0
        }
    }
}

extension ChildProcesses.Setup {
    /// For a program that has nothing to do with the terminal.
    init(input: CInt, output: CInt) {
        let written = SystemPackage.FileDescriptor(rawValue: output)
        self.init(input: SystemPackage.FileDescriptor(rawValue: input), output: written, errors: written)
    }
}

extension TerminationStatus {
    fileprivate var asInShell: CInt {
        switch self {
        case .exited(let code): code
        case .signaled(let number): 128 + number
        }
    }
}
