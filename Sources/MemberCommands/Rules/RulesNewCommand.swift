// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Intent
import Networks
import Primitives
import Quorum
import TextFormats

/// `renclave rules new`
struct RulesNewCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Write a first document of rules for your quorum.",
        discussion: """
            The document has one caller, and two rules for the derived wallets of the type "hot": small payments are \
            signed at once, and members approve all else. It is valid for 90 days. Edit it, then run renclave rules \
            check.
            """)

    @Argument(help: ArgumentHelp("Where to write the rules.", valueName: "file"), completion: .file())
    var file = "rules.json"

    @Option(
        help: ArgumentHelp("The caller. Its key is NAME.pem, which is created if it is missing.", valueName: "name"))
    var caller = "payouts"

    @Option(help: "The chain. Every EVM chain is ethereum.")
    var chain: Network = FirstRules.usualNetwork

    @Option(
        help: ArgumentHelp(
            "The EVM chain. (default: \(FirstRules.sepolia), the test network Sepolia)", valueName: "number"))
    var chainId: UInt64?

    @OptionGroup var own: QuorumOptions

    func validate() throws {
        guard caller.isPlainName else { throw ValidationError("--caller must have \(String.plainNameRule).") }
        guard chainId == nil || chain.family.hasManyCoins else {
            throw ValidationError("--chain-id is only for ethereum.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let manifest = try own.manifest(in: session) else { throw QuorumOptions.missing }
        guard !MemberFiles.exists(file) else {
            throw CommandFailure.failed(
                "\(file) already exists. Nothing was written.", hint: "Edit it, or name another file.")
        }
        let path = "\(caller).pem"
        let isNew = !MemberFiles.exists(path)
        let key = try CommandFailure.explaining {
            try (isNew ? CallerKey.create(caller, in: session) : CallerKey(file: path, in: session)).entry()
        }
        let text = FirstRules(for: manifest, caller: key, name: caller, on: chain, chainID: chainId, in: session).text
        try FileBatch.write(Array(text.utf8).span, to: file, mode: 0o644, force: false, remarkingOn: session.output)
        try session.output.lines(
            ["Created: \(file)"] + (isNew ? ["Created: \(path), the secret key of the caller"] : []))
        session.output.remark("Edit the limits, and add \"to\". Then run: renclave rules check \(file.shellWord)")
        return .done
    }
}
