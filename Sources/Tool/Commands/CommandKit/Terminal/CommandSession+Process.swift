// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux
import Glibc
import Session

extension CommandSession {
    /// The session of this process: its environment and standard streams, and a time limit of 15 seconds.
    package static func process() -> Self {
        // A phrase or passphrase in this process's memory must not end up in a core file.
        _ = renclave_forbid_core_files()
        // A signer keeps a lock file open for each address.
        _ = renclave_raise_open_files()
        let heartbeat = Heartbeat()
        func sink(_ number: CInt) -> CommandOutput.Sink {
            { text throws(OutputError) in
                heartbeat.beginTransfer()
                defer { heartbeat.endTransfer() }
                try FileDescriptor(number: number).write(text)
            }
        }
        var output = CommandOutput(
            isTerminal: isatty(STDOUT_FILENO) == 1, width: terminalWidth, standardOutput: sink(STDOUT_FILENO),
            standardError: sink(STDERR_FILENO))
        output.heartbeat = heartbeat
        return CommandSession(
            environment: { name in
                // The value is copied immediately, and nothing in this process changes the environment.
                unsafe getenv(name).map { unsafe String(cString: $0) }
            },
            input: StandardInput(heartbeat: heartbeat),
            output: output,
            timeLimit: .seconds(15)
        )
    }

    /// The width of the terminal in columns; nil if standard output is not a terminal, or its width is unknown.
    private static var terminalWidth: Int? {
        var size = winsize()
        // The structure is ours and lives through the call.
        guard unsafe ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return nil }
        return Int(size.ws_col)
    }
}

extension FileDescriptor {
    /// Writes the whole text.
    fileprivate func write(_ text: String) throws(OutputError) {
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            // The pointer to the slice's memory is used only during the call.
            let written = unsafe rest.withUnsafeBytes { unsafe Glibc.write(number, $0.baseAddress, $0.count) }
            if written >= 0 {
                rest = rest.dropFirst(written)
            } else if errno != EINTR {
                throw OutputError()
            }
        }
    }
}
