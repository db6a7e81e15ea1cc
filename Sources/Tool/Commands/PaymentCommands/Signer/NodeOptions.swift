// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Intent
import Session
import Signer
import TextFormats

/// The Ethereum nodes of a signer, and their chain.
struct NodeOptions: ParsableArguments {
    private static let urlVariable = "RENCLAVE_NODE"
    private static let headerVariable = "RENCLAVE_NODE_HEADER"

    @Option(
        help: ArgumentHelp(
            "An Ethereum node, which gets transactions and all calls that need no key. Repeat it for failover. "
                + "(default: the URLs in \(urlVariable))",
            valueName: "url"))
    var node: [String] = []

    @Option(
        help: ArgumentHelp(
            "Send a node the headers in this file, each as \"Name: value\". The first file is for the first node, "
                + "and so on. (default: the text of \(headerVariable), for the first node)",
            valueName: "file"),
        completion: .file())
    var nodeHeaderFile: [String] = []

    @Option(help: ArgumentHelp("How long to wait for each answer of the node.", valueName: "seconds"))
    var nodeTimeout: UInt16 = 20

    @Option(help: ArgumentHelp("Sign transactions only for this chain. (default: the node's)", valueName: "number"))
    var chainId: UInt64?

    func validate() throws {
        guard chainId != 0, nodeTimeout != 0 else {
            throw ValidationError("--chain-id and --node-timeout must be at least 1.")
        }
    }

    /// Leaves `options.nodes` empty if neither the option nor the variable names a node.
    func apply(to options: inout SignerOptions, in session: CommandSession) throws(CommandFailure) {
        options.nodes = try addresses(in: session)
        options.nodeTimeLimit = .seconds(nodeTimeout)
        options.chainID = chainId.map { Amount($0) }
    }

    /// No message repeats the URL or a header, because both may hold a key.
    private func addresses(in session: CommandSession) throws(CommandFailure) -> [NodeAddress] {
        let inVariable = (session.environment(Self.urlVariable) ?? "").split(whereSeparator: \.isWhitespace).map(
            String.init)
        let urls = node.isEmpty ? inVariable : node
        guard nodeHeaderFile.count <= urls.count else { throw .misuse("--node-header-file needs --node.") }
        var addresses: [NodeAddress] = []
        for (place, url) in urls.enumerated() {
            guard var address = NodeAddress(url) else { throw .misuse("The node's URL \(NodeAddress.rule).") }
            if !node.isEmpty, address.hasPassword {
                session.output.remark("Warning: Other users can see the password in --node. Use \(Self.urlVariable).")
            }
            try address.addHeaders(try headerText(forNode: place, in: session))
            addresses.append(address)
        }
        return addresses
    }

    /// One provider must not get the key for another.
    private func headerText(forNode place: Int, in session: CommandSession) throws(CommandFailure) -> String {
        guard let nodeHeaderFile = nodeHeaderFile.dropFirst(place).first else {
            return place == 0 ? session.environment(Self.headerVariable) ?? "" : ""
        }
        let content = "list of the node's headers"
        MemberFiles.warnIfOpenToOthers(nodeHeaderFile, content, in: session)
        let bytes = try MemberFiles.read(nodeHeaderFile, content, isNamed: false, in: session)
        return String(decoding: bytes.dropFirst(SavedText.markLength(bytes.span)), as: UTF8.self)
    }
}
