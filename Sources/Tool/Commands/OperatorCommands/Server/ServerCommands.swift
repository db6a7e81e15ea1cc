// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Console
import Contract
import GatewayAPI
import Operations
import Quorum
import SecretMemory
import Session
import TextFormats

/// `renclave server …`
struct ServerCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "server", abstract: "Set up this machine for production, as root.",
        subcommands: [
            ServerInitCommand.self, ServerInviteCommand.self, ServerPeersCommand.self, ServerWebhookCommand.self,
            ServerCertificateCommand.self, ServerForgetCommand.self,
        ])
}

/// For the commands that stop this machine's enclave.
struct StopOptions: ParsableArguments {
    @Flag(help: "Stop the enclave even if it holds a quorum key.")
    var stopEnclave = false
}

/// `renclave server invite`
struct ServerInviteCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "invite", abstract: "Invite a person or a program to this gateway.",
        discussion: """
            It writes NAME.invitation, with the gateway's address, its certificate and a new token. With --console, \
            it prints a link and its QR code instead, with which a person sets up a passkey.
            """,
        examples: ["sudo renclave server invite dora", "sudo renclave server invite payouts --role seed"])

    @Argument(help: "Who is invited. The gateway's log shows this name.")
    var name: String

    @Option(help: "What the token may call. A paying program needs seed. (default: member, or as before)")
    var role: Role?

    @Option(
        help: ArgumentHelp(
            "Where the console is hosted. If that is new, the gateway restarts; the enclave keeps running.",
            valueName: "url"))
    var console: String?

    @Flag(help: "Replace the token that this name has.")
    var renew = false

    @Flag(help: "End the token that this name has, and write no invitation.")
    var revoke = false

    static func validate(name: String) throws {
        guard name.isPlainName else { throw ValidationError("An invited name must have \(String.plainNameRule).") }
        guard name != ServerSetup.administrator else {
            throw ValidationError("\(name) is the name of the administrator's token. Choose another.")
        }
    }

    func validate() throws {
        try Self.validate(name: name)
        if revoke, renew || role != nil { throw ValidationError("--revoke excludes --renew and --role.") }
        guard let console else { return }
        if revoke || role != nil { throw ValidationError("--console excludes --revoke and --role.") }
        _ = try ConsoleInvitation(name, console: console)
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let server = try InstalledServer(in: session)
        if revoke {
            try server.revoke(name)
            try session.output.lines(["Revoked: the token of \(name) on this machine"])
            return .done
        }
        if let invitation = try console.map({ try ConsoleInvitation(name, console: $0) }) {
            let token = try await server.admit(invitation.tokenName, from: invitation.console, renewing: renew)
            try invitation.show(token: token, on: session.output)
            return .done
        }
        let role = try server.invite(name, as: role, renewing: renew)
        try session.output.lines([
            "Created: \(name).invitation, " + (role == .member ? "for a member" : "with the role \(role.rawValue)")
        ])
        let quorum = await server.quorumName() ?? "QUORUM"
        let command =
            [.member, .seed].contains(role) && !renew ? "join \(quorum) --invitation" : "profile add \(quorum)"
        session.output.remark("Send it privately. \(name) runs: renclave \(command) \(name).invitation")
        return .done
    }
}

