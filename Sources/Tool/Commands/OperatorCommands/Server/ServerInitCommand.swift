// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Operations
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave server init`
struct ServerInitCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Set up this machine as a server for production.",
        discussion: """
            Creates the machine's identity under its TPM, replaces the trial's enclave, and sets up TLS, tokens, the \
            audit log and readiness. NAME.machine, NAME.peer and the invitations are written to the current directory.

            \(KeyLevel.price)
            """)

    @Argument(help: "The machine's name, which members see, such as vault1.")
    var name: String

    @Option(
        help: ArgumentHelp(
            "The address at which members and programs reach the gateway. (default: the host name, port 3000)",
            valueName: "host[:port]"))
    var address: String?

    @Option(parsing: .upToNextOption, help: ArgumentHelp("Invite these members.", valueName: "name"))
    var member: [String] = []

    @Option(
        parsing: .upToNextOption, help: ArgumentHelp("Invite these programs that make payments.", valueName: "name"))
    var caller: [String] = []

    @Flag(
        inversion: .prefixedNo,
        help: ArgumentHelp(
            "Choose whether to store the quorum key, so that members don't have to unlock after a restart within an "
                + "hour. A new server doesn't. Storing it requires a TPM."))
    var autoUnlock: Bool?

    @Flag(help: "Don't use a TPM. A copy of the disk is then enough to impersonate this machine.")
    var noTpm = false

    @Flag(help: "Allow --auto-unlock without a TPM, on a server that will never hold real money.")
    var insecureTest = false

    @Flag(help: "Reconfigure an existing server with different options.")
    var keepIdentity = false

    @Flag(help: "Destroy the identity and its state, and create a new one. Members must approve the new machine.")
    var replaceIdentity = false

    @Flag(help: "Replace the certificate that invitations pin. Everyone then needs a new invitation.")
    var newCertificate = false

    @OptionGroup var browsers: CertificateOptions
    @OptionGroup var stopping: StopOptions

    @Option(
        help: ArgumentHelp(
            "Only write NAME.identity and NAME.machine to this directory, for a container. Requires --no-tpm.",
            valueName: "directory"),
        completion: .directory)
    var directory: String?

    func validate() throws {
        guard NewIdentity.isValid(name: name) else { throw ValidationError("The name \(NewIdentity.nameRule).") }
        if let address, ServerAddress(address) == nil { throw ValidationError("--address \(ServerAddress.rule).") }
        let invited = member + caller
        for name in invited { try ServerInviteCommand.validate(name: name) }
        guard Set(invited).count == invited.count else { throw ValidationError("Invite each name only once.") }
        if keepIdentity, replaceIdentity || noTpm {
            throw ValidationError("--keep-identity can't be used with --replace-identity or --no-tpm.")
        }
        guard !insecureTest || unlocksItself else { throw ValidationError("--insecure-test requires --auto-unlock.") }
        guard let directory else { return }
        guard !directory.isEmpty else { throw ValidationError("--directory must not be empty.") }
        guard noTpm else {
            throw ValidationError("--directory writes the identity unencrypted, so it requires --no-tpm.")
        }
        guard !unlocksItself else { throw ValidationError("--auto-unlock can't be used with --directory.") }
        guard address == nil, invited.isEmpty, !newCertificate, browsers.source == nil, !stopping.stopEnclave else {
            throw ValidationError(
                """
                --directory doesn't set up any services, so it can be combined only with --no-tpm and \
                --replace-identity.
                """)
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        if let directory {
            try writeIdentity(to: directory, in: session)
            return .done
        }
        var setup = ServerSetup(name: name, identity: identity, in: session)
        setup.usesTPM = !noTpm
        setup.unlocksItself = autoUnlock
        setup.isInsecureTest = insecureTest
        setup.mayStopEnclave = stopping.stopEnclave
        setup.renewsCertificate = newCertificate
        setup.address = address.flatMap { ServerAddress($0) }
        setup.invited = member.map { (name: $0, role: Role.member) } + caller.map { (name: $0, role: Role.seed) }
        setup.certificateSource = browsers.source
        let isContainer = ServerInstallation(in: session).isContainer
        let outcome = try await setup.run()
        try session.output.lines(page(of: outcome, isContainer: isContainer).lines)
        for line in [""] + warnings + [""] + nextSteps(isContainer: isContainer) { session.output.remark(line) }
        if let failure = outcome.failedStart { throw explained(failure) }
        return .done
    }

    private func explained(_ failedStart: CommandFailure) -> CommandFailure {
        let command = "sudo renclave server init \(name) --keep-identity\(unlocksItself ? " --auto-unlock" : "")"
        let next = CommandFailure.Detail(
            label: "next",
            text: "The words and files above stay valid. Before you take the steps above, fix the cause and run: "
                + command)
        return .refused(failedStart.sentence, details: failedStart.details + [next])
    }

    private var identity: ServerSetup.Identity {
        if keepIdentity { return .kept }
        return replaceIdentity ? .replaced : .first
    }

    private var unlocksItself: Bool { autoUnlock == true }

    private var level: KeyLevel { .server(unlocksItself ? .unlocksItself : .membersUnlock) }

    private func writeIdentity(to directory: String, in session: CommandSession) throws {
        let machine = try NewIdentity.write(name: name, to: directory, replacing: replaceIdentity, in: session)
        let place = Directory.path(of: name, in: directory)
        var rows = LabelledLines()
        rows.add("Machine", "\(place).machine")
        rows.add("Words", try machine.words().text)
        rows.add("Identity", "\(place).identity")
        try session.output.lines(rows.lines)
        for line in warnings { session.output.remark(line) }
        session.output.remark(
            "Pass the identity to one enclave as MACHINE_IDENTITY_FILE, and don't keep a copy. Read the eight "
                + "words above to the members, so that they can compare them. Then run: renclave ceremony start "
                + "QUORUM --need 2 --machine \("\(place).machine".shellWord) MEMBER.pub...")
    }

    private func page(of outcome: ServerSetup.Outcome, isContainer: Bool) throws -> LabelledLines {
        var rows = LabelledLines()
        rows.add("Machine", "\(name).machine")
        rows.add("Words", try outcome.machine.words().text)
        rows.add("Hosting", level.words)
        if !keepIdentity { rows.add("Machine key", noTpm ? "on this disk, WITHOUT a TPM" : "encrypted under the TPM") }
        rows.add("Gateway", outcome.gateway.text)
        if let url = outcome.browserURL { rows.add("For browsers", url) }
        rows.add(
            "Audit log", "\(isContainer ? "in the volume gateway-files" : ServerFiles.auditLog), a new file each month")
        rows.add("For peers", "\(name).peer")
        let invitations = (member + caller).map { "\($0).invitation" }
        if !invitations.isEmpty { rows.add("Invitations", invitations.joined(separator: " ")) }
        return rows
    }

    private var warnings: [String] {
        var lines = [KeyLevel.price]
        if unlocksItself {
            lines.append("This server unlocks itself, so anyone who steals the whole machine also gets the key.")
        }
        if noTpm {
            let gain = unlocksItself ? "has the key" : "can impersonate this machine and get the key"
            lines.append("Without a TPM, anyone who reads the disk or a backup \(gain).")
        }
        return lines
    }

    private func nextSteps(isContainer: Bool) -> [String] {
        let adding = "    renclave ceremony machines --add \(name).machine"
        switch identity {
        case .kept:
            return ["To check whether members need to unlock this server, run: sudo renclave status"]
        case .replaced:
            return [
                "Read the eight words above to the members. To propose the new machine, have one of them run:",
                "\(adding) --remove OLD-NAME",
            ]
        case .first:
            let need = max(2, member.count / 2 + 1)
            return (member.isEmpty ? ["Invite each member: sudo renclave server invite NAME"] : []) + [
                (isContainer ? "" : "Any trial tokens have been revoked. ")
                    + "Send each invitation privately. Each member runs:",
                "    renclave join treasury --invitation NAME.invitation",
                "Once everyone has joined, start a call with them, read them the eight words above, and run:",
                "    sudo renclave ceremony start treasury --need \(need) --machine \(name).machine",
                "If the quorum key already exists, have a member run this instead:", adding,
            ]
        }
    }
}
