// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import Decimals
import GatewayAPI
import GatewayAccess
import InboxLists
import Members
import QuotedText
import Session
import TextFormats

/// What will resume when a freeze ends, according to the signers and the gateway. It only informs.
enum PendingWork {
    private static let mostShown = 5

    /// It never fails, because nothing here may keep members from ending a freeze.
    static func lines(at address: GatewayAddress, in session: CommandSession) async -> [String] {
        var reported = ["The signers' reports can't be read. Ask each signer's operator to run: renclave payments"]
        var approved = ["The inbox can't be read, so approved requests aren't shown."]
        try? await GatewayClient.withClients(of: [address], in: session) { clients in
            if let entries = try? await clients[0].inbox() { approved = lines(forInbox: entries) }
            reported = try await clients[0].call(ReportCalls.list)
                .read(ReportCalls.list, from: address, lines(forReports:))
        }
        return ["What will resume (unverified):"] + (reported + approved).map { "  \(TerminalText.printable($0))" }
    }

    private static func lines(forReports body: JSONBody) throws(RequestError) -> [String] {
        let now = try body[ReportCalls.now]
        var lines: [String] = []
        for report in try body[ReportCalls.reports] { lines += try Self.lines(forReport: report, at: now) }
        guard lines.isEmpty else { return lines }
        return ["No signer has reported, but payments may be waiting. Ask its operator to run: renclave payments"]
    }

    private static func lines(forReport report: JSONBody, at now: Int64) throws(RequestError) -> [String] {
        let (keys, fields) = (ReportCalls.Keys.keys, ReportCalls.PaymentKeys.keys)
        let open = try report[keys.open]
        let count = try open[ReportCalls.Open.count]
        let (caller, signer) = try (report[keys.caller], report[keys.signer])
        let token = try report[ReportCalls.sender].map { " (token \($0.quoted))" } ?? ""
        let age = words(forAge: now - (try report[ReportCalls.received]))
        var lines = ["Signer \((caller ?? signer).quoted)\(token) reported \(words(count, "open payment")) \(age) ago."]
        for total in try open[ReportCalls.Open.totals] {
            let (amount, chain) = try (total[ReportCalls.Open.amount], total[ReportCalls.Open.chain])
            lines.append("  Total: \(amount.withThousands) on \(UInt64(chain) == nil ? "" : "chain ")\(chain)")
        }
        var shown = 0
        for payment in try report[keys.payments] where shown < mostShown {
            guard try payment[fields.resumes] == true else { continue }
            let (name, address) = try (payment[fields.name], payment[fields.recipient])
            let (identifier, amount) = try (payment[fields.identifier], payment[fields.amount])
            let recipient = name?.quoted ?? address ?? "a new contract"
            lines.append("  \(identifier?.quoted ?? "No ID"): \(amount?.withThousands ?? "a call") to \(recipient)")
            shown += 1
        }
        guard count > shown else { return lines }
        return lines + ["  For the other \(words(count - shown, "payment")), its operator runs: renclave payments"]
    }

    private static func lines(forInbox entries: [InboxEntry]) -> [String] {
        let approved = entries.filter { $0.state == .approved }
        guard !approved.isEmpty else { return ["The inbox has no approved requests."] }
        let moneys = approved.compactMap { PlainPayment($0.text)?.money }
        var lines = Dictionary(grouping: moneys, by: \.asset).map { asset, moneys in
            let sum = moneys.reduce(DecimalAmount()) { $0 + $1.amount }
            return "  Total: \(sum.description.withThousands) \(asset.symbol) on \(asset.chain)"
        }.sorted()
        if approved.count > moneys.count {
            lines.append("  Not in any total: \(words(approved.count - moneys.count, "request"))")
        }
        let count = words(approved.count, "approved request")
        return ["The inbox has \(count), which a signer may also have counted. See: renclave inbox --all"] + lines
    }

    private static func words(_ count: Int, _ noun: String) -> String {
        "\(count) \(noun)\(count == 1 ? "" : "s")".withThousands
    }

    private static func words(forAge milliseconds: Int64) -> String {
        let seconds = Int(max(0, milliseconds) / 1000)
        let units = [(86_400, "day"), (3600, "hour"), (60, "minute")]
        let (length, unit) = units.first { seconds >= 2 * $0.0 } ?? (1, "second")
        return words(seconds / length, unit)
    }
}
