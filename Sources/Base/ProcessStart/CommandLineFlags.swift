// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import Glibc

/// Reads a daemon's command line; an invalid one ends the process with ``ExitStatus/misuse``.
package enum CommandLineFlags {
    /// The flags; does not return if they are invalid or only ask for help.
    ///
    /// - Returns: nil without arguments, because even then the parser takes milliseconds.
    package static func parse<Flags: ParsableCommand>(_ type: Flags.Type) -> Flags? {
        guard CommandLine.arguments.count != 1 else { return nil }
        // Swift reads them from /proc. A flag that cannot be read must not be ignored.
        guard !CommandLine.arguments.isEmpty else {
            StandardError.write("can't read the command line because /proc isn't mounted; mount it and retry\n")
            exit(ExitStatus.misuse.rawValue)
        }
        do {
            return try Flags.parse()
        } catch {
            let isAnswer = Flags.exitCode(for: error) == .success
            let message = Flags.fullMessage(for: error)
            if isAnswer {
                print(message)
            } else {
                StandardError.write("\(message)\n")
            }
            exit(isAnswer ? ExitStatus.success.rawValue : ExitStatus.misuse.rawValue)
        }
    }
}
