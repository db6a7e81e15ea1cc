// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Books
import ChainNaming
import CommandKit
import Intent
import Networks
import Session
import Signer
import TextFormats

/// Which blocks, addresses and rules a reconciliation covers.
struct ReconcileScopeOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Check this month, such as 2027-01.", valueName: "month"))
    var month: String?

    @Option(
        help: ArgumentHelp(
            "Start at this date or time. (default: the start of the logs, which can't give a clean result)",
            valueName: "time"))
    var since: String?

    @Option(help: ArgumentHelp("End before this date or time. (default: the finalized block)", valueName: "time"))
    var until: String?

    @Option(
        help: ArgumentHelp(
            "The time zone for months, dates and the statement, such as Europe/Berlin.", valueName: "zone"))
    var timeZone = "UTC"

    @OptionGroup var wallets: ReconcileWalletOptions

    @Option(help: ArgumentHelp("Start a chain at this block. Can be repeated.", valueName: "chain=number"))
    var fromBlock: [String] = []

    @Option(
        help: ArgumentHelp(
            "Resume from this file, and update it. With --month or --until, only read its saved balances.",
            valueName: "file"),
        completion: .file())
    var state: String?

    @Option(help: ArgumentHelp("Also check this address. Can be repeated.", valueName: "chain=address"))
    var address: [String] = []

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "More versions of the rules: a file with FILE.approvals beside it, or VERSION.json from a member's folder.",
            valueName: "file"),
        completion: .file())
    var rules: [String] = []

    func validate() throws {
        guard month == nil || since == nil && until == nil else {
            throw ValidationError("Use either --month, or --since and --until.")
        }
        let (start, end) = try period()
        guard start ?? .min < end ?? .max else { throw ValidationError("--since must be earlier than --until.") }
        _ = try firstBlocks()
        _ = try addresses()
    }

    private func zone() throws -> TimeZone {
        guard let zone = TimeZone.select(timeZone) else {
            throw ValidationError(
                "--time-zone must be a name in /usr/share/zoneinfo, such as Europe/Berlin. If that is missing, "
                    + "install tzdata.")
        }
        return zone
    }

    /// A date begins in the time zone, while a time has its own offset.
    private func time(_ text: String?, in option: String) throws -> Int64? {
        guard let text else { return nil }
        if let moment = Moment(text) { return moment.milliseconds }
        guard let date = Moment(dayOrTime: text) else {
            throw ValidationError(
                "\(option) must be a date such as 2027-01-31, or a time such as 2027-01-31T12:00:00Z.")
        }
        return try zone().start(ofDate: date.milliseconds)
    }

    private func period() throws -> (since: Int64?, until: Int64?) {
        let zone = try zone()
        guard let month else { return try (time(since, in: "--since"), time(until, in: "--until")) }
        // Forty days after its first day, the next month has begun.
        guard let first = Moment(dayOrTime: "\(month)-01"),
            let next = Moment(
                dayOrTime: "\(Moment(milliseconds: first.milliseconds + 40 * 86_400_000).text.prefix(7))-01")
        else { throw ValidationError("--month must be a year and a month, such as 2027-01.") }
        return (zone.start(ofDate: first.milliseconds), zone.start(ofDate: next.milliseconds))
    }

    private static func pairs<Value>(
        _ texts: [String], in option: String, like example: String, _ read: (ChainName, String) -> Value?
    ) throws -> [(chain: ChainName, value: Value)] {
        try texts.map { text in
            let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, let chain = ChainName(parts[0]), let value = read(chain, parts[1]) else {
                throw ValidationError("\(option) must look like \(example). The chain is \(ChainName.examples).")
            }
            return (chain, value)
        }
    }

    private func firstBlocks() throws -> [(chain: ChainName, value: Int64)] {
        try Self.pairs(fromBlock, in: "--from-block", like: "base=25000000") { UInt32($1).map(Int64.init) }
    }

    private func addresses() throws -> [(chain: ChainName, value: Address)] {
        try Self.pairs(address, in: "--address", like: "base=ADDRESS") { $0.address(written: $1) }
    }

    func terms(quorumKey: [UInt8], in session: CommandSession) throws -> Reconciliation.Terms {
        var terms = Reconciliation.Terms()
        (terms.since, terms.until) = try period()
        terms.firstBlocks = Dictionary(try firstBlocks().map { ($0.chain, $0.value) }, uniquingKeysWith: min)
        guard let state else { return terms }
        terms.checkpoint = try Checkpoint(file: state, quorumKey: quorumKey)
        return terms
    }

    func add(to result: inout Reconciliation) throws {
        result.scope.timeZone = try zone()
        result.scope.statedAddresses = try addresses().map { ($0.chain, $0.value.description) }
    }

    func save(_ checkpoint: Checkpoint) throws {
        guard let state else { return }
        // An existing file has been read as this quorum's checkpoint.
        let bytes = checkpoint.bytes
        try StagedFile(bytes.span, for: state, mode: 0o600).publish(replacing: true)
    }
}
