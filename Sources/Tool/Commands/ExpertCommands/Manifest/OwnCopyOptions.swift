// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import MemberFormats
import Members
import Primitives
import Protocol
import Quorum
import Session
import TextFormats

/// What a member knows independently of the server, to compare a manifest with.
struct OwnCopyOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Compare the manifest with your own copy of the genesis request.", valueName: "file"),
        completion: .file()
    )
    var request: String?

    @Option(help: ArgumentHelp("Compare the manifest's hash with the one you were given.", valueName: "hex"))
    var manifestHash: String?

    @Option(
        help: ArgumentHelp(
            """
            Compare PCR0, PCR1 and PCR2 with those of a release: three lines such as "VALUE PCR0", or the output of \
            nitro-cli build-enclave.
            """,
            valueName: "file"
        ),
        completion: .file()
    )
    var pcrs: String?

    @Option(help: ArgumentHelp("Compare the application's SHA-256 with this value.", valueName: "hex"))
    var pivotHash: String?

    /// All files that are read.
    var files: [String?] { [request, pcrs] }

    /// Whether the options identify the manifest as a whole.
    var identifiesManifest: Bool { request != nil || manifestHash != nil }

    func validate() throws {
        for (name, value) in [("--manifest-hash", manifestHash), ("--pivot-hash", pivotHash)] {
            guard value.map({ Hex.decode($0)?.count == SHA256.byteCount }) ?? true else {
                throw ValidationError("\(name) must be 64 hexadecimal characters.")
            }
        }
    }

    /// The member's own copy of the request; nil without --request.
    func readRequest(in session: CommandSession) throws(CommandFailure) -> GenesisBootRequest? {
        guard let request else { return nil }
        return try GenesisBootRequest(reading: MemberFiles.read(request, "request", in: session))
    }

    /// Refuses a manifest that differs from the options, and says what was compared and what was not.
    ///
    /// - Parameters:
    ///   - asked: the result of ``readRequest(in:)``.
    ///   - evidence: the evidence for the genesis that the manifest came with.
    func check(
        _ offered: OfferedManifest,
        asked: GenesisBootRequest?,
        _ evidence: GenesisEvidence = .nothing,
        in session: CommandSession
    ) throws(CommandFailure) {
        if offered.genesis != nil { session.output.remark(evidence, comparingPCRs: pcrs != nil) }
        if let asked { try Self.check(offered, asked, in: session) }
        try checkHash(of: offered, in: session)
        try checkBuild(offered.manifest, in: session)
        guard identifiesManifest || pcrs != nil || pivotHash != nil else { return }
        remarkGaps(asked, evidence, in: session)
    }

    private static func check(
        _ offered: OfferedManifest,
        _ asked: GenesisBootRequest,
        in session: CommandSession
    ) throws(CommandFailure) {
        let manifest = try offered.checked()
        let bare = GenesisRecord(
            manifest: manifest,
            quorumKey: manifest.quorumKey,
            shareSet: manifest.shareSet,
            shares: [],
            recoveryKey: asked.recoveryKey.map { .key($0) } ?? .none,
            wrappedQuorumKey: nil,
            outputHash: [],
            attestationDocument: nil
        )
        let found = (offered.genesis ?? bare).differences(from: asked)
        guard found.isEmpty else { throw .differing("The manifest does not match the request.", found) }
        let exception = ", except for the recovery key, which manifests don't include"
        session.output.remark(
            "The manifest matches the request\(offered.genesis == nil ? exception : "").")
    }

    private func checkHash(of offered: OfferedManifest, in session: CommandSession) throws(CommandFailure) {
        guard let manifestHash, let expected = Hex.decode(manifestHash) else { return }
        guard offered.hash == expected else {
            throw .failed(
                "The manifest's hash differs from --manifest-hash: \(Hex.encode(offered.hash)).",
                hint: "You specified \(Hex.encode(expected)).")
        }
        session.output.remark("The manifest's hash matches --manifest-hash.")
    }

    private func checkBuild(_ manifest: Manifest, in session: CommandSession) throws(CommandFailure) {
        if let expected = pivotHash.flatMap({ Hex.decode($0) }) {
            guard manifest.pivot.hash == expected else {
                throw .failed(
                    """
                    The pivot's hash differs from --pivot-hash: \(Hex.encode(manifest.pivot.hash)). Do not approve \
                    this manifest.
                    """)
            }
            session.output.remark("The pivot's hash matches --pivot-hash.")
        }
        guard let pcrs else { return }
        let known: PCRFile
        do {
            known = try PCRFile(parsing: MemberFiles.read(pcrs, "measurements", in: session))
        } catch let error as CommandFailure {
            throw error
        } catch {
            throw .failed(
                #"The --pcrs file must have one line each for PCR0, PCR1 and PCR2, in the form "VALUE PCR0"."#)
        }
        let enclave = manifest.enclave
        let pairs = [("PCR0", enclave.pcr0, known.pcr0), ("PCR1", enclave.pcr1, known.pcr1)]
        for (name, value, expected) in pairs + [("PCR2", enclave.pcr2, known.pcr2)] where value != expected {
            throw .failed(
                "The manifest's \(name) differs from --pcrs: \(Hex.encode(value)). Do not approve this manifest.")
        }
        session.output.remark("PCR0, PCR1 and PCR2 match --pcrs.")
    }

    /// Says what was not compared. A compared hash covers everything.
    private func remarkGaps(_ asked: GenesisBootRequest?, _ evidence: GenesisEvidence, in session: CommandSession) {
        guard manifestHash == nil else { return }
        if let asked {
            session.output.remarkGaps(
                after: asked, evidence, comparingPivot: pivotHash != nil, comparingPCRs: pcrs != nil)
        } else {
            let measured = CommandOutput.measuredGaps(evidence, comparingPCRs: pcrs != nil)
            let gaps = ["the namespace", "the quorum key", "both sets"] + measured
            session.output.remark(
                "Not compared: \(gaps.joined(separator: ", "))"
                    + (pivotHash == nil ? " and the pivot." : " and the pivot's arguments and settings."))
        }
    }

    /// Warns if nothing was compared.
    func warnIfNothing(in session: CommandSession) {
        guard !identifiesManifest, pcrs == nil, pivotHash == nil else { return }
        session.output.remark(
            "Warning: Nothing was compared, so this shows only what the file claims. Add --request with your "
                + "own copy of the request, or --manifest-hash with the hash you were given.")
    }
}
