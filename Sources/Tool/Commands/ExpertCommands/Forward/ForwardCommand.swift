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

/// `renclave forward`
struct ForwardCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "forward",
        abstract: "Forward the quorum key from one enclave to others.",
        discussion: """
            For each target in turn, the command sends the manifest and requests an attestation document for the \
            target's own key, using a nonce from the source. The source verifies the document and seals the quorum key \
            to that key. The command then passes the result to the target and compares the fingerprint and the key \
            check. It prints a line for each check. The quorum key never leaves the enclaves unencrypted. With --root \
            or --policy, the command also verifies the documents itself. For servers, passing the quorum file as \
            --manifest is enough.

            You can interrupt the command and run it again at any time: it skips targets that already have the key. If \
            one target fails, the others still get the key.

            The exit status is 0 if all targets have the key, and 1 otherwise.
            """
    )

    @Option(help: ArgumentHelp("The gateway of the enclave that has the key.", valueName: "url"))
    var from: String

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("The gateways of the enclaves that need the key.", valueName: "url"))
    var to: [String]

    @Option(
        help: ArgumentHelp(
            """
            Send the targets this approved manifest for a newer build, instead of the source's manifest. It must have \
            a higher nonce, and the same quorum key, namespace name and member sets.
            """,
            valueName: "file"
        ),
        completion: .file()
    )
    var manifest: String?

    @OptionGroup var expected: ExpectedKeyOptions

    @OptionGroup var accepted: AttestationOptions

    @Flag(help: "Print one JSON object: from, quorum_key_fingerprint, key_check, manifest_hash, targets.")
    var json = false

    func validate() throws {
        let addresses = ([from] + to).map(GatewayAddress.init)
        // The error does not repeat an address, because it may contain a password.
        guard addresses.allSatisfy({ $0 != nil }) else {
            throw ValidationError("Each address in --from and --to \(GatewayAddress.rule).")
        }
        guard Set(addresses.compactMap { $0?.text }).count == addresses.count else {
            throw ValidationError(
                "The same address is listed twice. The source and its targets must be different enclaves.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([manifest] + accepted.files)
        let fingerprint = try expected.fingerprint(in: session)
        let later = try manifest.map { (name) throws(CommandFailure) in try OfferedManifest.read(name, in: session) }
        let vouching = try vouching(under: later, in: session)
        let addresses = ([from] + to).compactMap(GatewayAddress.init)
        let areDone = try await GatewayClient.withClients(of: addresses, in: session) { clients in
            try await forward(clients, later: later, expecting: fingerprint, vouching, in: session)
        }
        return areDone ? .done : .failed
    }

    /// A manifest for servers names its own roots.
    private func vouching(
        under later: OfferedManifest?, in session: CommandSession
    ) throws(CommandFailure) -> EnclaveVouching? {
        guard let machines = later?.manifest.enclave.machines, !machines.isEmpty else {
            return try accepted.vouching(in: session)
        }
        return try ReleaseTrust(of: machines, accepted, in: session).vouchingForCallers(accepted)
    }

    /// - Parameter clients: the source's first.
    private func forward(
        _ clients: [GatewayClient],
        later: OfferedManifest?,
        expecting fingerprint: String?,
        _ vouching: EnclaveVouching?,
        in session: CommandSession
    ) async throws -> Bool {
        guard let giver = clients.first else { return false }
        let source = try await ForwardingSource.ask(giver, later: later, expecting: fingerprint)
        try tell(source, of: giver, isExpected: fingerprint != nil, to: session.output)
        let forwarding = KeyForwarding(source: source, vouching: vouching, confirmed: later?.confirmed ?? [])
        var reports: [ForwardingReport] = []
        for taker in clients.dropFirst() {
            var report = ForwardingReport(of: taker.address, output: session.output, json: json)
            try report.begin()
            do {
                try report.end(.success(await forwarding.forward(from: giver, to: taker, telling: &report)))
            } catch let failure as CommandFailure {
                try report.end(.failure(failure))
            }
            reports.append(report)
        }
        if json { try session.output.json(Self.json(source, of: giver, reports).line) }
        return reports.allSatisfy(\.isDone)
    }

    private func tell(
        _ source: ForwardingSource,
        of giver: GatewayClient,
        isExpected: Bool,
        to output: CommandOutput
    ) throws {
        let namespace = source.manifest.manifest.namespace
        if !json {
            try output.lines([
                "Source \(giver.address.text)",
                "  \(source.key.state): quorum key \(source.key.fingerprint), key check \(source.key.keyCheck)",
                "  Manifest: \(Hex.encode(source.manifest.hash)), namespace \(namespace.name.quoted), nonce "
                    + "\(namespace.nonce), with the same quorum key",
            ])
            if isExpected { try output.lines(["  Compared: the quorum key is the expected one"]) }
        }
        if !isExpected {
            output.remark(
                "Not compared: the quorum key. Specify the expected key with --expect-key or "
                    + "\(ExpectedKeyOptions.variable).")
        }
    }

    private static func json(
        _ source: ForwardingSource,
        of giver: GatewayClient,
        _ reports: [ForwardingReport]
    ) -> JSONValue {
        .fields([
            "from": .string(giver.address.text),
            "quorum_key_fingerprint": .string(source.key.fingerprint),
            "key_check": .string(source.key.keyCheck),
            "manifest_hash": JSONValue.hex(source.manifest.hash),
            "targets": .array(reports.map(\.json)),
        ])
    }
}