/// `renclave server peers`
struct ServerPeersCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "peers", abstract: "Connect this gateway with those of the other machines.",
        discussion: """
            Run it on every machine, with the files of all. They replace the earlier peers, and all tokens of the role \
            peer. The gateway restarts; the enclave keeps running.
            """)

    @Argument(help: ArgumentHelp("Each machine's NAME.peer.", valueName: "file"), completion: .file())
    var files: [String] = []

    @Flag(name: .customLong("none"), help: "Have no peers.")
    var isAlone = false

    @OptionGroup var own: QuorumOptions

    func validate() throws {
        guard files.isEmpty == isAlone else { throw ValidationError("Name either the machines' files or --none.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        if !isAlone { await own.refresh(in: session) }
        let manifest = isAlone ? nil : try own.manifest(in: session)
        guard isAlone || manifest != nil else { throw QuorumOptions.missing }
        let names = try await InstalledServer(in: session).setPeers(files, under: manifest)
        try session.output.lines(["Peers: \(names.isEmpty ? "none" : names.joined(separator: ", "))"])
        if !names.isEmpty { session.output.remark("Run the same on each of them. Then run: sudo renclave status") }
        return .done
    }
}

/// `renclave server webhook`
struct ServerWebhookCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "webhook", abstract: "Set where this gateway posts its events.",
        discussion: """
            The URL often holds a secret, so the command asks for it, or reads it from standard input. The gateway \
            restarts; the enclave keeps running. Each run replaces the URL and the format. The console's address \
            stays, unless --console gives another.
            """)
    private static let formats = WebhookFormat.allCases.map(\.rawValue).joined(separator: ", ")

    @Option(help: "Choose the body for a program or a chat: \(Self.formats).")
    var format = WebhookFormat.standard.rawValue

    @Option(help: ArgumentHelp("Link a chat's notices to the console at this address.", valueName: "url"))
    var console: String?

    @Flag(name: .customLong("none"), help: "Post no events.")
    var isOff = false

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else { throw ValidationError("Run the command without the URL. It asks for it.") }
        _ = try choices()
    }

    private func choices() throws -> (format: WebhookFormat, console: ConsoleAddress?) {
        guard let chosen = WebhookFormat(rawValue: format) else {
            throw ValidationError("--format must be one of: \(Self.formats).")
        }
        guard !isOff || chosen == .standard else { throw ValidationError("--none takes no --format.") }
        guard let console else { return (chosen, nil) }
        guard chosen != .standard else { throw ValidationError("Only a chat gets links. Name it with --format.") }
        guard let address = ConsoleAddress(console) else {
            throw ValidationError("--console must be \(ConsoleAddress.rule).")
        }
        return (chosen, address)
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let server = try InstalledServer(in: session)
        let (format, console) = try choices()
        let page = try await server.setWebhook(isOff ? nil : url(in: session), format: format, console: console)
        let links: String? = format == .standard ? nil : page
        try session.output.lines(["Webhook: \(isOff ? "none" : "set, and signed with \(ServerFiles.webhookSecret)")"])
        if !isOff { try session.output.lines(["Format: \(format.rawValue)", "Links: \(links ?? "none")"]) }
        session.output.remark("To check the installation, run sudo renclave doctor with --quorum and your quorum file.")
        return .done
    }

    private func url(in session: CommandSession) throws(CommandFailure) -> String {
        let secret = try MemberFiles.readSecret("-", "webhook's URL", in: session)
        return secret.withBytes { text in String(decoding: SavedText.trimmed(text).map { text[$0] }, as: UTF8.self) }
    }
}

/// `renclave server forget`
struct ServerForgetCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget", abstract: "Erase what this machine's enclave has stored.",
        discussion: """
            Rules, freeze, grant, counts and a stored key are erased. The identity and the audit log stay. Shares or a \
            peer bring the key back, and the machine can also take another quorum key.
            """)

    @Option(
        help: ArgumentHelp(
            "The STATE_DIRECTORY of a stopped enclave that is no service of this machine.", valueName: "directory"),
        completion: .directory)
    var directory: String?

    @OptionGroup var stopping: StopOptions

    @Flag(help: "Do not ask for confirmation.")
    var yes = false

    func validate() throws {
        if directory != nil, stopping.stopEnclave {
            throw ValidationError("With --directory, stop the enclave yourself.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let place = directory ?? ServerFiles.stateDirectory
        let existed = try await erase(in: session)
        try session.output.lines([existed ? "Erased: the state in \(place)" : "\(place) has no state."])
        session.output.remark("To bring the key back, members run: renclave unlock")
        return .done
    }

    private func erase(in session: CommandSession) async throws -> Bool {
        let question = "Erase the stored rules, freeze, grant, counts and key?"
        if let directory {
            guard MemberFiles.isDirectory(directory) else {
                throw CommandFailure.failed("\(directory) is not a directory.", hint: "Name the STATE_DIRECTORY.")
            }
            try Confirmation.ask(question, isGiven: yes, in: session)
            return try ServerState.erase(in: directory)
        }
        guard !ServerInstallation(in: session).isContainer else {
            throw CommandFailure.failed(
                "Only the enclave's container has its state. Nothing was changed.",
                hint: "Delete its volume instead: see \"A lost volume\" in docs/operating/containers.md.")
        }
        let server = try InstalledServer(in: session)
        try Confirmation.ask(question, isGiven: yes, in: session)
        if !stopping.stopEnclave { try await server.requireNoKey() }
        return try await server.forget()
    }
}
