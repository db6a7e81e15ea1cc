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
        abstract: "Decrypt a response, and verify that it came from the enclave.",
        discussion: """
            FILE is the response to a POST /generate-seed request with "recipient", and --key is the recipient's \
            secret key. The response's proof is checked against --request and the key in a verified attestation \
            document. The tool reads that document from --document, or fetches a new one from the gateway. It must \
            come from an enclave with exactly the manifest in your own quorum file. Without --root or --policy, the \
            AWS Nitro Enclaves root is trusted.

            renclave seed derive creates the key, sends the request and decrypts the response in one step.
            """
    )

    @Argument(help: ArgumentHelp("The response, or - for standard input.", valueName: "file"), completion: .file())
    package var file: String

    @Option(help: ArgumentHelp("The recipient's secret key.", valueName: "file"), completion: .file())
    package var key: String

    @Option(help: ArgumentHelp("Read the passphrase of the key from a file.", valueName: "file"), completion: .file())
    package var passphraseFile: String?

    @Option(
        help: ArgumentHelp("The request, byte for byte as it was sent.", valueName: "file"), completion: .file())
    package var request: String?

    @Option(
        help: ArgumentHelp("The enclave's attestation document, in any format.", valueName: "file"), completion: .file()
    )
    package var document: String?

    @OptionGroup var proof: EnclaveProofOptions

    @Flag(help: "Show the entropy and, with a passphrase, the seed.")
    var showEntropy = false

    @Flag(help: "Print the decrypted response as one line of JSON, including the entropy.")
    package var json = false

    @OptionGroup package var gateway: GatewayOptions

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    /// Refuses options that are invalid, or that contradict each other.
    package func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Secrets are never accepted as arguments.")
        }
        guard request != nil || proof.insecureDevelopment else {
            throw ValidationError(
                "--request is required: pass the file with the request that you sent, because the proof covers it.")
        }
        guard document == nil || !proof.insecureDevelopment else {
            throw ValidationError(
                "--insecure-development skips all verification, so it can't be combined with --document.")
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
