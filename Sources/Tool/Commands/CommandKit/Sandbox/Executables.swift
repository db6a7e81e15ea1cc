// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials
import QuotedText
package import Session

/// Finds programs on this machine.
package struct Executables {
    /// The path of the running tool.
    package let tool: String
    private let searched: [String]

    /// Searches the session's `PATH`.
    package init(in session: CommandSession) throws(CommandFailure) {
        guard let tool = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe") else {
            throw .failed("renclave can't find its own executable.", hint: "Mount /proc.")
        }
        self.tool = tool
        searched = (session.environment("PATH") ?? "/usr/bin:/bin").split(separator: ":").map(String.init)
    }

    /// What a user types to run this very tool. An older `renclave` in `PATH` wouldn't know about sandboxes.
    package var typedTool: String {
        guard let found = path(of: "renclave"), MemberFiles.isSame(found, as: tool) else { return tool.shellWord }
        return "renclave"
    }

    /// The file that a shell would run for this word.
    package func path(of word: String) -> String? {
        Self.first(of: word.contains("/") ? [word] : searched.map { Directory.path(of: word, in: $0) })
    }

    /// The absolute path of one of our other programs. The one beside the tool is preferred, as it's the same build.
    package func companion(_ name: String) -> String? {
        let folders = [StagedFile.directory(of: tool)] + searched.filter { $0.hasPrefix("/") }
        return Self.first(of: folders.map { Directory.path(of: name, in: $0) })
    }

    private static func first(of paths: [String]) -> String? {
        paths.first { FileManager.default.isExecutableFile(atPath: $0) && !MemberFiles.isDirectory($0) }
    }
}
