// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import GatewayAccess
import Members
import Quorum
package import Session

/// `renclave seed open`
package struct SeedOpenCommand: ToolCommand {
    /// The name and the help page.
    package static let configuration = CommandConfiguration(
        commandName: "open",
        abstract: "Decrypt an answer of the enclave, and check that it is from there.",
        discussion: """
            FILE is the answer of POST /generate-seed to a request with "recipient", and --key its secret key. The \
            answer's proof is compared with --request and with the key in an attestation document, which is verified: \
            the tool reads --document, or asks the gateway for a new one. The document must be of an enclave with \
            exactly the manifest in your own quorum file. Without --root and --policy, the trusted root is that of \
            AWS Nitro Enclaves.
            renclave seed derive makes the key and the request, and opens the answer, in one step.
            """
    )

    @Argument(help: ArgumentHelp("The answer, or - for standard input.", valueName: "file"), completion: .file())
    package var file: String

    @Option(help: ArgumentHelp("The secret key of the recipient.", valueName: "file"), completion: .file())
    package var key: String

    @Option(help: ArgumentHelp("Read the passphrase of the key from a file.", valueName: "file"), completion: .file())
    package var passphraseFile: String?

    @Option(
        help: ArgumentHelp("The request, byte for byte as it was sent.", valueName: "file"), completion: .file())
    package var request: String?

    @Option(
        help: ArgumentHelp("The enclave's attestation document, in any form.", valueName: "file"), completion: .file())
    package var document: String?

    @OptionGroup var proof: EnclaveProofOptions

    @Flag(help: "Show the entropy and, with a passphrase, the seed.")
    var showEntropy = false

    @Flag(help: "Print the decrypted answer as one line of JSON, including the entropy.")
    package var json = false

    @OptionGroup package var gateway: GatewayOptions

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    /// Refuses options that are invalid, or that contradict each other.
    package func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("There is an unexpected argument. Secrets are never accepted as arguments.")
        }
        guard request != nil || proof.insecureDevelopment else {
            throw ValidationError("Name the file with the request that you sent with --request: the proof covers it.")
        }
        guard document == nil || !proof.insecureDevelopment else {
            throw ValidationError("--insecure-development verifies nothing. Do not combine it with --document.")
        }
    }

    package func run(in session: CommandSession) async throws -> CommandStatus {
        try proof.demand(in: session)
        try MemberFiles.demandOneStandardInput([file, key, passphraseFile, request, document] + proof.files)
        let answer = try SealedAnswer(MemberFiles.read(file, "answer", in: session))
        if let trust = try proof.read(in: session).trust, let request {
            let sent = try MemberFiles.read(request, "request", in: session)
            let live = try await liveKey(by: trust, in: session)
            try answer.check(request: sent, liveKey: live.key)
            session.output.remark("From an enclave with your manifest, according to \(live.attestation.authority)")
        }
        let pair = try KeyFile.read(key, passphraseFile: passphraseFile, in: session)
        try answer.give(openedWith: pair, json: json, showingEntropy: showEntropy, to: session.output)
        return .done
    }

    private func liveKey(by trust: EnclaveTrust, in session: CommandSession) async throws -> VouchedKey {
        if let document {
            let bytes = try AttestationForm.document(
                in: MemberFiles.read(document, "attestation document", in: session))
            return try await trust.liveKey(in: bytes)
        }
        let address = try gateway.address(in: session)
        return try await GatewayClient.withClient(of: address, in: session) { client in
            try await trust.liveKey(from: client)
        }
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
