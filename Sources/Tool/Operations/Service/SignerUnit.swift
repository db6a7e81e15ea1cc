// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials
import Glibc
package import Session

/// The signer of one caller, as a service of systemd.
package struct SignerUnit {
    /// A start reads the rules, proves each address and asks each node.
    private static let patience = Duration.seconds(300)

    package let files: SignerFiles

    /// Fails unless this process can change services.
    package static func requireControl() throws(CommandFailure) {
        guard geteuid() == 0 else {
            throw .failed("Only root can change this machine's services.", hint: "Run the command with sudo.")
        }
        guard MemberFiles.isDirectory("/run/systemd/system") else {
            throw .failed(
                "systemd isn't running on this machine.", hint: "For containers, see docs/operating/signer.md.")
        }
    }

    /// Waits until no other command changes a signer. The lock ends with the process.
    package init(caller: String) throws(CommandFailure) {
        files = SignerFiles(caller: caller)
        guard !caller.hasPrefix("."), !caller.hasPrefix("-") else {
            throw .failed("A service's caller can't have a name that begins with a period or a hyphen.")
        }
        guard try property("LoadState") == "loaded" else {
            throw .failed(
                "The unit \(files.unit) isn't installed, or is masked.",
                hint: "Install the renclave package, or run: sudo make install")
        }
        try ServerFiles.makeDirectory(SignerFiles.folder)
        _ = try FileLock(directoryOf: files.settings)
    }

    /// Whether it runs, or waits for its next try.
    func isWanted() throws(CommandFailure) -> Bool {
        ["active", "activating", "reloading"].contains(try property("ActiveState"))
    }

    /// Fails if another process than this service listens on a port.
    package func requireFree(_ port: UInt16) throws(CommandFailure) {
        let listeners = Self.sockets(listeningOn: port)
        guard !listeners.isEmpty, listeners.isDisjoint(with: Self.sockets(of: try property("MainPID"))) else { return }
        throw .failed(
            "Another program listens on port \(port). Nothing was changed.",
            hint: "If that is a signer for \(files.caller), stop it. Otherwise add --listen 127.0.0.1:PORT.")
    }

    /// Restarts it, and waits until it listens and has passed all its checks. A call to the port alone could reach
    /// another program.
    ///
    /// - Parameter isWaiting: whether the signer there still waits for its enclave; nil without a response.
    /// - Returns: nil once it's ready. Otherwise it's stopped, and this is systemctl's error and the end of its log.
    func restart(on port: UInt16, isWaiting: () async -> Bool?) async throws -> [String]? {
        let began = Int(Date().timeIntervalSince1970)
        let refusal = refusalOfRestart()
        if refusal.isEmpty, try await getsReady(on: port, isWaiting: isWaiting) { return nil }
        try run("stop")
        return try await refusal + log(since: began)
    }

    /// Empty if the process runs. The cause is in systemctl's first line, and its last only names a log.
    private func refusalOfRestart() -> [String] {
        do {
            try SystemProgram("systemctl", "restart", files.unit).run()
            return []
        } catch {
            let lines = error.details.split(whereSeparator: \.isNewline).prefix(5).map(String.init)
            return (lines.isEmpty ? [error.cause] : lines).map { "systemctl: \($0)" }
        }
    }

    private func getsReady(on port: UInt16, isWaiting: () async -> Bool?) async throws -> Bool {
        let deadline = ContinuousClock.now + Self.patience
        let process = try property("MainPID")
        while process != "0", ContinuousClock.now < deadline, try property("MainPID") == process {
            let listens = !Self.sockets(listeningOn: port).isDisjoint(with: Self.sockets(of: process))
            // This command has just reached the enclave, so a signer that waits for it has wrong settings.
            if listens, let waits = await isWaiting() { return !waits }
            try await Task.sleep(for: .milliseconds(300))
        }
        return false
    }

    /// Runs a command of `systemctl`, such as `enable`.
    func run(_ verb: String) throws(CommandFailure) {
        do {
            try SystemProgram("systemctl", verb, files.unit).run()
        } catch {
            throw error.explained(hint: files.logsCommand)
        }
    }

    private func property(_ name: String) throws(CommandFailure) -> String {
        do {
            let output = try SystemProgram("systemctl", "show", "--value", "--property", name, files.unit).run()
            return String(decoding: output.withoutLayout, as: UTF8.self)
        } catch {
            throw error.explained()
        }
    }

    /// journald can read a process's last words after systemd has seen it end, so this waits until no line follows.
    private func log(since time: Int) async throws -> [String] {
        let program = SystemProgram(
            "journalctl", "--quiet", "--output=cat", "--lines=10", "--since=@\(time)",
            "_SYSTEMD_UNIT=\(files.unit).service")
        var known: [UInt8]?
        for _ in 0..<4 {
            _ = try? SystemProgram("journalctl", "--sync").run()
            let output = (try? program.run()) ?? []
            if output == known { break }
            known = output
            try await Task.sleep(for: .seconds(1))
        }
        return String(decoding: known ?? [], as: UTF8.self).split(whereSeparator: \.isNewline).map(String.init)
    }

    /// As the links in `/proc/PID/fd` name them. proc_net(5) describes the table.
    private static func sockets(listeningOn port: UInt16) -> Set<String> {
        var sockets: Set<String> = []
        for table in ["/proc/net/tcp", "/proc/net/tcp6"] {
            guard let file = try? ReadableFile(table) else { continue }
            defer { file.close() }
            let text = String(decoding: (try? file.descriptor.read(limit: 1 << 28)) ?? [], as: UTF8.self)
            for line in text.split(separator: "\n") {
                let cells = line.split(separator: " ")
                guard cells.count > 9, cells[3] == "0A", UInt16(cells[1].suffix(4), radix: 16) == port else { continue }
                sockets.insert("socket:[\(cells[9])]")
            }
        }
        return sockets
    }

    private static func sockets(of process: String) -> [String] {
        let folder = "/proc/\(process)/fd"
        return Directory.files(in: folder).compactMap {
            try? FileManager.default.destinationOfSymbolicLink(atPath: "\(folder)/\($0)")
        }
    }
}
