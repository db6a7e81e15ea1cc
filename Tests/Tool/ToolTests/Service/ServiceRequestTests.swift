// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Operations
import Session
import Testing

@Suite("the settings that renclave service writes")
struct ServiceRequestTests {
    private static let handMade = """
        # Ask Dora before you change this.
        ARGUMENTS=hot.wallet --quorum treasury.quorum --deposits-since 2027-02-01 --sweep-at "500 USDC" --require-id
        RENCLAVE_NODE="base=https://one.example/key tron=https://tron.example"
        RENCLAVE_SIGNER_STATE=postgresql://signer@db.internal/payments
        PGPASSWORD=a b\\c
        """

    /// The settings as the next run reads them.
    private func run(
        on earlier: SignerSettings?, permitted: [String] = ["hot"], _ edit: (inout ServiceRequest) throws -> Void
    ) throws -> SignerSettings {
        var request = ServiceRequest()
        try edit(&request)
        let settings = try request.applied(to: earlier, of: SignerFiles(caller: "payouts"), permitted: permitted)
        return try SignerSettings(text: settings.text())
    }

    private func chain(_ name: String) throws -> ChainName { try #require(ChainName(name)) }

    private func removals(_ words: String...) -> [ServiceRequest.Removal] {
        words.compactMap { ServiceRequest.Removal($0) }
    }

    private func first() throws -> SignerSettings {
        try run(on: nil) { $0.nodes = [(try chain("base"), "https://one.example/key")] }
    }

    private func expectRefusal(_ words: String, _ body: () throws -> SignerSettings) {
        let failure = #expect(throws: CommandFailure.self) { try body() }
        #expect(failure?.sentence.contains(words) == true)
    }

    @Test("no URL becomes an argument, also one that a person had put there")
    func noURLInArguments() throws {
        let earlier = try SignerSettings(text: "ARGUMENTS=hot --node tron=https://t.example/key --webhook=https://old")
        let settings = try run(on: earlier) {
            $0.nodes = [(try chain("base"), "https://one.example/key")]
            $0.webhook = "https://backend.example/secret"
        }
        #expect(settings.arguments == ["hot", "--webhook-secret-file", "/run/renclave-secrets/webhook.secret"])
        #expect(settings["RENCLAVE_NODE"] == "tron=https://t.example/key base=https://one.example/key")
        #expect(settings["RENCLAVE_SIGNER_WEBHOOK"] == "https://backend.example/secret")
    }

    @Test("a change keeps every line and option that it does not name")
    func keepsTheRest() throws {
        let earlier = try SignerSettings(text: Self.handMade)
        let settings = try run(on: earlier, permitted: ["hot", "fees"]) {
            $0.options = [("--max-fee", ["0.02 ETH"]), ("--sweep-at", [])]
        }
        #expect(earlier.isHandMade && !settings.isHandMade)
        #expect(settings.arguments == earlier.arguments + ["--max-fee", "0.02 ETH"])
        let lines = try settings.text().split(separator: "\n")
        for line in Self.handMade.split(separator: "\n") where !line.hasPrefix("ARGUMENTS") {
            #expect(lines.contains(line))
        }
    }

    @Test("new nodes keep their chain's place, and never get the old provider's headers")
    func replacesNodes() throws {
        let (base, tron) = (try chain("base"), try chain("tron"))
        let earlier = try run(on: nil) {
            $0.nodes = [(base, "https://a"), (tron, "https://t")]
            $0.headers = [(base, "base.headers"), (tron, "tron.headers")]
        }
        let settings = try run(on: earlier) { $0.nodes = [(base, "https://b"), (base, "https://c")] }
        #expect(settings["RENCLAVE_NODE"] == "base=https://b base=https://c tron=https://t")
        #expect(settings.values(of: "--node-header-file") == ["tron=/run/renclave-signer/payouts/tron.headers"])
    }

    @Test("a node without a chain is replaced only on request")
    func unnamedNode() throws {
        let earlier = try SignerSettings(text: "ARGUMENTS=hot\nRENCLAVE_NODE=https://a/?k=1\nRENCLAVE_NODE_HEADER=K: 1")
        let base = try chain("base")
        expectRefusal("name its chain") { try run(on: earlier) { $0.nodes = [(base, "https://b")] } }
        let settings = try run(on: earlier) {
            $0.nodes = [(base, "https://b")]
            $0.removals = removals("nodes")
        }
        #expect(settings["RENCLAVE_NODE"] == "base=https://b" && settings["RENCLAVE_NODE_HEADER"] == nil)
    }

    @Test("a removal takes the options that depend on it, but never the last node")
    func removing() throws {
        let earlier = try run(on: SignerSettings(text: Self.handMade)) {
            $0.webhook = "https://backend.example"
            $0.options = [("--node-rate", ["tron=2", "15"])]
        }
        let settings = try run(on: earlier) { $0.removals = removals("webhook", "deposits", "tron") }
        #expect(
            settings.arguments == ["hot.wallet", "--quorum", "treasury.quorum", "--require-id", "--node-rate", "15"])
        #expect(settings["RENCLAVE_SIGNER_WEBHOOK"] == nil)
        #expect(settings["RENCLAVE_NODE"] == "base=https://one.example/key")
        expectRefusal("needs a node") { try run(on: settings) { $0.removals = removals("base") } }
    }

