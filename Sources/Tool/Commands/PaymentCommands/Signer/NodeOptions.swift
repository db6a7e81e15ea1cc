// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
package import CommandKit
import Intent
import Networks
package import NodeAccess
import QuotedText
package import Session
import Signer
import TextFormats
import Timing

/// The nodes of a signer, and their chains.
package struct NodeOptions: ParsableArguments {
    private static let urlVariable = "RENCLAVE_NODE"
    private static let headerVariable = "RENCLAVE_NODE_HEADER"
    /// At a lower rate, a transaction could expire while the signer builds it.
    private static let lowestRate = 0.1

    @Option(
        help: ArgumentHelp(
            "A node, as CHAIN=URL, such as base=URL, solana=URL or tron=URL. A URL without a chain is an EVM "
                + "node. Repeat it for more chains, or for failover. (default: the URLs in \(urlVariable))",
            valueName: "url"))
    var node: [String] = []

    @Option(
        help: ArgumentHelp(
            "Send a node the headers in this file, each as \"Name: value\". The first file is for the first "
                + "node, and so on. With several chains, pass each as CHAIN=FILE. (default: the value of "
                + "\(headerVariable), for the first node)",
            valueName: "file"),
        completion: .file())
    var nodeHeaderFile: [String] = []

    @Option(
        help: ArgumentHelp(
            "Send each node at most this many calls a second. For one chain's nodes, pass CHAIN=NUMBER. (default: "
                + "learn the limit from the node)",
            valueName: "number"))
    var nodeRate: [String] = []

    @Option(help: ArgumentHelp("How long to wait for each response from the node.", valueName: "seconds"))
    var nodeTimeout: UInt16 = 20

    @Option(help: ArgumentHelp("Sign transactions only for this chain. (default: the node's)", valueName: "number"))
    var chainId: UInt64?

    package init() {}

    /// Whether the command line names a node, whatever the variable has.
    package var namesNode: Bool { !node.isEmpty }

    /// Whether the command line has an option that means nothing without a node.
    package var describesNode: Bool { !nodeHeaderFile.isEmpty || !nodeRate.isEmpty || chainId != nil }

    /// Refuses values that can't work.
    package func validate() throws {
        guard chainId != 0, nodeTimeout != 0 else {
            throw ValidationError("--chain-id and --node-timeout must be at least 1.")
        }
        guard rates.count == nodeRate.count else {
            throw ValidationError(
                "--node-rate must be a number of calls a second, at least \(Self.lowestRate), such as 15 or tron=2.5. "
                    + "Pass it at most once for each chain.")
        }
    }

    /// The valid values of `--node-rate`. The one without a chain is for all other nodes.
    private var rates: [ChainName?: Double] {
        var rates: [ChainName?: Double] = [:]
        for (name, number) in nodeRate.map(Self.parts) {
            let chain = name.flatMap { ChainName(String($0)) }
            guard name == nil || chain != nil, number.allSatisfy({ $0.isNumber || $0 == "." }),
                let rate = Double(number), rate.isFinite, rate >= Self.lowestRate
            else { continue }
            rates[chain] = rate
        }
        return rates
    }

    /// The option with which another command reaches the same nodes. URLs hold secrets, so `URL` stands for them.
    var repeated: String {
        var names: [String] = []
        for name in node.map({ Self.parts(of: $0).name.map { "\(ChainName(String($0))?.word ?? "CHAIN")=" } ?? "" })
        where !names.contains(name) {
            names.append(name)
        }
        return names.map { " --node \($0)URL" }.joined() + nodeRate.map { " --node-rate \($0.shellWord)" }.joined()
    }

    /// Leaves `options.chains` empty if neither the option nor the variable names a node.
    func apply(
        to options: inout SignerOptions, waiting: NodeWaiting = NodeWaiting(), in session: CommandSession
    ) throws(CommandFailure) {
        options.chains = try checkedChains(waiting: waiting, clock: options.clock, in: session)
        options.nodeTimeLimit = .seconds(nodeTimeout)
        options.chainID = chainId.map { Amount($0) }
    }

    /// For commands that only read. Empty if neither the option nor the variable names a node.
    package func readers(in session: CommandSession) throws(CommandFailure) -> [ChainReader] {
        try checkedChains(waiting: session.patience(.standstill).waiting, clock: SystemClock(), in: session).map {
            ChainReader(
                $0, chainID: chainId.map { Amount($0) }, timeLimit: .seconds(nodeTimeout),
                patience: session.patience(.standstill))
        }
    }

    private func checkedChains(
        waiting: NodeWaiting, clock: any SignerClock, in session: CommandSession
    ) throws(CommandFailure) -> [ChainNodes] {
        let chains = try chains(waiting: waiting, clock: clock, in: session)
        let named = chains.compactMap(\.chain)
        guard nodeRate.isEmpty || !chains.isEmpty else { throw .misuse("--node-rate requires --node.") }
        for case let chain? in rates.keys where !named.contains(chain) {
            throw .misuse("--node-rate \(chain.word)=NUMBER requires --node \(chain.word)=URL.")
        }
        let namesEVM = named.contains { $0.network == .ethereum }
        guard !namesEVM || named.count == chains.count, !namesEVM || chainId == nil else {
            throw .misuse(
                "If one EVM node is specified as CHAIN=URL, you can't also use --chain-id or a URL without a chain.",
                hint: "Pass each node as --node CHAIN=URL.")
        }
        // The audit log and the rules can't tell their test networks apart.
        let others = named.map(\.network).filter { $0 != .ethereum }
        guard Set(others).count == others.count else {
            throw .misuse("A signer can serve only one Solana network and one Tron network.")
        }
        return chains
    }

    /// A URL can have `=` only after its scheme.
    private static func parts(of text: String) -> (name: Substring?, url: String) {
        let name = text.prefix { $0 != "=" && $0 != "/" }
        return text[name.endIndex...].hasPrefix("=") ? (name, String(text[name.endIndex...].dropFirst())) : (nil, text)
    }

    /// No message repeats the URL or a header, because both may hold a key.
    private func chains(
        waiting: NodeWaiting, clock: any SignerClock, in session: CommandSession
    ) throws(CommandFailure) -> [ChainNodes] {
        let inVariable = (session.environment(Self.urlVariable) ?? "").split(whereSeparator: \.isWhitespace)
        let given = node.isEmpty ? inVariable.map(String.init) : node
        guard nodeHeaderFile.count <= given.count else { throw .misuse("--node-header-file requires --node.") }
        let headers = try headerTexts(for: given.map { Self.parts(of: $0).name }, in: session)
        var chains: [ChainNodes] = []
        // A node that is given twice has one queue. With other headers it has another key, and so its own limit.
        var links: [[String]: NodeLink] = [:]
        for (text, headerText) in zip(given, headers) {
            let (name, url) = Self.parts(of: text)
            let chain = name.flatMap { ChainName(String($0)) }
            guard name == nil || chain != nil else {
                throw .misuse(
                    "The chain name before a node's URL isn't one that the signer can pay on.",
                    hint: "Use \(ChainName.examples). For Bitcoin and other chains, the signer can sign but not send.")
            }
            guard var address = NodeAddress(url) else { throw .misuse("The node's URL \(NodeAddress.rule).") }
            try address.addHeaders(headerText)
            let link =
                links[[url, headerText]]
                ?? NodeLink(to: address, rate: rates[chain] ?? rates[nil], waiting: waiting, clock: clock)
            links[[url, headerText]] = link
            if let known = chains.firstIndex(where: { $0.chain == chain }) {
                chains[known].nodes.append(link)
            } else {
                chains.append(ChainNodes(chain, nodes: [link]))
            }
        }
        return chains
    }

    /// One provider must not get the key for another, so with several chains, each file must name its chain.
    ///
    /// - Parameter names: the name before each node's URL.
    private func headerTexts(for names: [Substring?], in session: CommandSession) throws(CommandFailure) -> [String] {
        let chains = names.map { $0.flatMap { ChainName(String($0)) } }
        let hasOneChain = chains.allSatisfy { $0 == chains[0] }
        var texts = [String?](repeating: nil, count: names.count)
        if nodeHeaderFile.isEmpty, !names.isEmpty, let text = session.environment(Self.headerVariable), !text.isEmpty {
            guard hasOneChain else { throw Self.unclearHeaders }
            texts[0] = text
        }
        for given in nodeHeaderFile {
            let (name, file) = Self.parts(of: given)
            let chain = name.flatMap { ChainName(String($0)) }
            guard chain != nil || hasOneChain else { throw Self.unclearHeaders }
            guard let place = chains.indices.first(where: { texts[$0] == nil && (chain == nil || chains[$0] == chain) })
            else { throw .misuse("Each --node-header-file CHAIN=FILE needs its own --node CHAIN=URL.") }
            texts[place] = try headerText(in: chain == nil ? given : file, session)
        }
        return texts.map { $0 ?? "" }
    }

    private static var unclearHeaders: CommandFailure {
        .misuse(
            "There are nodes for several chains, so it's unclear which node should get the headers.",
            hint: "Pass them as --node-header-file CHAIN=FILE, not in \(headerVariable).")
    }

    private func headerText(in nodeHeaderFile: String, _ session: CommandSession) throws(CommandFailure) -> String {
        let content = "node header file"
        MemberFiles.warnIfOpenToOthers(nodeHeaderFile, content, in: session)
        return try MemberFiles.readText(nodeHeaderFile, content, isNamed: false, in: session)
    }
}

extension CommandSession {
    /// It tells the user when the command waits for a node.
    func patience(_ limit: NodePatience.Limit) -> NodePatience {
        NodePatience(limit, clock: SystemClock()) { [output] in output.remark($0) }
    }
}
