// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Console
import Contract
import GatewayAPI
import Operations
import Quorum
import QuotedText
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
            Writes NAME.invitation, which contains the gateway's address, its certificate and a new token. With \
            --console, it instead prints a link and a QR code that the person uses to set up a passkey.
            """,
        examples: ["sudo renclave server invite dora", "sudo renclave server invite payouts --role seed"])

    @Argument(help: "Who to invite. This name appears in the gateway's log.")
    var name: String

    @Option(help: "The token's role. A program that makes payments needs seed. (default: member, or the existing role)")
    var role: Role?

    @Option(
        help: ArgumentHelp(
            "Where the console is hosted. If this changes, the gateway restarts; the enclave keeps running.",
            valueName: "url"))
    var console: String?

    @Flag(help: "Replace this name's existing token.")
    var renew = false

    @Flag(help: "Revoke this name's token instead of writing an invitation.")
    var revoke = false

    static func validate(name: String) throws {
        guard name.isPlainName else { throw ValidationError("The name to invite must have \(String.plainNameRule).") }
        guard name != ServerSetup.administrator else {
            throw ValidationError(
                "The name \(name.quoted) is reserved for the administrator's token. Choose another name.")
        }
    }

    func validate() throws {
        try Self.validate(name: name)
        if revoke, renew || role != nil { throw ValidationError("--revoke can't be used with --renew or --role.") }
        guard let console else { return }
        if revoke || role != nil { throw ValidationError("--console can't be used with --revoke or --role.") }
        _ = try ConsoleInvitation(name, console: console)
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let server = try InstalledServer(in: session)
        if revoke {
            try server.revoke(name)
            try session.output.lines(["Revoked: \(name)'s token on this machine"])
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
        commandName: "peers", abstract: "Connect this gateway to the other machines' gateways.",
        discussion: """
            Run this on every machine, passing the peer files of all machines. They replace the existing peers and all \
            tokens with the peer role. The gateway restarts; the enclave keeps running.
            """)

    @Argument(help: ArgumentHelp("Each machine's NAME.peer.", valueName: "file"), completion: .file())
    var files: [String] = []

    @Flag(name: .customLong("none"), help: "Remove all peers.")
    var isAlone = false

    @OptionGroup var own: QuorumOptions

    func validate() throws {
        guard files.isEmpty == isAlone else {
            throw ValidationError("Specify either the machines' .peer files or --none.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let manifest = isAlone ? nil : try await own.manifest(in: session)
        guard isAlone || manifest != nil else { throw QuorumOptions.missing }
        let names = try await InstalledServer(in: session).setPeers(files, under: manifest)
        try session.output.lines(["Peers: \(names.isEmpty ? "none" : names.joined(separator: ", "))"])
        if !names.isEmpty {
            session.output.remark("Run the same command on each of those machines. Then run: sudo renclave status")
        }
        return .done
    }
}

/// `renclave server webhook`
struct ServerWebhookCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "webhook", abstract: "Set where this gateway posts its events.",
        discussion: """
            The URL often contains a secret, so the command prompts for it or reads it from standard input. The \
            gateway restarts; the enclave keeps running. Each run replaces the URL and the format. The console address \
            is kept unless you pass --console.
            """)
    private static let formats = WebhookFormat.allCases.map(\.rawValue).joined(separator: ", ")

    @Option(help: "The payload format, for a program or a chat: \(Self.formats).")
    var format = WebhookFormat.standard.rawValue

    @Option(help: ArgumentHelp("Link chat notices to the console at this address.", valueName: "url"))
    var console: String?

    @Flag(name: .customLong("none"), help: "Stop posting events.")
    var isOff = false

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError(
                "Don't pass the URL as an argument. Run the command without it, and enter it at the prompt.")
        }
        _ = try choices()
    }

    private func choices() throws -> (format: WebhookFormat, console: ConsoleAddress?) {
        guard let chosen = WebhookFormat(rawValue: format) else {
            throw ValidationError("--format must be one of: \(Self.formats).")
        }
        guard !isOff || chosen == .standard else { throw ValidationError("--none can't be used with --format.") }
        guard let console else { return (chosen, nil) }
        guard chosen != .standard else {
            throw ValidationError("--console applies only to chat notices. Choose a chat format with --format.")
        }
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
        let secret = try MemberFiles.readSecret("-", "webhook URL", in: session)
        return secret.withBytes { text in String(decoding: SavedText.trimmed(text).map { text[$0] }, as: UTF8.self) }
    }
}

/// `renclave server forget`
struct ServerForgetCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget", abstract: "Erase what this machine's enclave has stored.",
        discussion: """
            Erases the rules, freeze, grant, budget counts and any stored key. The identity and the audit log are \
            kept. You can restore the key from shares or a peer, or load a different quorum key onto the machine.
            """)

    @Option(
        help: ArgumentHelp(
            "The STATE_DIRECTORY of a stopped enclave that doesn't run as a service on this machine.",
            valueName: "directory"),
        completion: .directory)
    var directory: String?

    @OptionGroup var stopping: StopOptions

    @Flag(help: "Do not ask for confirmation.")
    var yes = false

    func validate() throws {
        if directory != nil, stopping.stopEnclave {
            throw ValidationError("--stop-enclave can't be used with --directory. Stop the enclave yourself first.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let place = directory ?? ServerFiles.stateDirectory
        let existed = try await erase(in: session)
        try session.output.lines([existed ? "Erased: the state in \(place)" : "\(place) has no state to erase."])
        session.output.remark("To restore the key, have the members run: renclave unlock")
        return .done
    }

    private func erase(in session: CommandSession) async throws -> Bool {
        let question = "Erase the stored rules, freeze, grant, budget counts and key?"
        if let directory {
            guard MemberFiles.isDirectory(directory) else {
                throw CommandFailure.failed(
                    "\(directory.quoted) is not a directory.", hint: "Set --directory to the enclave's STATE_DIRECTORY."
                )
            }
            try Confirmation.ask(question, isGiven: yes, in: session)
            return try ServerState.erase(in: directory)
        }
        guard !ServerInstallation(in: session).isContainer else {
            throw CommandFailure.failed(
                "The enclave's state is accessible only inside its container. Nothing was changed.",
                hint: "Delete its volume instead: see \"A lost volume\" in docs/operating/containers.md.")
        }
        let server = try InstalledServer(in: session)
        try Confirmation.ask(question, isGiven: yes, in: session)
        if !stopping.stopEnclave { try await server.requireNoKey() }
        return try await server.forget()
    }
}
