// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Members
import Rules
import Session
import Testing

@testable import GatewayAccess

@Suite("the typed causes of errors")
struct FailureCauseTests {
    private func rules(_ fields: String) -> [UInt8] {
        let text = """
            {"format":"renclave/rules/v1","quorum_key":"\(String(repeating: "0", count: 64))","namespace":"test",
             "version":1,"valid_until":"2100-01-01","callers":[],\(fields)}
            """
        return Array(text.utf8)
    }

    @Test(
        "a gateway's error is a refusal with its hint, even if its reason is from a later release",
        arguments: [("wrong_role", .wrongRole), ("later_reason", nil)] as [(String, Reason?)])
    func refusal(word: String, reason: Reason?) throws {
        let body = Array(#"{"error":"No.","code":403,"reason":"\#(word)","hint":"ask"}"#.utf8)
        let refusal = try #require(GatewayRefusal(GatewayAnswer(status: 403, requestIdentifier: nil, body: body)))
        let failure = refusal.failure(saying: refusal.sentence)
        #expect(failure.cause == .gatewayRefusal(reason))
        #expect(failure.isGatewayRefusal && failure.hint == "ask")
    }

    @Test("a displayed row doesn't make a failure a refusal")
    func row() {
        #expect(!CommandFailure.refused("No.", details: [.init(label: "reason", text: "frozen")]).isGatewayRefusal)
    }

    @Test("a reader's error keeps the path and cause of its field, even if the name looks like a path")
    func path() throws {
        let list = try JSONNode(parsing: Array(#"{"rules":[{"a.b[1]":1}]}"#.utf8)).object().required("rules")
        let error = #expect(throws: RequestError.self) { try list.elements(atMost: 1)[0].object(["name"]) }
        let fault = try #require(error?.inRule("r").reported(as: .badRules).fault)
        #expect(fault.path == ["rules", .element(0), "a.b[1]"])
        #expect(fault.cause == .unknown(knownFields: ["name"]))
        #expect(fault.rule == "r")
    }

    @Test("each mistake is reported at its place in the author's document, whatever was removed before it")
    func severalMistakes() throws {
        let fields = #""wallets":[{"name":"w","seed_type":"t"}],"approvers":[{"name":""}],"rules":[1,2,3]"#
        let failure = #expect(throws: CommandFailure.self) {
            try RulesMistakes.read(rules(fields), under: nil) { _ in [] }
        }
        let details = try #require(failure?.details)
        for place in ["wallets[0].seed_data", "approvers[0].name", "rules[0]", "rules[1]", "rules[2]"] {
            #expect(details.count { $0.text.contains(place) } == 1)
        }
    }
}
