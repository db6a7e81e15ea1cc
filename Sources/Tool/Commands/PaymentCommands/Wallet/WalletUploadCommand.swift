// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAPI
import GatewayAccess
import Members
import QuotedText
import Session
import TextFormats

/// `renclave wallet upload`
struct WalletUploadCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "upload", abstract: "Upload a sealed wallet to the gateway, for a member to add to the rules.",
        discussion:
            """
            If you have an invitation, wallet new and wallet import do this automatically. Only the enclave can \
            decrypt the wallet.
            """,
        examples: ["renclave wallet upload hot.wallet"])

    @Argument(help: ArgumentHelp("The sealed wallet.", valueName: "file"), completion: .file())
    var file: String

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        try await Self.upload(file, to: gateway.address(in: session), in: session)
        return .done
    }

    /// The wallet gets the name of its file, without the ending.
    static func upload(_ file: String, to address: GatewayAddress, in session: CommandSession) async throws {
        let name = String((file.split(separator: "/").last ?? "").prefix { $0 != "." })
        let bytes = try MemberFiles.read(file, "wallet", isNamed: false, in: session)
        guard let wallet = try? UploadedWallet(name: name, JSONValue(parsing: bytes)) else {
            throw CommandFailure.failed(
                "This file isn't a sealed wallet, or its name isn't a valid wallet name.",
                hint: "Use the file that renclave wallet new or import wrote, with a name such as hot.wallet.")
        }
        try await GatewayClient.withClient(of: address, in: session) {
            try await $0.upload(.wallet, named: name, wallet.content)
        }
        let compared = wallet.address == nil ? "these words: \(wallet.words.text)" : "its address."
        session.output.remark(
            """
            Uploaded the wallet \(name.quoted) to the gateway. So that the members can verify it, read them \
            \(compared)
            """)
    }
}
