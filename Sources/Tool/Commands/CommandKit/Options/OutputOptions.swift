// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import Members
package import Session

/// Where a command writes a result that is not secret. Every command has the same options.
package struct OutputOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("Write to a file instead of standard output.", valueName: "file"),
        completion: .file()
    )
    package var output: String?

    @Flag(help: "Write even if the file exists. The existing file is kept under another name.")
    package var force = false

    /// Refuses options that are invalid, or that contradict each other.
    package func validate() throws {
        guard output.map({ !MemberFiles.isStandardInput($0) }) ?? true else {
            throw ValidationError("--output needs a file name. To write to standard output, omit --output.")
        }
    }

    /// Refuses a file that exists or cannot be replaced, before the command does anything that cannot be repeated.
    ///
    /// - Parameter name: as for ``write(_:name:telling:)``.
    package func checkFree(name: String? = nil) throws(CommandFailure) {
        guard let path = path(name: name) else { return }
        try NewSecretOptions.demandRoom(for: path, force: force)
    }

    /// Writes the file, if `--output` is given.
    ///
    /// - Parameter name: the file's name, if the option names a directory.
    /// - Returns: the path of the file; nil if the result is for standard output.
    package func write(
        _ contents: [UInt8],
        name: String? = nil,
        telling screen: CommandOutput
    ) throws(CommandFailure) -> String? {
        guard let path = path(name: name) else { return nil }
        try FileBatch.write(contents.span, to: path, mode: 0o644, force: force, remarkingOn: screen)
        return path
    }

    private func path(name: String?) -> String? {
        guard let output else { return nil }
        guard let name, MemberFiles.isDirectory(output) else { return output }
        return Directory.path(of: name, in: output)
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
