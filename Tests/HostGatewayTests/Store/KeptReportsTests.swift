// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Testing

@testable import HostGateway

@Suite("the signers' reports in a gateway")
struct KeptReportsTests {
    static func body(_ signer: String, chains: [String] = [], payments: Int = 0, open: Int = 0) -> [UInt8] {
        let long = String(repeating: "x", count: 256)
        let payment = #"{"id":"\#(long)","name":"\#(long)","state":"sent","final":false,"chain":"base"}"#
        let list = [String](repeating: payment, count: payments).joined(separator: ",")
        let balances = chains.map { #"{"chain":"\#($0)","address":"a","asset":"USDC"}"# }.joined(separator: ",")
        let rest = #""payments":[\#(list)],"open":{"count":\#(open),"totals":[]}"#
        return Array(#"{"signer":"\#(signer)","balances":[\#(balances)],\#(rest)}"#.utf8)
    }

    private func report(_ body: [UInt8], by sender: String = "payouts", at time: Int64) throws -> KeptReport {
        try KeptReport(JSONBody(body, ReportCalls.add.request), sender: sender, time: time)
    }

    @Test("a token that floods the gateway or copies a signer's name loses only its own reports")
    func flood() throws {
        let flood = try (0..<20).map { number in
            try report(Self.body("\(number)", payments: number < 5 ? 1200 : 0), by: "other", at: Int64(99 - number))
        }
        let honest = try report(Self.body("0", payments: 1200), at: 1)
        let kept = KeptReports.keeping(flood + [honest], at: 100)
        #expect(kept.count == KeptReports.mostPerSender + 1)
        #expect(kept.last?.sender == "payouts")
        #expect(kept.last?.payments.count == 1200)
        #expect(kept.flatMap(\.payments).joined().count < KeptReports.mostBytes)
    }

    @Test("a report replaces its signer's last one, also after a chain was added, and expires")
    func replacement() throws {
        let reports = try [
            report(Self.body("both", chains: ["base", "tron"]), at: 4), report(Self.body("both"), at: 3),
            report(Self.body("one", chains: ["base"]), at: 2), report(Self.body("other", chains: ["solana"]), at: 1),
        ]
        #expect(KeptReports.keeping(reports, at: 5).map(\.time) == [4, 1])
        #expect(KeptReports.keeping(reports, at: KeptReports.lifetime + 1).map(\.time) == [4])
    }

    @Test("a field that was sent as null is left out of the list")
    func nulls() throws {
        let payment = #"{"id":null,"state":"sent","final":false,"chain":"base","open":null}"#
        let balance = #"{"wallet":null,"chain":"base","address":"a","asset":"USDC"}"#
        let body = #"{"signer":"one","balances":[\#(balance)],"payments":[\#(payment)],"open":{"count":0,"totals":[]}}"#
        var listed = JSONObject()
        try report(Array(body.utf8), at: 1).write(to: &listed)
        let text = String(decoding: listed.finished(), as: UTF8.self)
        #expect(text.contains(#""balances":[{"chain":"base","address":"a","asset":"USDC"}]"#))
        #expect(text.contains(#""payments":[{"state":"sent","final":false,"chain":"base"}]"#))
    }

    @Test("an invalid nested field is refused, so that it can't spoil the list for its readers")
    func invalid() {
        let error = #expect(throws: RequestError.self) { try report(Self.body("one", open: -1), at: 1) }
        #expect(error?.reason == .outOfRange)
    }
}
