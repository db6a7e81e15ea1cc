// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing

@testable import Session

@Suite("renclave seed validate")
struct SeedValidateCommandTests {
    private func stub(_ answer: String, _ body: (StubGateway, _ url: String) async throws -> Void) async throws {
        try await StubGateway.with(["/validate-seed": StubGateway.json(200, answer)], body)
    }

    @Test(
        "the verdict is printed, and sets the exit status",
        arguments: [
            (
                #"{"valid":true,"word_count":24,"strength":256,"language":"english"}"#,
                "valid: 24 words, 256 bits, english\n", CommandStatus.done
            ),
            (
                #"{"valid":false,"word_count":24,"reason":"unknown_word","position":6}"#,
                "not valid: word 7 is not in the word list\n", .failed
            ),
            (
                #"{"valid":false,"word_count":12,"reason":"unknown_word","position":0,"hint":"Use lower case."}"#,
                "not valid: word 1 is not in the word list\nhint: Use lower case.\n", .failed
            ),
            (
                #"{"valid":false,"word_count":12,"reason":"unknown_word"}"#,
                "not valid: a word is not in the word list\n", .failed
            ),
            (
                #"{"valid":false,"word_count":12,"reason":"bad_checksum"}"#,
                "not valid: the checksum does not match; a word or the order of the words is wrong\nhint: Only BIP39 "
                    + "phrases are read, and Electrum's own phrases aren't BIP39. "
                    + "Send their money to a new wallet instead.\n",
                .failed
            ),
            (
                #"{"valid":false,"word_count":23,"reason":"bad_word_count"}"#,
                "not valid: 23 words; a phrase has 12, 15, 18, 21 or 24\n", .failed
            ),
            (
                #"{"valid":false,"word_count":12,"reason":"of_another_day","more":1}"#,
                "not valid: of_another_day\n", .failed
            ),
        ]
    )
    func verdict(answer: String, text: String, status: CommandStatus) async throws {
        try await stub(answer) { _, url in
            let readable = await RecordedSession.run(["seed", "validate", "-", "--url", url], piped: "useful b c")
            #expect(readable.output == text)
            #expect(readable.status == status)
            #expect(readable.errors.isEmpty)
            let arguments = ["seed", "validate", "-", "--json", "--url", url]
            let json = await RecordedSession.run(arguments, piped: "useful b c")
            #expect(json.output == answer + "\n")
            #expect(json.status == status)
        }
    }

    @Test("the phrase comes from a file, standard input or a prompt")
    func origins() async throws {
        try await stub(#"{"valid":false,"word_count":3,"reason":"bad_word_count"}"#) { gateway, url in
            try await withFile(Data("een  twee drie\n".utf8)) { path in
                _ = await RecordedSession.run(["seed", "validate", path, "--url", url])
            }
            _ = await RecordedSession.run(["seed", "validate", "-", "--url", url], piped: "un deux trois")
            let asked = await RecordedSession.run(["seed", "validate", "--url", url], typed: ["uno", "due tre", ""])
            let dash = await RecordedSession.run(["seed", "validate", "-", "--url", url], typed: ["um dois três", ""])
            #expect(
                gateway.requests.map(\.body) == [
                    #"{"seed_phrase":"een twee drie"}"#, #"{"seed_phrase":"un deux trois"}"#,
                    #"{"seed_phrase":"uno due tre"}"#, #"{"seed_phrase":"um dois três"}"#,
                ]
            )
            let prompt = "Seed phrase (not shown; if it spans several lines, finish with an empty line): \n"
            #expect([asked.errors, dash.errors] == [prompt, prompt])
        }
    }

    @Test("words cut to four letters are reported as abbreviated")
    func steelPlate() async throws {
        try await stub(#"{"valid":false,"word_count":12,"reason":"unknown_word","position":1}"#) { _, url in
            let plate = "like succ atta dona more reop offi live grow cras what eage"
            let run = await RecordedSession.run(["seed", "validate", "-", "--url", url], piped: plate)
            #expect(run.status == .failed)
            #expect(run.outputLines.first == "not valid: the words are abbreviated")
        }
    }

    @Test(
        "an answer that does not follow the API is refused",
        arguments: [
            #"{"valid":true}"#, #"{"word_count":12}"#, #"{"valid":false,"word_count":12}"#,
            #"{"valid":false,"word_count":12,"reason":"unknown_word","position":12}"#,
            #"{"valid":false,"word_count":12,"reason":"unknown_word","position":-1}"#,
            #"{"valid":false,"word_count":9223372036854775808,"reason":"unknown_word"}"#,
        ]
    )
    func garbled(answer: String) async throws {
        try await stub(answer) { _, url in
            let run = await RecordedSession.run(["seed", "validate", "-", "--url", url], piped: "useful b c")
            #expect(run.status == .failed)
            #expect(run.output.isEmpty)
            #expect(run.errors.contains("sent an unexpected response"))
        }
    }

    @Test("without a terminal, the phrase must come from a file or standard input")
    func nothing() async {
        let run = await RecordedSession.run(["seed", "validate"])
        #expect(run.status == .misuse)
        #expect(run.errors == "Error: Specify the file that contains the phrase, or - for standard input.\n")
    }

    @Test("twelve words in the arguments are taken for a phrase, unless they are the types of twelve wallets")
    func manyWallets() async {
        let words = Array(repeating: "deposit", count: 12)
        let phrase = await RecordedSession.run(["seed", "validate"] + words)
        let wallets = await RecordedSession.run(["seed", "validate"] + words.flatMap { ["--type", $0] })
        #expect(phrase.errors.contains("look like a seed phrase"))
        #expect(wallets.errors.contains("Specify one file"))
    }
}
