// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Testing

@testable import Contract

@Suite("requests for seeds")
struct SeedRequestTests {
    private func request(_ json: String) throws(RequestError) -> SeedRequest {
        try SeedRequest(Array(json.utf8))
    }

    @Test(
        "missing and null fields have no value",
        arguments: [
            "", "{}", "null",
            #"{"strength":null,"passphrase":null,"language":null,"seed_type":null,"seed_data":null}"#,
        ])
    func defaults(json: String) throws {
        let request = try request(json)
        #expect(request.strength == nil)
        #expect(request.language == nil)
        #expect(request.passphrase == nil)
        #expect(request.origin == nil)
    }

    @Test(
        "a hint points out white space and separate accents, which give another wallet",
        arguments: [
            (#"{"seed_type":"wallet","seed_data":"1\n"}"#, "seed_data starts or ends with whitespace"),
            (#"{"seed_type":" wallet","seed_data":"1"}"#, "seed_type starts or ends with whitespace"),
            (#"{"passphrase":"correct horse\n"}"#, "passphrase starts or ends with whitespace"),
            (
                #"{"seed_type":"wallet","seed_data":"cafe\u0301"}"#,
                "seed_data contains an accent as a separate character"
            ),
            (#"{"seed_type":"wallet","seed_data":"caf\u00e9 1","passphrase":"a b"}"#, nil), ("{}", nil),
        ] as [(String, String?)])
    func hints(json: String, words: String?) throws {
        let hint = try request(json).hint
        #expect(words.map { hint?.hasPrefix($0) == true } ?? (hint == nil))
    }

    @Test("every strength is accepted", arguments: SeedStrength.allCases)
    func strengths(strength: SeedStrength) throws {
        #expect(try request("{\"strength\":\(strength.rawValue)}").strength == strength)
    }

    @Test(
        "other strengths are refused, however large",
        arguments: ["0", "127", "129", "255", "257", "512", "-128", "65664", "1e300", "99999999999999999999", "128.5"])
    func noStrengths(number: String) {
        let error = #expect(throws: RequestError.self) { try request("{\"strength\":\(number)}") }
        #expect(error?.field == "strength")
        #expect(error?.reason == (number == "128.5" ? .wrongType : .outOfRange))
        if error?.reason == .outOfRange {
            #expect(error?.message == "The field \"strength\" must be one of 128, 160, 192, 224, 256.")
        }
    }

    @Test("every language is accepted", arguments: SeedLanguage.allCases)
    func languages(language: SeedLanguage) throws {
        let request = try request("{\"language\":\"\(language.rawValue)\"}")
        #expect(request.language == language)
    }

    @Test("other languages are refused", arguments: ["", "English", "russian", "chinese", "en"])
    func noLanguages(name: String) {
        let error = #expect(throws: RequestError.self) { try request("{\"language\":\"\(name)\"}") }
        #expect(error?.reason == .outOfRange)
        #expect(error?.field == "language")
    }

    @Test("a passphrase keeps its exact bytes, and may be empty", arguments: ["", "TREZOR", "é", "e\u{301}", "🔑"])
    func passphrase(text: String) throws {
        let request = try request("{\"passphrase\":\"\(text)\"}")
        #expect(request.passphrase?.bytes == Array(text.utf8))
    }

    @Test("a passphrase may have up to 1024 bytes")
    func longPassphrase() throws {
        let longest = String(repeating: "é", count: 512)
        #expect(try request("{\"passphrase\":\"\(longest)\"}").passphrase?.count == 1024)
        let error = #expect(throws: RequestError.self) { try request("{\"passphrase\":\"\(longest)x\"}") }
        #expect(error == .outOfRange("passphrase", expected: "at most 1024 bytes of UTF-8"))
    }

    @Test("seed_type and seed_data request a derived seed, and neither works alone")
    func derived() throws {
        let request = try request(#"{"seed_type":"t","seed_data":"","strength":128}"#)
        #expect(request.origin?.type == "t")
        #expect(request.origin?.data == "")
        #expect(request.strength == .bits128)
        #expect(throws: RequestError.missingField("seed_data")) { try self.request(#"{"seed_type":"t"}"#) }
        #expect(throws: RequestError.missingField("seed_data")) {
            try self.request(#"{"seed_type":"t","seed_data":null}"#)
        }
        #expect(throws: RequestError.missingField("seed_type")) { try self.request(#"{"seed_data":"d"}"#) }
    }

    @Test("seed_type has 1 to 128 bytes, seed_data at most 4096")
    func derivedLengths() throws {
        func json(_ type: Int, _ data: Int) -> String {
            let text = { (count: Int) in String(repeating: "x", count: count) }
            return "{\"seed_type\":\"\(text(type))\",\"seed_data\":\"\(text(data))\"}"
        }
        #expect(try request(json(128, 4096)).origin?.type.utf8.count == 128)
        for (type, data, field) in [(0, 1, "seed_type"), (129, 1, "seed_type"), (1, 4097, "seed_data")] {
            let error = #expect(throws: RequestError.self) { try request(json(type, data)) }
            #expect(error?.reason == .outOfRange)
            #expect(error?.field == field)
        }
    }

    @Test("the gateway reads the same values that the client wrote")
    func written() throws {
        let request = SeedRequest(
            strength: .bits160, language: .czech, passphrase: RedactedText(Array("\"é".utf8)),
            origin: .init(type: "t\n", data: "d"))
        let read = try SeedRequest(request.json)
        #expect(read.strength == .bits160 && read.language == .czech)
        #expect(read.passphrase?.bytes == request.passphrase?.bytes)
        #expect(read.origin?.type == "t\n" && read.origin?.data == "d")
        #expect(SeedRequest().json == Array("{}".utf8))
    }

    @Test(
        "no error shows a value from the body",
        arguments: [
            #"{"strength":"winner"}"#, #"{"strength":winner}"#, #"{"language":"winner"}"#, #"["winner"]"#,
            #"{"passphrase":"winner"#, #"{"passphrase":{"winner":1}}"#, #"{"passphrase":"winner"} winner"#,
            #"{"seed_data":"winner","seed_data":"winner"}"#, #"{"seed_type":["winner"],"seed_data":"winner"}"#,
        ])
    func silence(body: String) throws {
        let error = try #require(throws: RequestError.self) { try SeedRequest(Array(body.utf8)) }
        #expect(!String(describing: error).contains("winner"))
    }
}
