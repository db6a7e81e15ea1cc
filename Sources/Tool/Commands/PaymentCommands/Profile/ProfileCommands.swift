// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Quorum
import Session
import TextFormats

/// `renclave profile …`
struct ProfileCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "profile", abstract: "Manage saved gateway addresses, certificates and tokens.",
        discussion: """
            Commands use your only profile, or the profile that contains the gateway in --url. If you have several, \
            choose one with \(Profiles.variable). Options and other environment variables override a profile.

            Without a profile, the address comes from --url or RENCLAVE_URL, and the token from RENCLAVE_TOKEN_FILE or \
            RENCLAVE_TOKEN. For https, set RENCLAVE_CA_FILE to the certificate authority, and RENCLAVE_CERT_FILE and \
            RENCLAVE_KEY_FILE to your client certificate and key.
            """,
        subcommands: [ProfileAddCommand.self, ProfileListCommand.self, ProfileRemoveCommand.self])
}

/// `renclave profile add`
struct ProfileAddCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Save an invitation in a profile, or set the profile's quorum file.",
        discussion: """
            The first gateway stays the default. An invitation replaces an earlier one for the same address. An \
            invitation doesn't establish trust in an enclave: only the quorum file does.
            """,
        examples: ["renclave profile add treasury payouts.invitation --quorum treasury.quorum"])

    @Argument(help: "The name of the quorum, such as treasury.")
    var name: String

    @Argument(help: "The file NAME.invitation, or - for standard input.", completion: .file())
    var invitation: String?

    @Option(
        help: ArgumentHelp("Your quorum file, from a member whom you trust.", valueName: "file"), completion: .file())
    var quorum: String?

    func validate() throws {
        guard invitation != nil || quorum != nil else {
            throw ValidationError("Specify an invitation, --quorum, or both.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([invitation, quorum])
        let invitation = try invitation.map { try Invitation.read($0, in: session) }
        let key = try quorum.map { try QuorumFile.read($0, in: session).genesis.manifest.quorumKey }
        let profiles = Profiles(in: session)
        if invitation == nil { _ = try profiles.read(name) }
        let profile = try profiles.change(name) { profile throws(CommandFailure) in
            if let invitation { profile.add(invitation) }
            if let quorum, let key { try profile.link(quorum, of: key) }
        }
        try session.output.lines(profile.lines)
        if let invitation { session.remarkOnKept(invitation, in: profile) }
        return .done
    }
}

/// `renclave profile list`
struct ProfileListCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Show your profiles, without their tokens.")

    @Flag(help: "Print one JSON object: profiles, each with name, gateways, quorum_file, quorum_key_fingerprint.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let profiles = Profiles(in: session)
        let all = try profiles.names.map(profiles.read)
        if json {
            try session.output.json(JSONValue.fields(["profiles": .array(all.map(\.summary))]).line)
        } else if all.isEmpty {
            session.output.remark(
                "You don't have a profile yet. If you have an invitation, run: renclave profile add QUORUM FILE")
        } else {
            try session.output.lines(Array(all.map(\.lines).joined(separator: [""])))
        }
        return .done
    }
}

/// `renclave profile remove`
struct ProfileRemoveCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove a profile, or one of its gateways.",
        discussion: "Your key and your quorum file aren't deleted.")

    @Argument(help: "The name of the profile.")
    var name: String

    @Option(help: ArgumentHelp("Remove only this gateway.", valueName: "url"))
    var url: String?

    func run(in session: CommandSession) async throws -> CommandStatus {
        let profiles = Profiles(in: session)
        if let url {
            guard let address = GatewayAddress(url), try profiles.read(name).invitation(for: address) != nil else {
                throw CommandFailure.misuse("The profile has no such gateway.", hint: "Run: renclave profile list")
            }
            let rest = try profiles.change(name) { profile throws(CommandFailure) in
                profile.gateways.removeAll { $0.isFor(address) }
                guard !profile.gateways.isEmpty else {
                    throw .misuse(
                        "You can't remove the profile's only gateway.",
                        hint: "Add another gateway first, or omit --url to remove the whole profile.")
                }
            }
            try session.output.lines(rest.lines)
        } else {
            try profiles.remove(name)
        }
        session.output.remark(
            "Removed. The access token stays valid until the gateway's administrator deletes it from the token file.")
        return .done
    }
}

extension Profile {
    fileprivate var lines: [String] {
        var rows = LabelledLines()
        rows.add("Profile", name)
        for gateway in gateways { rows.add("Gateway", "\(gateway.address.text) as \(gateway.name) (\(gateway.role))") }
        rows.add(
            "Quorum file", quorum?.path ?? "none yet; set it with renclave approve or renclave profile add --quorum")
        if let quorum { rows.add("Quorum key", Hex.encode(quorum.key)) }
        return rows.lines
    }

    fileprivate var summary: JSONValue {
        let list = gateways.map {
            JSONValue.fields(["url": .string($0.address.text), "name": .string($0.name), "role": .string($0.role)])
        }
        return .fields([
            "name": .string(name), "gateways": .array(list), "quorum_file": quorum.map { .string($0.path) } ?? .null,
            "quorum_key_fingerprint": quorum.map { .hex($0.key) } ?? .null,
        ])
    }
}
