// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
package import Session

/// A command that does something, unlike a noun, which only groups commands.
package protocol ToolCommand: ParsableCommand {
    /// Runs the command, after `validate()`.
    ///
    /// - Returns: ``CommandStatus/failed`` also if the answer is "no", for example for an invalid phrase.
    /// - Throws: ``CommandFailure``, or ``OutputError`` if standard output cannot be written.
    func run(in session: CommandSession) async throws -> CommandStatus
}

/// A program whose main help page lists only some of its commands. `help all` lists every one.
///
/// The parser's `shouldDisplay` would also remove the others from shell completion.
package protocol ShortHelpCommand: ParsableCommand {
    /// The main help page.
    static var shortHelp: String { get }
}

extension ParsableCommand {
    /// Parses and runs one command line, and writes all output to `session`.
    ///
    /// - Parameter arguments: What follows the program's name.
    package static func run(_ arguments: [String], in session: CommandSession) async -> CommandStatus {
        var session = session
        do {
            if let page = mainHelp(for: arguments) {
                try session.output.page(page)
                return .done
            }
            try refusePhrase(in: withoutOtherProgram(arguments))
            try CommandPath(root: Self.self).requireKnownCommand(in: arguments)
            var command = try parsedCommand(arguments)
            guard let member = command as? any ToolCommand else {
                // A noun without a verb, and `help`, throw a help page.
                try command.run()
                return .done
            }
            let names = configuration.subcommands.compactMap { $0.configuration.commandName }
            session = try session.enteringSandbox(for: member, arguments, commands: Set(names))
            let addressed = session.addressed(by: member, arguments)
            guard let long = member as? any LongCommand, let heartbeat = session.output.heartbeat else {
                return try await member.run(in: addressed)
            }
            return try await heartbeat.run(long, in: addressed)
        } catch let failure as CommandFailure {
            session.output.failure(failure)
            return failure.status
        } catch is OutputError {
            session.output.failure(.failed("Couldn't write the result to standard output."))
            return .failed
        } catch {
            return report(error, to: session.output)
        }
    }

    /// The parser's work grows with the square of the number of commands, so it first gets only those of one noun.
    /// Help pages and errors need the whole tree, because they name the program.
    private static func parsedCommand(_ arguments: [String]) throws -> any ParsableCommand {
        let noun = configuration.subcommands.first { $0.configuration.commandName == arguments.first }
        if let command = try? noun?.parseAsRoot(Array(arguments.dropFirst())), command is any ToolCommand {
            return command
        }
        return try parseAsRoot(arguments)
    }

    /// nil if the parser handles these arguments.
    private static func mainHelp(for arguments: [String]) -> String? {
        guard let program = self as? any ShortHelpCommand.Type else { return nil }
        guard let first = arguments.first else { return program.shortHelp }
        guard ["help", "--help", "-h"].contains(first) else { return nil }
        if arguments == [first, "all"] { return helpMessage() }
        return arguments == [first] ? program.shortHelp : nil
    }

    /// Writes the parser's message: a help page, a version, a completion script, or a usage error.
    private static func report(_ error: any Error, to output: CommandOutput) -> CommandStatus {
        let text = fullMessage(for: error)
        guard exitCode(for: error).isSuccess else {
            output.complaint(text)
            return exitCode(for: error) == .validationFailure ? .misuse : .failed
        }
        do {
            try output.page(text)
            return .done
        } catch {
            return .failed
        }
    }

    /// Refuses a phrase in the arguments before the parser sees it, because the parser's errors repeat unknown words.
    private static func refusePhrase(in arguments: [String]) throws(CommandFailure) {
        guard !arguments.holdsPhrase else {
            throw .misuse(
                """
                The arguments look like a seed phrase. Arguments are visible to other users and are saved in your \
                shell history.
                """,
                hint: "Delete the phrase from your shell history, then run: renclave seed validate"
            )
        }
    }

    /// The arguments without the command line that a sandbox runs.
    private static func withoutOtherProgram(_ arguments: [String]) -> [String] {
        arguments.first == "sandbox" ? Array(arguments.prefix { $0 != "--" }) : arguments
    }
}
