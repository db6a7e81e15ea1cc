// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Intent
import Session
import Signer
import TextFormats

/// The Ethereum node of a signer, and its chain.
struct NodeOptions: ParsableArguments {
    private static let urlVariable = "RENCLAVE_NODE"
    private static let headerVariable = "RENCLAVE_NODE_HEADER"

    @Option(
        help: ArgumentHelp(
            "An Ethereum node, which gets transactions and all calls that need no key. (default: \(urlVariable))",
            valueName: "url"))
    var node: String?

    @Option(
        help: ArgumentHelp(
            "Send the node the headers in this file, each as \"Name: value\". (default: the text of \(headerVariable))",
            valueName: "file"),
        completion: .file())
    var nodeHeaderFile: String?

    @Option(help: ArgumentHelp("How long to wait for each answer of the node.", valueName: "seconds"))
    var nodeTimeout: UInt16 = 20

    @Option(help: ArgumentHelp("Sign transactions only for this chain. (default: the node's)", valueName: "number"))
    var chainId: UInt64?

    func validate() throws {
        guard chainId != 0, nodeTimeout != 0 else {
            throw ValidationError("--chain-id and --node-timeout must be at least 1.")
        }
    }

    /// Leaves `options.node` nil if neither the option nor the variable names a node.
    func apply(to options: inout SignerOptions, in session: CommandSession) throws(CommandFailure) {
        options.node = try address(in: session)
        options.nodeTimeLimit = .seconds(nodeTimeout)
        options.chainID = chainId.map { Amount($0) }
    }

    /// No message repeats the URL or a header, because both may hold a key.
    private func address(in session: CommandSession) throws(CommandFailure) -> NodeAddress? {
        guard let url = node ?? session.environment(Self.urlVariable).flatMap({ $0.isEmpty ? nil : $0 }) else {
            guard nodeHeaderFile == nil else { throw .misuse("--node-header-file needs --node.") }
            return nil
        }
        guard var address = NodeAddress(url) else { throw .misuse("The node's URL \(NodeAddress.rule).") }
        if node != nil, address.hasPassword {
            session.output.remark("Warning: Other users can see the password in --node. Use \(Self.urlVariable).")
        }
        try address.addHeaders(try headerText(in: session))
        return address
    }

    private func headerText(in session: CommandSession) throws(CommandFailure) -> String {
        guard let nodeHeaderFile else { return session.environment(Self.headerVariable) ?? "" }
        let content = "list of the node's headers"
        MemberFiles.warnIfOpenToOthers(nodeHeaderFile, content, in: session)
        let bytes = try MemberFiles.read(nodeHeaderFile, content, isNamed: false, in: session)
        return String(decoding: bytes.dropFirst(SavedText.markLength(bytes.span)), as: UTF8.self)
    }
}
