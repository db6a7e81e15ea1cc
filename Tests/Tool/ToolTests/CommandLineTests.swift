// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Synchronization
import Testing

@testable import CommandKit
@testable import GatewayAccess
@testable import Session

private let phrase = "legal winner thank year wave sausage worth useful legal winner thank yellow"

@Suite("The command line")
struct CommandLineTests {
    @Test(
        "misuse ends with exit status 2 before anything is sent",
        arguments: [
            ["frobnicate"], ["seed", "frobnicate"], ["status", "--frobnicate"], ["status", "extra"],
            ["seed", "generate", "--strength", "100"], ["seed", "generate", "--strength"],
            ["seed", "generate", "--language", "klingon"], ["seed", "generate", "extra"],
            ["seed", "generate", "--passphrase-file", "x", "--passphrase-prompt"],
            ["seed", "generate", "--passphrase-prompt"], ["seed", "validate", "one", "two"],
            ["status", "--url", "ftp://host"], ["status", "--url", ""],
        ]
    )
    func misuse(arguments: [String]) async {
        let run = await RecordedSession.run(arguments)
        #expect(run.status == .misuse)
        #expect(run.output.isEmpty)
        #expect(run.errors.hasPrefix("Error: "))
    }

    @Test("the message of the argument parser is kept")
    func parserMessage() async {
        let run = await RecordedSession.run(["seed", "generate", "--strength", "100"])
        #expect(run.errors.contains("The value '100' is invalid for '--strength <bits>'."))
        #expect(run.errors.contains("See 'renclave seed generate --help' for more information."))
    }

    @Test(
        "help, the version, completions and a command group alone are not errors",
        arguments: [
            ([], "SUBCOMMANDS:"), (["--help"], "SUBCOMMANDS:"), (["seed"], "validate"), (["help", "status"], "--json"),
            (["seed", "generate", "--help"], "--passphrase-prompt"), (["--version"], "."),
            (["--generate-completion-script", "bash"], "#!/bin/bash"),
            (["--generate-completion-script", "zsh"], "#compdef renclave"),
            (["--generate-completion-script", "fish"], "renclave"),
        ]
    )
    func answers(arguments: [String], part: String) async {
        let run = await RecordedSession.run(arguments)
        #expect(run.status == .done)
        #expect(run.output.contains(part))
        #expect(run.output.hasSuffix("\n"))
        #expect(run.errors.isEmpty)
    }

    @Test(
        "a phrase or passphrase in the arguments is refused and not printed",
        arguments: [
            ["seed", "validate"] + phrase.split(separator: " ").map(String.init), ["seed", "validate", phrase],
            ["seed", phrase], [phrase], phrase.split(separator: " ").map(String.init),
            ["seed", "validate", "--x=\(phrase)"],
            ["seed", "validate", "legal", "winner"], ["seed", "generate", "winner"],
            ["seed", "generate", "--passphrase", "winner"], ["seed", "generate", "--passphrase=winner"],
        ]
    )
    func notRepeated(arguments: [String]) async {
        let run = await RecordedSession.run(arguments)
        #expect(run.status == .misuse)
        #expect(!(run.output + run.errors).contains("winner"))
    }

    @Test(
        "only words from a word list, in a row, are taken for a phrase",
        arguments: [
            (["--note", phrase.uppercased().replacing("WINNER", with: "WINER")], true),
            (Array(repeating: "\u{E1}baco", count: 12), true),
            (["--note", "this is the rent for the office that we have in the north of the city"], false),
            (Array(repeating: ["--ignore", "tag"], count: 12).flatMap(\.self), false),
        ] as [([String], Bool)])
    func wordLists(arguments: [String], isPhrase: Bool) async {
        let run = await RecordedSession.run(["seed", "validate"] + arguments)
        #expect(run.errors.contains("look like a seed phrase") == isPhrase)
    }

    @Test("the name of an unreadable file is not printed, because it may be a misplaced secret")
    func fileName() async {
        for arguments in [["seed", "validate", "winner"], ["seed", "generate", "--passphrase-file", "winner"]] {
            let run = await RecordedSession.run(arguments)
            #expect(run.status == .failed)
            #expect(run.errors.hasSuffix(" cannot be read: No such file or directory.\n"))
            #expect(!run.errors.contains("winner"))
        }
    }

    @Test("an address with a password is refused and not printed")
    func passwordInAddress() async {
        let address = "http://me:hunter2@127.0.0.1"
        let option = await RecordedSession.run(["status", "--url", address])
        let variable = await RecordedSession.run(["status"], environment: ["RENCLAVE_URL": address])
        #expect(option.status == .misuse)
        #expect(variable.status == .misuse)
        #expect(variable.errors == "Error: RENCLAVE_URL \(GatewayAddress.rule).\n")
        #expect(!(option.errors + variable.errors).contains("hunter2"))
    }

    @Test("a secret goes unencrypted to another machine only if a variable allows it")
    func plainHTTP() throws {
        let warned = Warned()
        let gateway = try GatewayOptions.parse(["--url", "http://10.0.0.1:3000"])
        let refusal = CommandFailure.misuse(
            "The connection to 10.0.0.1 isn't encrypted, so others on the network could read the words.",
            hint: "Use https. If you trust everyone on that network, set RENCLAVE_ALLOW_HTTP=1.")
        #expect(throws: refusal) { try gateway.address(sending: "the words", in: session(warned)) }
        _ = try gateway.address(sending: "the words", in: session(warned, ["RENCLAVE_ALLOW_HTTP": "1"]))
        for url in ["https://10.0.0.1:3000", "http://localhost:3000"] {
            _ = try GatewayOptions.parse(["--url", url]).address(sending: "the words", in: session(warned))
        }
        #expect(warned.text.isEmpty)
    }

    @Test("the refusal of plain HTTP doesn't show a token in the URL")
    func tokenInURL() throws {
        let address = try #require(GatewayAddress("http://10.0.0.1:8550/hunter2/"))
        let refusal = CommandFailure.misuse(
            "The connection to 10.0.0.1 isn't encrypted, so others on the network could read the token.",
            hint: "Use https. If you trust everyone on that network, set RENCLAVE_ALLOW_HTTP=1.")
        #expect(throws: refusal) { try address.requireEncryption(of: "the token", in: session(Warned())) }
    }

    @Test("a signer that reaches its gateway over plain HTTP keeps running, with a warning")
    func plainHTTPOfSigner() throws {
        let warned = Warned()
        let gateway = try GatewayOptions.parse(["--url", "http://10.0.0.1:3000"])
        _ = try gateway.address(sending: "the words", in: gateway.toleratingPlainHTTP(in: session(warned)))
        #expect(warned.text.hasPrefix("Warning: http://10.0.0.1:3000 is not encrypted"))
    }

    private func session(_ warned: Warned, _ environment: [String: String] = [:]) -> CommandSession {
        CommandSession(
            environment: { environment[$0] },
            input: RecordedSession.Input(),
            output: CommandOutput(
                isTerminal: false,
                standardOutput: { _ throws(OutputError) in },
                standardError: { text throws(OutputError) in warned.add(text) }
            ),
            timeLimit: .seconds(1)
        )
    }
}

private final class Warned: Sendable {
    private let said = Mutex("")

    var text: String { said.withLock { $0 } }

    func add(_ more: String) { said.withLock { $0 += more } }
}
