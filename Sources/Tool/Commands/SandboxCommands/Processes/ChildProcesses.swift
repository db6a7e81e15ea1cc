// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CChildProcess
import FoundationEssentials
import Glibc
import Session

/// Starts programs, collects their exit statuses, and stops them with all their descendants.
final class ChildProcesses {
    /// One started program.
    final class Child {
        let identifier: pid_t
        /// As a shell reports it: 128 plus the number of a fatal signal. nil while it runs.
        fileprivate var status: CInt?

        fileprivate init(_ identifier: pid_t) { self.identifier = identifier }
    }

    private var running: [pid_t: Child] = [:]
    /// A shell that has replaced itself with this program may have had children, which aren't ours to stop.
    private let inherited = Set(ChildProcesses.listed())

    init() { renclave_adopt_orphans() }

    /// - Parameter words: the executable's path, and its arguments.
    func start(
        _ words: [String], environment: [String: String], in directory: String, _ setup: renclave_child_setup
    ) throws(CommandFailure) -> Child {
        // The copies live until the program has its own.
        let arguments = unsafe Self.copies(of: words)
        let variables = unsafe Self.copies(of: environment.map { "\($0.key)=\($0.value)" })
        let result = unsafe renclave_start_child(words[0], arguments, variables, directory, setup)
        for index in unsafe arguments.indices { unsafe free(arguments[index]) }
        for index in unsafe variables.indices { unsafe free(variables[index]) }
        guard result > 0 else { throw .system("Can't start \(words[0])", -result) }
        let child = Child(result)
        running[result] = child
        return child
    }

    /// nil while it runs.
    func status(of child: Child) -> CInt? {
        // This also collects adopted orphans, which would otherwise seem to be alive.
        while collect(-1, WNOHANG) {}
        return child.status
    }

    /// Kills every descendant. The children of each killed process become ours, and are killed in the next round.
    func stopAll() {
        while true {
            let killed = Self.listed().filter { !inherited.contains($0) && kill($0, SIGKILL) == 0 }
            guard killed.count(where: { collect($0, 0) }) > 0 else { return }
        }
    }

    private func collect(_ identifier: pid_t, _ options: CInt) -> Bool {
        var value: CInt = 0
        // The pointer to the value is valid during the call.
        let ended = unsafe waitpid(identifier, &value, options)
        guard ended > 0 else { return false }
        let fatalSignal = value & 0x7F
        running.removeValue(forKey: ended)?.status = fatalSignal == 0 ? value >> 8 & 0xFF : 128 + fatalSignal
        return true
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

    /// A list of C strings that ends with nil. The caller frees each.
    private static func copies(of texts: [String]) -> [UnsafeMutablePointer<CChar>?] {
        var copies: [UnsafeMutablePointer<CChar>?] = unsafe []
        for text in texts { unsafe copies.append(strdup(text)) }
        unsafe copies.append(nil)
        return unsafe copies
    }
}
