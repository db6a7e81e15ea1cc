// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Attestation
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Protocol
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave ceremony start`
struct CeremonyStartCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "start",
        abstract: "Create a quorum key for members who have joined.",
        discussion: """
            An enclave creates the key, splits it into shares, and erases it. The result is a single file, \
            NAME.quorum, which contains no secrets. The gateway delivers it to members who joined with an invitation; \
            send it to any others yourself. Every member runs renclave approve, and then the required number of \
            members run renclave unlock.
            """,
        examples: [
            "renclave ceremony start acme --need 2 --machine v1.machine",
            "renclave ceremony start acme a.pub b.pub c.pub --need 2 --machine v1.machine",
        ]
    )

    @Argument(help: "The name of the quorum, such as treasury. Every wallet derived from the key depends on this name.")
    var name: String

    @Argument(
        help: ArgumentHelp(
            "The members' names or public key files. (default: everyone invited as a member)",
            valueName: "member"), completion: .file())
    var members: [String] = []

    @Option(
        help: ArgumentHelp(
            "Set how many members are required to unlock the key and to approve a release.", valueName: "count"))
    var need: Int

    @Option(
        help: ArgumentHelp(
            """
            Also encrypt the whole key to this public key. Its owner can then decrypt the quorum key alone, \
            without any member.
            """,
            valueName: "file"),
        completion: .file())
    var recoveryKey: String?

    @Option(
        help: ArgumentHelp(
            "Create the key on the server identified by this NAME.machine file. \(KeyLevel.price)", valueName: "file"),
        completion: .file())
    var machine: String?

    @OptionGroup var accepted: AttestationOptions

    @Flag(help: "Create a trial key in a development enclave. It isn't safe for real funds.")
    var trial = false

    @Option(help: ArgumentHelp("Write the quorum file to this path. (default: NAME.quorum)", valueName: "file"))
    var output: String?

    @Flag(help: "Print one JSON object: quorum_file, quorum_key_fingerprint, manifest_hash, words.")
    var json = false

    @OptionGroup var comparison: ComparisonOptions

    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        guard KeyName(name) != nil else { throw ValidationError("The name \(KeyName.rule).") }
        if !members.isEmpty { try validate(memberCount: members.count) }
        guard !trial || machine == nil else { throw ValidationError("Use either --trial or --machine.") }
        guard !trial || !accepted.isGiven else {
            throw ValidationError("--trial skips verification, so it can't be combined with --root or --policy.")
        }
    }

    private func validate(memberCount count: Int) throws {
        guard (2...CheckedMembers.most).contains(count) else {
            throw ValidationError("Specify the public keys of 2 to \(CheckedMembers.most) members.")
        }
        guard (2...count).contains(need) else {
            throw ValidationError("--need must be between 2 and \(count), the number of members.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let address = try gateway.address(in: session)
        if members.allSatisfy(NewMembers.isName), let file = try await unfinishedKey(at: address, in: session) {
            try await share(file, at: address, in: session)
            return .done
        }
        try demandRoom()
        let people = try await people(at: address, in: session)
        let set = try memberSet(of: people.all)
        let recovery = try recoveryKey.map { (file) throws(CommandFailure) in
            try PublicKeyFile.read(file, "recovery key", in: session)
        }
        let standing = try await GatewayClient.withClient(of: address, in: session) { client in
            try await EnclaveStanding.ask(client)
        }
        try demandEmpty(standing)
        let (trust, level) = try await trust(standing, at: address, in: session)
        try people.compare(by: comparison, in: session)
        try confirm(level, root: standing.attestationRoot, hasCompared: people.cameThroughGateway, in: session)
        let request = try request(set, recovery, in: session)
        let file = try await GatewayClient.withClient(of: address, in: session) { client in
            try await create(request, with: client, trust.vouching, on: level)
        }
        if people.cameThroughGateway {
            try await share(file, at: address, in: session)
        } else {
            try say(file, to: session.output)
            session.output.remark(
                "Send \(path) to all members, and ask each of them to run: renclave approve \(path.shellWord)")
        }
        return .done
    }
}

// MARK: - Before the genesis

extension CeremonyStartCommand {
    private var path: String { output ?? "\(name).quorum" }

    private func demandRoom() throws(CommandFailure) {
        guard !MemberFiles.exists(path) else {
            throw .failed(
                "\(path) already exists. Nothing was changed.",
                hint: """
                    To create a new key, choose a different name. To load the existing key, run: renclave unlock \
                    \(path.shellWord)
                    """)
        }
        try BootAnswerFile.demandWritable(path)
    }

    /// The file of an earlier call of this command, if the enclave still waits for its members.
    private func unfinishedKey(at address: GatewayAddress, in session: CommandSession) async throws -> QuorumFile? {
        guard MemberFiles.exists(path), let file = try? QuorumFile.read(path, in: session) else { return nil }
        let standing = try await GatewayClient.withClient(of: address, in: session) {
            try await EnclaveStanding.ask($0)
        }
        guard standing.key == nil, standing.manifestHash == file.genesis.manifest.hash else { return nil }
        session.output.remark("You've already created this key. Sending its quorum file to the gateway again.")
        return file
    }

    private func people(at address: GatewayAddress, in session: CommandSession) async throws -> NewMembers {
        guard members.isEmpty else {
            return try await NewMembers(members, in: session) { try await Uploads(at: address, in: session) }
        }
        let uploads = try await Uploads(at: address, in: session)
        let invited = uploads.names(invitedAs: .member)
        guard invited.count >= 2 else {
            throw CommandFailure.misuse(
                "Fewer than two members have been invited to this gateway.",
                hint: "Invite them with renclave server invite, or specify their public key files.")
        }
        try validate(memberCount: invited.count)
        return try NewMembers(names: invited, among: uploads, in: session)
    }

    /// The members in QuorumOS's order.
    private func memberSet(of members: [QuorumMember]) throws(CommandFailure) -> CheckedMembers {
        do {
            return try CheckedMembers(
                MemberSet(threshold: UInt32(need), members: members.sorted()), as: .shareSet, areNew: true)
        } catch {
            throw .failed(
                "Two of the files have the same name or the same key.",
                hint: "Specify exactly one file for each member.")
        }
    }

    private func demandEmpty(_ standing: EnclaveStanding) throws {
        guard standing.phase != .waitingForBootInstruction else { return }
        throw CommandFailure.failed(
            standing.key == nil
                ? "This enclave is already waiting for the shares of a quorum key."
                : "This enclave already holds a quorum key.",
            hint: "Start another enclave, or restart this one if its key can be unlocked again or was never used.")
    }

    /// How to recognise the enclave, and the level that the key gets there.
    private func trust(
        _ standing: EnclaveStanding, at address: GatewayAddress, in session: CommandSession
    ) async throws -> (ReleaseTrust, KeyLevel) {
        guard let root = standing.attestationRoot else {
            throw CommandFailure.failed(
                "The enclave didn't report its attestation root, so it can't be verified.",
                hint: "Check that --url points to the right gateway.")
        }
        guard let machine else {
            guard !standing.place.isServer else {
                throw CommandFailure.failed(
                    "This enclave runs on a server. \(KeyLevel.price)",
                    hint:
                        "To accept this risk, add --machine with the NAME.machine file from the server's administrator."
                )
            }
            let release = try ReleaseTrust(of: root, accepted, in: session)
            try release.vouching.requireKnownProgram()
            return (release, standing.place.level)
        }
        let server = try Machine.read(machine, in: session)
        let noServer = CommandFailure.failed(
            "You passed --machine, but this enclave isn't running at the server level.",
            hint: "Start renclave-enclave-server, or check --url.")
        guard standing.place.isServer else { throw noServer }
        guard root == server.root else {
            throw CommandFailure.failed(
                "This enclave is running on a different machine, not on \(server.name.quoted).",
                hint: "Check --url, and ask the administrator for the current NAME.machine file.")
        }
        let trust = try ReleaseTrust(of: [server], accepted, in: session)
        let registers = try await trust.vouching.registers(at: address, in: session)
        guard let level = ServerLevel(pcr3: registers[3]) else { throw noServer }
        trust.remarkUncomparedBuild(on: session.output)
        try server.remarkWords(on: session.output)
        return (trust, .server(level))
    }

    /// - Parameter hasCompared: whether the user has confirmed the members' words one by one.
    private func confirm(
        _ level: KeyLevel, root: RootFingerprint?, hasCompared: Bool, in session: CommandSession
    ) throws(CommandFailure) {
        let isPublic = root.flatMap { KnownRoot($0) } == .development
        if isPublic, !accepted.isGiven { return try confirmTrial(in: session) }
        guard !trial else {
            throw .failed("This is not a development enclave.", hint: "Run the command without --trial.")
        }
        session.output.remark(level == .trial ? ReleaseTrust.trialNote : "Hosting: \(level.words).")
        level.warnings.forEach(session.output.remark)
        guard !isPublic, session.input.isTerminal else { return }
        let readers = level.isServer ? "Do the administrator and each member" : "Does each member"
        let isOnlyCompared = hasCompared && members.allSatisfy(NewMembers.isName)
        let question = isOnlyCompared ? "Create the key on this machine?" : "\(readers) see the same words?"
        try Confirmation.ask(question, isGiven: false, in: session)
    }

    private func confirmTrial(in session: CommandSession) throws(CommandFailure) {
        session.output.remark(
            "This is a development enclave. Anyone can forge its attestation, so its key isn't safe for real funds.")
        guard trial || session.input.isTerminal else {
            throw .misuse("A key from this enclave can only be used for a trial.", hint: "Add --trial.")
        }
        try Confirmation.ask("Create a trial key?", isGiven: trial, in: session)
    }

    private func request(
        _ set: CheckedMembers, _ recovery: QuorumPublicKey?, in session: CommandSession
    ) throws(CommandFailure) -> GenesisBootRequest {
        let members = set.set.members.map { MemberRecord(alias: $0.alias, publicKey: $0.publicKey) }
        return GenesisBootRequest(
            namespaceName: name, namespaceNonce: 1, manifestMembers: members, manifestThreshold: set.set.threshold,
            shareMembers: members, shareThreshold: set.set.threshold, pivotHash: nil, pivotArguments: [],
            recoveryKey: recovery?.bytes, nonce: try AttestationNonce.fresh())
    }
}

// MARK: - The genesis

extension CeremonyStartCommand {
    private func create(
        _ request: GenesisBootRequest, with client: GatewayClient, _ vouching: EnclaveVouching, on level: KeyLevel
    ) async throws -> QuorumFile {
        let genesis = try await NewGenesis(client.createKey(request.json), to: request, by: vouching)
        let manifest = genesis.stored.manifest
        guard manifest.level == level, manifest.machines.count <= 1 else {
            throw CommandFailure.failed(
                """
                The new key's manifest has a different level, or more machines, than you were shown. Nothing was \
                saved.
                """,
                hint: "Do not trust this gateway. Contact its operators.")
        }
        let file = QuorumFile(genesis.stored)
        try StagedFile(file.text.span, for: path, mode: 0o644).publish(
            replacing: false, conflict: CommandFailure.alreadyThere)
        return file
    }

    private func say(_ file: QuorumFile, to output: CommandOutput) throws {
        let manifest = file.newest
        let proposal = try Proposal(manifest.checked, in: path)
        guard !json else { return try output.json(proposal.json) }
        let words = proposal.words
        let page = QuorumPage(file: file, manifest: manifest, reader: nil, memory: nil, words: words)
        try output.lines(page.lines() + ["", "Created: \(path)"])
    }

    private func share(_ file: QuorumFile, at address: GatewayAddress, in session: CommandSession) async throws {
        try say(file, to: session.output)
        do {
            try await QuorumCopy(file, at: path, through: address, in: session).upload(notice: file.notice)
        } catch let failure as CommandFailure {
            throw CommandFailure.failed(
                "The key was created, but the members can't download its quorum file yet. \(failure.sentence)",
                hint: "Run the same command again.")
        }
        session.output.remark("Read the words aloud to the members, and ask each of them to run: renclave approve")
    }
}
