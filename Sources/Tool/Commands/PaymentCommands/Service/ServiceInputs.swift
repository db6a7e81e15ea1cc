// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
import CommandKit
import GatewayAccess
import Intent
import NodeAccess
import Operations
import Rules
import SecretMemory
import Session
import Signer

/// The URLs and files that one run of `renclave service` has read. No message repeats a URL.
struct ServiceInputs {
    private(set) var request = ServiceRequest()
    /// The contents of sealed wallet files.
    private(set) var wallets: [[UInt8]] = []
    private(set) var headers: [(name: String, bytes: [UInt8])] = []
    private let options: ServiceOptions

    init(_ options: ServiceOptions, in session: CommandSession) throws {
        self.options = options
        request.options = options.passedOn
        request.bumps = options.bump
        request.removals = options.without.compactMap { ServiceRequest.Removal($0) }
        for word in options.wallet { try add(wallet: word, in: session) }
        for given in options.nodeHeaderFile {
            guard let chain = ServiceRequest.chain(of: given) else { continue }
            let name = "\(chain.id)-\(request.headers.count(where: { $0.chain == chain }) + 1).headers"
            let path = String(given.drop { $0 != "=" }.dropFirst())
            headers.append((name, try MemberFiles.read(path, "node header file", isNamed: false, in: session)))
            request.headers.append((chain, name))
        }
        let chains = options.node.compactMap { ChainName($0) }
        let subjects = chains.map { "URL of the node for \($0)" } + (options.webhook ? ["webhook URL"] : [])
        let urls = try Self.urls(subjects, in: session)
        request.nodes = zip(chains, urls).map { (chain: $0, url: $1) }
        if options.webhook { request.webhook = urls.last }
    }

    private mutating func add(wallet word: String, in session: CommandSession) throws {
        guard MemberFiles.isRegular(word) || !Names.KnownWallet.isName(word) else {
            return request.wallets.append(word)
        }
        _ = try WalletFile(word, in: session)
        let bytes = try MemberFiles.read(word, "wallet", isNamed: false, in: session)
        wallets.append(bytes)
        request.wallets.append(ServiceChange.path(ofWallet: bytes))
    }

    private static func urls(_ subjects: [String], in session: CommandSession) throws -> [String] {
        func lines(of subject: String) throws -> [String] {
            let secret = try MemberFiles.readSecret("-", subject, in: session)
            let bytes = secret.withBytes { text in text.indices.map { text[$0] } }
            return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).map(String.init)
        }
        guard !subjects.isEmpty else { return [] }
        let questions = session.input.isTerminal ? subjects : ["list of URLs on standard input"]
        var urls: [String] = []
        for question in questions { urls += try lines(of: question) }
        guard urls.count == subjects.count else {
            throw CommandFailure.misuse(
                "The options ask for \(subjects.count) \(subjects.count == 1 ? "URL" : "URLs"), but the input has "
                    + "\(urls.count). Nothing was changed.",
                hint: "Give one for each --node in their order, and then one for --webhook.")
        }
        for (subject, url) in zip(subjects, urls) where NodeAddress(url) == nil || !ServiceRequest.isPassedOn(url) {
            throw CommandFailure.misuse(
                "The \(subject) \(NodeAddress.rule). Nothing was changed.",
                hint: "Also percent-encode quotation marks and backslashes.")
        }
        return urls
    }

    /// Runs the checks of `doctor --nodes` on the new nodes. An earlier one may be down, which must not hold up a
    /// change.
    func checkNodes(in session: CommandSession) async throws {
        let chains = request.nodes.map(\.chain)
        let rates = options.nodeRate.filter { ServiceRequest.chain(of: $0).map(chains.contains) ?? true }
        guard !chains.isEmpty else { return }
        let words =
            request.nodes.flatMap { ["--node", "\($0.chain.word)=\($0.url)"] }
            + options.nodeHeaderFile.flatMap { ["--node-header-file", $0] }
        let nodes = try NodeOptions.parse(words + rates.flatMap { ["--node-rate", $0] })
        for reader in try nodes.readers(in: session) {
            for report in await reader.reports() {
                guard let flaw = report.findings.first(where: { $0.finding.verdict == .failure })?.finding else {
                    continue
                }
                throw CommandFailure.failed(
                    "The node at \(report.origin) failed a check. Nothing was changed. \(flaw.text)", hint: flaw.cure)
            }
        }
    }

    /// A URL or `CHAIN=URL` without the parts that may hold a key.
    static func shown(_ word: String) -> String {
        let chain = ServiceRequest.chain(of: word)
        let url = chain == nil ? word : String(word.drop { $0 != "=" }.dropFirst())
        let origin = NodeAddress(url)?.server.text ?? "an invalid URL"
        return chain.map { "\($0) at \(origin)" } ?? origin
    }
}
