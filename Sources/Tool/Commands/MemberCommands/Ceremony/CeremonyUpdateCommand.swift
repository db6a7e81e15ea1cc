// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Attestation
import CommandKit
import GatewayAccess
import Members
import Protocol
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave ceremony update`
struct CeremonyUpdateCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "update",
        abstract: "Propose a new release of the enclave to the members.",
        discussion: """
            The measurements ship with this tool, so install the new release of renclave first. If you don't specify a \
            file, you approve the release and the gateway delivers it to the other members, who run renclave approve. \
            If you do, the command only adds the release to that file. An enclave running the old release keeps its \
            key until it stops.

            In a trial, the measurements come from the enclave at --url, which must be running the new build. The same \
            applies on a server if this tool shipped without measurements.

            The flags change the level of a key that is hosted on a server. The key can only reach the new level \
            through the members' shares.
            """
    )

    @OptionGroup var source: QuorumFileArgument

    @Flag(inversion: .prefixedNo, help: "Keep the release, and change whether servers unlock themselves.")
    var autoUnlock: Bool?

    @Flag(
        help: "Move the key from servers to AWS Nitro Enclaves permanently. Uses the IAM role of the enclave at --url.")
    var toNitro = false

    @OptionGroup var accepted: AttestationOptions

    @Flag(help: ArgumentHelp(Proposal.jsonHelp))
    var json = false

    @OptionGroup var author: AuthorOptions

    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        guard !toNitro || autoUnlock == nil else {
            throw ValidationError("--to-nitro can't be combined with --auto-unlock or --no-auto-unlock.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([source.file] + accepted.files)
        let copy =
            source.file == nil ? try await source.ownCopy(through: gateway.address(in: session), in: session) : nil
        var quorum = try copy?.file.settled ?? QuorumFile.read(source.path(in: session), in: session)
        // Not the newest one, which may be a proposal for other members.
        let old = quorum.present.manifest.checked
        let build = try await build(after: old, in: session)
        let proposed = ([quorum] + (copy?.proposals ?? [])).compactMap { file in
            file.manifests.last { $0.checked.hasMembers(of: old) }?.checked
        }
        guard !([old] + proposed).contains(where: build.isNamed) else {
            throw CommandFailure.failed(
                "The quorum file already has a manifest for this build.",
                hint: build.isNamed(by: old)
                    ? try wayToNewRelease(after: old, in: session)
                    : "If the members haven't approved it yet, ask them to run: renclave approve\(source.word)")
        }
        let nonce = try copy?.nextNonce ?? quorum.nextNonce()
        let manifest = try CommandFailure.making("manifest") { () throws(QuorumError) in
            try old.successor(for: build, nonce: nonce)
        }
        let next = try quorum.propose(manifest, in: session)
        if let copy {
            warn(ofMoveFrom: old, to: next, on: session.output)
            let address = try gateway.address(in: session)
            try await author.submit(quorum, in: copy, accepted: accepted, json: json, at: address, session)
        } else {
            try say(old, next, quorum.save(to: source.path(in: session), in: session), to: session.output)
        }
        return .done
    }

    private func wayToNewRelease(after old: CheckedManifest, in session: CommandSession) throws -> String? {
        guard autoUnlock == nil else { return "The key already has this setting, so there is nothing to change." }
        return try ReleaseTrust(of: old, accepted, in: session).vouching.otherBuildHint
            ?? "Install the new release of renclave on this computer first, or specify it with --policy."
    }

    private func say(_ old: CheckedManifest, _ next: CheckedManifest, _ path: String, to output: CommandOutput) throws {
        let change =
            next.level == old.level
            ? "\(old.release.quoted) to \(next.release.quoted)"
            : "\(old.level.words.quoted) to \(next.level.words.quoted)"
        let proposal = try Proposal(next, in: path)
        let added = "Added: manifest \(next.nonce) in \(path), for the change from \(change)"
        try json ? output.json(proposal.json) : output.lines([added, proposal.line])
        warn(ofMoveFrom: old, to: next, on: output)
        output.remark("Send \(path) to the members, and ask each of them to run: renclave approve \(path.shellWord)")
    }

    private func warn(ofMoveFrom old: CheckedManifest, to next: CheckedManifest, on output: CommandOutput) {
        if autoUnlock != nil { next.level.warnings.forEach(output.remark) }
        if toNitro {
            output.remark(
                "Moving the key doesn't undo past exposure: root on \(old.machines.names) could have copied it.")
        }
    }

    private func build(after old: CheckedManifest, in session: CommandSession) async throws -> Build {
        if toNitro || autoUnlock != nil { try old.requireServer() }
        if toNitro { return try await nitroBuild(in: session) }
        let enclave = old.manifest.enclave
        if let autoUnlock {
            var build = Build(enclave: enclave, application: old.manifest.pivot.hash)
            build.enclave.pcr3 = (autoUnlock ? ServerLevel.unlocksItself : .membersUnlock).pcr3
            return build
        }
        var build = try await release(after: old, in: session)
        // Only a flag changes the level.
        if old.level.isServer { build.enclave.pcr3 = enclave.pcr3 }
        return build
    }

    /// The build of the tool's release, or else that of a running enclave.
    private func release(after old: CheckedManifest, in session: CommandSession) async throws -> Build {
        let trust = try ReleaseTrust(of: old, accepted, in: session)
        try trust.requireProposableBuild()
        let vouching = trust.vouching
        let root = old.manifest.enclave.awsRootCertificate
        if let release = vouching.policy.measurements.first, let application = vouching.policy.applicationHash {
            let role = release.pcr3 ?? old.manifest.enclave.pcr3
            return Build([release.pcr0, release.pcr1, release.pcr2, role], application, root: root)
        }
        guard old.level != .nitro else { throw Self.noRelease }
        let address = try gateway.address(in: session)
        let standing = try await GatewayClient.withClient(of: address, in: session) {
            try await EnclaveStanding.ask($0)
        }
        guard let application = standing.applicationHash else {
            throw CommandFailure.failed(
                "The enclave didn't report which build it's running.",
                hint: "Check that --url points to the right gateway.")
        }
        return Build(try await vouching.registers(at: address, in: session), application, root: root)
    }

    /// The tool's release for Nitro, with the role that the policy names or a running enclave attests.
    private func nitroBuild(in session: CommandSession) async throws -> Build {
        let vouching = try ReleaseTrust(of: RootFingerprint.awsNitro, accepted, in: session).vouching
        guard let release = vouching.policy.measurements.first, let application = vouching.policy.applicationHash else {
            throw Self.noRelease
        }
        let role: [UInt8]
        if let named = release.pcr3 {
            role = named
        } else {
            role = try await vouching.registers(at: gateway.address(in: session), in: session)[3]
        }
        return Build([release.pcr0, release.pcr1, release.pcr2, role], application, root: KnownRoot.nitroCertificate)
    }

    private static let noRelease = CommandFailure.failed(
        "The policy has no measurements with an application_hash.",
        hint: "Use the renclave.policy.json file generated by make image.")
}

/// What a manifest says about the program that may have the key.
private struct Build: Sendable {
    var enclave: NitroConfig
    /// SHA-256 of the executable.
    let application: [UInt8]

    func isNamed(by checked: CheckedManifest) -> Bool {
        checked.manifest.pivot.hash == application && checked.manifest.enclave.registers == enclave.registers
    }
}

extension Build {
    /// A build of the tool's version, from PCR0 to PCR3.
    fileprivate init(_ registers: [[UInt8]], _ application: [UInt8], root: [UInt8]) {
        self.init(
            enclave: NitroConfig(
                pcr0: registers[0], pcr1: registers[1], pcr2: registers[2], pcr3: registers[3],
                awsRootCertificate: root, qosCommit: "renclave \(Version.product)"),
            application: application)
    }
}

extension CheckedManifest {
    /// The manifest for the same key and members, with the next nonce and another build.
    fileprivate func successor(for build: Build, nonce: UInt32) throws(QuorumError) -> Manifest {
        let old = manifest
        var namespace = old.namespace
        namespace.nonce = nonce
        return try Manifest(
            version: .v2, namespace: namespace, pivot: Pivot(hash: build.application, restart: .never),
            manifestSet: old.manifestSet, shareSet: old.shareSet, enclave: build.enclave)
    }
}
