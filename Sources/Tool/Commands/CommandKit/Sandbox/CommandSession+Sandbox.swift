// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import Session

/// A command that starts a new sandbox, whatever `RENCLAVE_SANDBOX` says.
package protocol SandboxStartingCommand: ToolCommand {}

/// A command that always runs in a sandbox: the one that `RENCLAVE_SANDBOX` names, or else the user's only one.
package protocol SandboxOnlyCommand: ToolCommand {}

extension CommandSession {
    /// The user's only variables that count in a sandbox. None of them selects a key, a journal or a server.
    private static let harmlessVariables: Set = [
        "PATH", "TERM", "NO_COLOR", "TMPDIR", "USER", "LOGNAME", "LOG_LEVEL", "LOG_FORMAT",
    ]
    /// The variables with the sandbox's own URLs.
    private static let serverVariables = ["RENCLAVE_URL", "RENCLAVE_NODE", "RENCLAVE_SIGNER"]
    /// The only options that may have another URL. They name the user's own backend, or are just text.
    private static let openOptions = ["--webhook", "--screening-url", "--notify", "--note", "--reason", "--message"]
    /// These commands change the machine itself.
    private static let machineCommands = ["server", "service", "network"]

    /// The session with a sandbox's settings instead of the user's.
    ///
    /// - Parameter commands: the words that can follow `renclave`. Hints with them get the sandbox's variable.
    package func inside(_ sandbox: SandboxFolder, commands: Set<String> = []) throws(CommandFailure) -> CommandSession {
        let settings = try sandbox.settings(in: self)
        let hints = SandboxHints(tool: try tool(for: sandbox), commands: commands, member: sandbox.nextMember(in: self))
        return CommandSession(
            environment: { [environment] in Self.harmlessVariables.contains($0) ? environment($0) : settings[$0] },
            input: input, output: output.rewritingLines(with: hints.rewritten), timeLimit: timeLimit, clock: clock,
            tap: tap, pins: pins)
    }

    /// What a user types instead of `renclave`, to run a command in a sandbox.
    package func tool(for sandbox: SandboxFolder) throws(CommandFailure) -> String {
        "\(SandboxFolder.variable)=\(sandbox.path.shellWord) \(try Executables(in: self).typedTool)"
    }

    /// The session for a command line. It's unchanged unless the command runs in a sandbox.
    func enteringSandbox(
        for command: any ToolCommand, _ arguments: [String], commands: Set<String>
    ) throws(CommandFailure) -> CommandSession {
        guard let sandbox = try sandbox(of: command) else { return self }
        // Nothing may be written to a folder that isn't a running sandbox.
        let settings = try sandbox.settings(in: self)
        sandbox.recordMember(in: arguments)
        let session = try inside(sandbox, commands: commands)
        if let name = arguments.first, Self.machineCommands.contains(name) {
            throw .misuse(
                "The \(name) commands change this machine, so they don't run in a sandbox.",
                hint: "If that is what you want, unset \(SandboxFolder.variable).")
        }
        let own = Self.serverVariables.compactMap(session.environment)
        guard Self.urls(in: arguments).allSatisfy(own.contains) else {
            throw .misuse(
                "A sandbox uses only its own gateway, signer, journal and simulated node. Nothing was done.",
                hint: "Omit the URL and its option.")
        }
        output.remark("SANDBOX: simulated chain, no real money.")
        remarkOnVariables(replacedBy: settings)
        return session
    }

    /// Says which of the user's URLs a sandbox ignores. It doesn't show them, because they can contain tokens.
    package func remarkOnVariables(replacedBy settings: [String: String]) {
        let ignored = Self.serverVariables.filter { name in
            guard let value = environment(name), !value.isEmpty else { return false }
            return value != settings[name]
        }
        guard !ignored.isEmpty else { return }
        output.remark("Note: The sandbox ignores your \(ignored.joined(separator: " and ")), and uses its own.")
    }

    private func sandbox(of command: any ToolCommand) throws(CommandFailure) -> SandboxFolder? {
        if command is any SandboxStartingCommand { return nil }
        if let named = SandboxFolder.named(in: self) { return named }
        guard command is any SandboxOnlyCommand else { return nil }
        let running = SandboxFolder.running(in: self)
        guard let only = running.first else {
            throw .failed("No sandbox is running.", hint: "To start one, run: renclave sandbox")
        }
        guard running.count == 1 else {
            let choices = running.map { "\(SandboxFolder.variable)=\($0.path.shellWord)" }.joined(separator: " or ")
            throw .misuse("Several sandboxes are running.", hint: "Put \(choices) before the command.")
        }
        return only
    }

    private static func urls(in arguments: [String]) -> [String] {
        zip([""] + arguments, arguments).compactMap { before, argument in
            let isOpen = openOptions.contains { before == $0 || argument.hasPrefix("\($0)=") }
            guard !isOpen, let scheme = argument.firstRange(of: "://") else { return nil }
            // An option or a chain can be in front.
            guard let equals = argument[..<scheme.lowerBound].lastIndex(of: "=") else { return argument }
            return String(argument[equals...].dropFirst())
        }
    }
}
