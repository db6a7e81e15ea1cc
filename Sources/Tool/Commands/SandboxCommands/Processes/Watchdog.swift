// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import SystemPackage

/// Stops the sandbox's servers and removes its folder after `kill -9`, which is how CI ends a job that hangs.
///
/// It's a shell that reads process IDs from a pipe. The kernel closes the pipe when the sandbox dies.
struct Watchdog {
    private static let script = #"while read -r id; do ids="$ids $id"; done; kill -9 $ids; rm -rf "$0" || rm -rf "$0""#

    private let pipe: CInt

    init(of folder: String, among children: ChildProcesses, writingTo output: CInt) async throws {
        let (reader, writer) = try SystemPackage.FileDescriptor.pipe(options: .closeOnExec)
        defer { try? reader.close() }
        pipe = writer.rawValue
        _ = try await children.start(
            ["/bin/sh", "-c", Self.script, folder], environment: ["PATH": "/usr/bin:/bin"], in: "/",
            ChildProcesses.Setup(input: reader.rawValue, output: output))
    }

    /// Only for a process that lives as long as the sandbox, because the ID of any other could be reused.
    ///
    /// - Parameter target: negative for a process group.
    func watch(_ target: pid_t) {
        let line = "\(target)\n"
        // The pointer to the text is valid during the call.
        _ = unsafe write(pipe, line, line.utf8.count)
    }
}
