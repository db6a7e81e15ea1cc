// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Networks
import Session
import Signer
import TextFormats
import Wallets

/// `renclave bitcoin-signer`
struct BitcoinSignerCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "bitcoin-signer", abstract: "Act as Bitcoin Core's external signer (-signer).",
        discussion: """
            Start the node with -signer="renclave bitcoin-signer WALLET --caller FILE --quorum FILE". The node adds \
            enumerate, getdescriptors, displayaddress or signtx, and their options.
            """)

    @Argument(
        help: ArgumentHelp(
            "The wallet's file or name (omit it if you use --type), followed by the node's arguments.",
            valueName: "wallet"),
        completion: .file())
    var words: [String] = []

    @OptionGroup var derived: DerivedWalletsOptions
    @OptionGroup var access: WalletClientOptions

    @Option(help: ArgumentHelp("Set by the node: the fingerprint of the wallet that it expects.", valueName: "hex"))
    var fingerprint: String?

    @Option(help: ArgumentHelp("Set by the node: main, test, testnet4, signet or regtest.", valueName: "name"))
    var chain = "main"

    @Option(help: ArgumentHelp("Set by the node: the account for getdescriptors.", valueName: "number"))
    var account: UInt32 = 0

    @Option(help: ArgumentHelp("Set by the node: the key for displayaddress.", valueName: "descriptor"))
    var desc: String?

    @Flag(help: "Set by the node: read its arguments from standard input.")
    var stdin = false

    private var fileCount: Int { derived.seedData.isEmpty ? 1 : 0 }

    func validate() throws {
        guard derived.seedData.count <= 1, words.count >= fileCount else {
            throw ValidationError("Specify one wallet: a file, a name, or a derived wallet with --type and --data.")
        }
        guard account < DerivationPath.hardened else { throw ValidationError("--account must be below 2^31.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let network = ExternalSigner.network(named: chain) else {
            throw CommandFailure.misuse("--chain must be main, test, testnet4, signet or regtest.")
        }
        let request = try request(in: session)
        do {
            let wallet = try await derived.read(after: Array(words.prefix(fileCount)), through: access, in: session)[0]
            let answer = try await access.withClient(in: session) { client in
                let signer = try await ExternalSigner(client: client, wallet: wallet, expected: fingerprint?.unquoted)
                return switch request {
                case .enumerate: signer.devices
                case .descriptors: try await signer.descriptors(account: account, on: network)
                case .address(let descriptor): try await signer.address(of: descriptor, on: network)
                case .sign(let psbt): try await signer.sign(psbt: psbt, on: network)
                }
            }
            try session.output.json(answer.line)
        } catch let failure as CommandFailure {
            // The node reads the cause of a failed signature from the answer, and only if the program succeeds.
            guard case .sign = request else { throw failure }
            try session.output.json(JSONValue.fields(["error": .string(failure.sentence)]).line)
        }
        return .done
    }

    private enum Request {
        case enumerate, descriptors
        case address(descriptor: String)
        case sign(psbt: String)
    }

    private func request(in session: CommandSession) throws(CommandFailure) -> Request {
        var given = Array(words.dropFirst(fileCount))
        if stdin {
            let text = try MemberFiles.readText("-", "request", in: session)
            given += text.split(whereSeparator: \.isWhitespace).map(String.init)
        }
        if given == ["enumerate"] { return .enumerate }
        if given == ["getdescriptors"] { return .descriptors }
        if given == ["displayaddress"], let desc { return .address(descriptor: desc) }
        if given.count == 2, given[0] == "signtx" { return .sign(psbt: given[1].unquoted) }
        throw .misuse(
            "Specify a wallet, then enumerate, getdescriptors, displayaddress with --desc, or signtx and a PSBT.",
            hint: "Set this command as Bitcoin Core's -signer. The node adds everything except the wallet.")
    }
}

extension String {
    /// Some versions of the node put values in quotation marks.
    fileprivate var unquoted: String { filter { $0 != "\"" } }
}