    @Test("the start of deposits changes only after an explicit removal")
    func startOfDeposits() throws {
        let earlier = try SignerSettings(text: Self.handMade)
        func since(_ day: String, without words: [ServiceRequest.Removal] = []) throws -> SignerSettings {
            try run(on: earlier) {
                $0.options = [("--deposits-since", [day])]
                $0.removals = words
            }
        }
        expectRefusal("watches deposits since 2027-02-01") { try since("2027-01-01") }
        #expect(try since("2027-02-01").values(of: "--sweep-at") == ["500 USDC"])
        #expect(try since("2027-01-01", without: [.deposits]).values(of: "--deposits-since") == ["2027-01-01"])
    }

    @Test("a new wallet in the rules is added, but only a person changes which one pays by default")
    func wallets() throws {
        let grown = try run(on: first(), permitted: ["fees", "hot"]) { _ in }
        #expect(grown.wallets == ["hot", "fees"])
        let chosen = try run(on: grown) { $0.wallets = ["fees"] }
        let later = try run(on: chosen, permitted: ["fees", "hot"]) { _ in }
        #expect(later.wallets == ["fees"])
        let base = try chain("base")
        expectRefusal("several wallets") {
            try run(on: nil, permitted: ["fees", "hot"]) { $0.nodes = [(base, "https://a")] }
        }
    }

    @Test("a rehearsal on another chain or with another wallet is no part of a service's earlier payments")
    func rehearsal() throws {
        let (base, sepolia) = (try chain("base"), try chain("11155111"))
        let named = ServedPayments(under: try first(), addresses: ["hot": ["0xHot"]])
        #expect(named.include(on: base, from: "0xHot"))
        #expect(!named.include(on: sepolia, from: "0xHot") && !named.include(on: base, from: "0xTrial"))
        let ofFile = ServedPayments(under: try SignerSettings(text: Self.handMade), addresses: [:])
        #expect(ofFile.include(on: base, from: "0xAny") && !ofFile.include(on: sepolia, from: "0xAny"))
    }

    @Test(
        "settings that systemd might read differently are refused",
        arguments: [
            "ARGUMENTS=hot \\\n  --bump", "ARGUMENTS=\"hot\n --bump\"", "ARGUMENTS=hot --sweep-at 500\\ USDC",
            "ARGUMENTS=hot --sweep-at \"500 USDC", "ARGUMENTS=\"my wallet\" --bump", "OTHER='a\nARGUMENTS=b'",
        ])
    func unreadable(text: String) {
        expectRefusal("can't keep") { try SignerSettings(text: text) }
    }
}
