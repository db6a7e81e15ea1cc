// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Attestation
import Client
import Protocol
import Quorum
import TextFormats

/// `renclave ceremony update`
struct CeremonyUpdateCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "update",
        abstract: "Prepare a quorum file for a new release of the enclave.",
        discussion: """
            Adds the manifest of the new release to the file. The measurements come with this tool, so install the new \
            release of renclave first. Members then run renclave approve, and renclave unlock loads the key into an \
            enclave of the new release. An enclave of the old release keeps its key until it ends.

            In a trial, the measurements come from the enclave of --url, which must be of the new build.
            """
    )

    @Argument(help: "The quorum file.", completion: .file())
    var file: String

    @OptionGroup var accepted: AttestationOptions

    @Flag(help: ArgumentHelp(Proposal.jsonHelp))
    var json = false

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([file] + accepted.files)
        var quorum = try QuorumFile.read(file, in: session)
        // Not the newest one, which may be a proposal for other members.
        let old = quorum.present.manifest.checked
        let trust = try ReleaseTrust(of: old, accepted, in: session)
        let build = try await build(for: old, trust, in: session)
        let newest = quorum.manifests.last { $0.checked.hasMembers(of: old) }?.checked
        guard !build.isNamed(by: old), newest.map(build.isNamed) != true else {
            throw CommandFailure.failed(
                "The file already has a manifest for this build.",
                hint: "If members have not approved it yet, they run renclave approve \(file.shellWord).")
        }
        let nonce = try quorum.nextNonce()
        let manifest = try CommandFailure.making("manifest") { () throws(QuorumError) in
            try old.successor(for: build, nonce: nonce)
        }
        try quorum.add(ManifestEnvelope(manifest: manifest))
        let path = try quorum.save(to: file, in: session)
        let change = "\(old.manifest.enclave.qosCommit.quoted) to \(manifest.enclave.qosCommit.quoted)"
        let proposal = try Proposal(OfferedManifest(ManifestEnvelope(manifest: manifest)).checked(), in: path)
        let added = "Added: manifest \(manifest.namespace.nonce) in \(path), for the change from \(change)"
        try json ? session.output.json(proposal.json) : session.output.lines([added, proposal.line])
        session.output.remark("Send \(path) to the members. Each of them runs: renclave approve \(path.shellWord)")
        return .done
    }

    /// The build of the tool's release, or in a trial that of a running enclave.
    private func build(
        for old: CheckedManifest, _ trust: ReleaseTrust, in session: CommandSession
    ) async throws -> Build {
        let policy = trust.vouching.policy
        if let release = policy.measurements.first, let application = policy.applicationHash {
            return Build(
                registers: [release.pcr0, release.pcr1, release.pcr2, release.pcr3 ?? old.manifest.enclave.pcr3],
                application: application)
        }
        guard trust.isTrial else {
            throw CommandFailure.failed(
                "The policy has no measurements with an application_hash.",
                hint: "Use the renclave.policy.json that make image writes.")
        }
        let address = try gateway.address(in: session)
        return try await GatewayClient.withClient(of: address, in: session) { client in
            let standing = try await EnclaveStanding.ask(client)
            let nonce = try AttestationNonce.fresh()
            let document = try await trust.vouching.verify(client.attestation(nonce: nonce), nonce: nonce).document
            let registers = (0...3).compactMap { document.registers[$0] }
            guard let application = standing.applicationHash, registers.count == 4 else {
                throw CommandFailure.failed("The enclave does not say what it runs.")
            }
            return Build(registers: registers, application: application)
        }
    }
}

/// What a manifest says about the program that may have the key.
private struct Build: Sendable {
    /// PCR0 to PCR3.
    let registers: [[UInt8]]
    /// SHA-256 of the executable.
    let application: [UInt8]

    func isNamed(by checked: CheckedManifest) -> Bool {
        let enclave = checked.manifest.enclave
        return checked.manifest.pivot.hash == application
            && [enclave.pcr0, enclave.pcr1, enclave.pcr2, enclave.pcr3] == registers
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
            manifestSet: old.manifestSet, shareSet: old.shareSet,
            enclave: NitroConfig(
                pcr0: build.registers[0], pcr1: build.registers[1], pcr2: build.registers[2],
                pcr3: build.registers[3], awsRootCertificate: old.enclave.awsRootCertificate,
                qosCommit: "renclave \(Version.product)"))
    }
}
