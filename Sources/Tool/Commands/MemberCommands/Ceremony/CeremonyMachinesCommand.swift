// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave ceremony machines`
struct CeremonyMachinesCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "machines",
        abstract: "List or change the servers that are allowed to hold a quorum key.",
        discussion: """
            With --add or --remove, the command prepares the change, and the members then run renclave approve. No \
            enclave needs to be running. \(KeyLevel.price)

            Without these options, it sends the approved list to the gateway's machine and its peers, and shows what \
            each one has signed. In that case, the exit status is 1 until every machine has signed and any removal is \
            complete.
            """
    )

    @OptionGroup var source: QuorumFileArgument

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Add machines, using the NAME.machine files from renclave server init.", valueName: "file"),
        completion: .file())
    var add: [String] = []

    @Option(parsing: .upToNextOption, help: ArgumentHelp("Remove the machines with these names.", valueName: "name"))
    var remove: [String] = []

    @Flag(help: ArgumentHelp(Proposal.jsonHelp + " When listing: level, manifest_hash, machines, removal."))
    var json = false

    @OptionGroup var author: AuthorOptions

    @OptionGroup var accepted: AttestationOptions

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let address = try gateway.address(in: session)
        let copy = try await source.ownCopy(through: address, in: session)
        var quorum = try copy?.file.settled ?? QuorumFile.read(source.path(in: session), in: session)
        let present = try quorum.presentManifest(in: session).checked
        try present.requireServer()
        guard !add.isEmpty || !remove.isEmpty else { return try await list(quorum, in: session) }
        let machines = try machines(after: present.machines, in: session)
        var manifest = present.manifest
        manifest.namespace.nonce = try copy?.nextNonce ?? quorum.nextNonce()
        manifest.enclave.awsRootCertificate = machines.flatMap(\.certificate)
        let next = try quorum.propose(manifest, in: session)
        if let copy {
            if !remove.isEmpty { session.output.remark(MachinesPage.takesNothingBack) }
            try await author.submit(quorum, in: copy, accepted: accepted, json: json, at: address, session)
            return .done
        }
        let path = try quorum.save(to: source.path(in: session), in: session)
        try say(present, next, path, to: session.output)
        return .done
    }

    private func machines(after listed: [Machine], in session: CommandSession) throws(CommandFailure) -> [Machine] {
        for name in remove where !listed.contains(where: { $0.name == name }) {
            throw .failed(
                "The quorum file has no machine named \(name.quoted).", hint: "Its machines are: \(listed.names).")
        }
        let added = try add.map { (path) throws(CommandFailure) in try Machine.read(path, in: session) }
        for machine in added where listed.contains(machine) {
            throw .failed("The file already lists the machine \(machine.name.quoted). Nothing was changed.")
        }
        let machines = listed.filter { !remove.contains($0.name) } + added
        guard !machines.isEmpty else {
            throw .failed("You can't remove every machine.", hint: "Add a replacement with --add in the same command.")
        }
        return machines
    }

    private func say(_ old: CheckedManifest, _ next: CheckedManifest, _ path: String, to output: CommandOutput) throws {
        let proposal = try Proposal(next, in: path)
        let lines = ManifestDifference(old: old, new: next).lines + ["Added to \(path)", proposal.line]
        try json ? output.json(proposal.json) : output.lines(lines)
        for machine in next.machines.except(old.machines) { try machine.remarkWords(on: output) }
        if !add.isEmpty { next.level.warnings.forEach(output.remark) }
        if !remove.isEmpty { output.remark(MachinesPage.takesNothingBack) }
        output.remark("Send \(path) to all members, and ask each of them to run: renclave approve \(path.shellWord)")
    }

    private func list(_ quorum: QuorumFile, in session: CommandSession) async throws -> CommandStatus {
        let page = MachinesPage(try await MachineDelivery(quorum, to: gateway.address(in: session), in: session))
        var rows = LabelledLines()
        let manifest = quorum.present.manifest.checked
        rows.addLevel(manifest.level, isAccepted: LevelMemory.hasSeen(manifest, in: session))
        page.add(to: &rows)
        try json ? session.output.json(page.json) : session.output.lines(rows.lines)
        if quorum.nonceBeforeProposal != nil {
            session.output.remark(
                """
                Note: Manifest \(quorum.newest.checked.nonce) is still waiting for approvals. It has no effect until \
                enough members run renclave approve.
                """)
        }
        page.remark(file: source.word, on: session.output)
        return page.isSettled ? .done : .failed
    }
}

extension CheckedManifest {
    /// Refuses a key on another level.
    func requireServer() throws(CommandFailure) {
        guard level.isServer else {
            throw .failed(
                "This quorum key isn't hosted on a server, and its level (\(level.words)) cannot be changed.",
                hint:
                    "To use a different level, create a new key with renclave ceremony start, and move the funds to it."
            )
        }
    }
}

extension QuorumFile {
    /// Adds a manifest for the members to approve, which names the present one as its base.
    mutating func propose(_ draft: Manifest, in session: CommandSession) throws(CommandFailure) -> CheckedManifest {
        var manifest = draft
        let release = ManifestLink(in: draft)?.release ?? draft.enclave.qosCommit
        manifest.enclave.qosCommit = ManifestLink.text(
            release: release, nonce: draft.namespace.nonce, after: head.checked)
        let envelope = ManifestEnvelope(manifest: manifest)
        let checked = try OfferedManifest(envelope).checked()
        try requireLevel(of: checked)
        if nonceBeforeProposal != nil {
            session.output.remark(
                """
                Warning: This discards the pending changes proposed in manifest \(newest.checked.nonce). If you \
                still want them, propose them again afterwards.
                """)
        }
        try add(envelope)
        return checked
    }
}
