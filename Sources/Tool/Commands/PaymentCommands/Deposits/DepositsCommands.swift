// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
import CommandKit
import Session
import SignerAPI
import SignerClient
import TextFormats

/// `renclave deposits …`
struct DepositsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "deposits", abstract: "List customers' deposits, and check their addresses.",
        discussion: """
            These commands ask a running signer that has --deposits-since. Only your backend credits or holds a \
            deposit. See docs/guides/deposits.md.
            """,
        examples: ["renclave deposits", "renclave deposits --number 42", "renclave deposits check 42"],
        subcommands: [
            DepositsListCommand.self, DepositsShowCommand.self, DepositsCheckCommand.self, DepositsReleaseCommand.self,
            DepositsAcceptCommand.self,
        ],
        defaultSubcommand: DepositsListCommand.self)
}

/// `renclave deposits`
struct DepositsListCommand: LongCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List deposits, and show each chain's scan and why sweeps wait.",
        discussion: "Deposits that wait for your backend come first. Within each state, the oldest comes first.",
        examples: ["renclave deposits list --only held", "renclave deposits list --number 42 --json"])

    private static let limits = 1...100_000
    /// Old deposits that are swept must not crowd out those that wait.
    private static let order: [DepositStateName] = [.received, .held, .credited, .tooSmall, .swept]

    @Option(help: ArgumentHelp("List only the deposits in this state.", valueName: "state"))
    var only: DepositStateName?

    @Option(help: ArgumentHelp("List only this customer's deposits.", valueName: "number"))
    var number: Int64?

    @Option(help: ArgumentHelp("List only this transaction's deposits.", valueName: "id"))
    var transaction: String?

    @Option(help: ArgumentHelp("List at most this many, up to \(limits.upperBound).", valueName: "count"))
    var limit = 100

    @Flag(help: "Print one JSON object: deposits, unverified, has_more, watch.")
    var json = false

    @OptionGroup var signer: SignerURLOptions

    func validate() throws {
        guard Self.limits.contains(limit) else {
            throw ValidationError("--limit must be from 1 to \(Self.limits.upperBound).")
        }
        guard AddressSelection.numbers.contains(number ?? 1) else {
            throw ValidationError("--number must be from 1 to \(AddressSelection.numbers.upperBound).")
        }
        if let transaction, ChainName.transactionID(in: transaction) == nil {
            throw ValidationError("--transaction must be a transaction ID.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let (listing, status) = try await signer.withDeposits(in: session) { service in
            (try await read(from: service), try await service.status())
        }
        let (deposits, hasMore) = (listing.found.prefix(limit), listing.count > limit)
        if json {
            let object = JSONValue.fields([
                "deposits": .array(deposits.map(\.json)),
                "unverified": .array(listing.unverified.map(JSONValue.string)),
                "has_more": .bool(hasMore), "watch": status.json,
            ])
            try session.output.json(object.line)
        } else {
            let table = deposits.isEmpty ? [] : ([ReportedDeposit.headings] + deposits.map(\.cells)).inColumns + [""]
            let none = listing.count == 0 && listing.refusal == nil ? ["No matching deposits.", ""] : []
            try session.output.lines(table + none + status.page(options: signer.repeated))
            if hasMore { session.output.remark("There are more deposits. Raise --limit, or add --only or --number.") }
        }
        if let id = listing.unverified.first {
            session.output.remark(
                "The list leaves out \(RowSummary.count(listing.unverified.count, "deposit")) that the signer can't "
                    + "verify now. To see why, run: renclave deposits show\(signer.repeated) \(id)")
        }
        guard let refusal = listing.refusal else { return .done }
        throw CommandFailure.failed("The list is incomplete. \(refusal.sentence)", hint: refusal.fields.hint)
    }

    private struct Listing {
        var found: [ReportedDeposit] = []
        var unverified: [String] = []
        /// What has ended it early. People need the status most while a node is down.
        var refusal: SignerRefusal?

        var count: Int { found.count + unverified.count }
    }

    /// One more than the limit, if there are more.
    private func read(from service: any DepositService) async throws -> Listing {
        var listing = Listing()
        do {
            for state in only.map({ [$0] }) ?? Self.order where listing.count <= limit {
                let selection = DepositSelection(
                    state: state, number: number, transaction: transaction.flatMap(ChainName.transactionID(in:)),
                    limit: Int64(limit + 1 - listing.count))
                let (found, unverified) = try await Self.deposits(selection, from: service)
                // A deposit's state can change between two calls.
                let ids = Set(found.map(\.id))
                listing.found = listing.found.filter { !ids.contains($0.id) } + found
                listing.unverified += unverified
            }
        } catch let refusal as SignerRefusal where refusal.reason == SignerError.Cause.depositUnverified.rawValue {
            listing.refusal = refusal
        }
        return listing
    }

    /// The lists that a backend books have only the IDs of the deposits from before `--deposits-since`.
    private static func deposits(
        _ selection: DepositSelection, from service: any DepositService
    ) async throws -> (found: [ReportedDeposit], unverified: [String]) {
        let listed = try await service.allDeposits(selection)
        guard selection.state == .credited || selection.state == .swept else { return listed }
        var (older, unverified) = ([ReportedDeposit](), [String]())
        for id in listed.unverified {
            if let deposit = try? await service.deposit(id) { older.append(deposit) } else { unverified.append(id) }
        }
        return (older + listed.found, unverified)
    }
}

extension DepositStateName: ExpressibleByArgument {}

/// `renclave deposits show`
struct DepositsShowCommand: LongCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show one deposit.", examples: ["renclave deposits show DEPOSIT_ID"])

    @OptionGroup var deposit: OneDepositOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let found = try await deposit.signer.withDeposits(in: session) { try await $0.deposit(deposit.id) }
        try deposit.show(found, in: session)
        return .done
    }
}

/// `renclave deposits release`
struct DepositsReleaseCommand: LongCommand {
    static let configuration = CommandConfiguration(
        commandName: "release", abstract: "Offer a held deposit to the backend again.",
        discussion: Self.caution, examples: ["renclave deposits release DEPOSIT_ID"])

    private static let caution =
        "The backend may then credit it. Never release a deposit that it has booked under another ID, such as one "
        + "from before --deposits-since."

    @OptionGroup var deposit: OneDepositOptions

    @Flag(help: "Release without asking.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let released = try await deposit.signer.withDeposits(in: session) { service in
            if !yes {
                for line in try await service.deposit(deposit.id).page + [Self.caution] { session.output.remark(line) }
            }
            try Confirmation.ask("Release this deposit?", isGiven: yes, in: session)
            return try await service.release(deposit.id)
        }
        try deposit.show(released, in: session)
        return .done
    }
}

/// The deposit that a command is about.
struct OneDepositOptions: ParsableArguments {
    @Argument(help: ArgumentHelp("The deposit's ID, which begins with dep_.", valueName: "id"))
    var id: String

    @Flag(help: "Print the deposit as one line of JSON.")
    var json = false

    @OptionGroup var signer: SignerURLOptions

    func validate() throws {
        guard !id.isEmpty else { throw ValidationError("The deposit's ID can't be empty.") }
    }

    func show(_ deposit: ReportedDeposit, in session: CommandSession) throws {
        try json ? session.output.json(deposit.json.line) : session.output.lines(deposit.page)
    }
}

extension SignerURLOptions {
    /// The option with which another command reaches the same signer. URLs hold secrets, so `URL` stands for them.
    var repeated: String { signer == nil ? "" : " --signer URL" }

    /// Provides a running signer's calls about deposits, and puts its refusals into words.
    func withDeposits<Value>(
        in session: CommandSession, _ body: (any DepositService) async throws -> Value
    ) async throws -> Value {
        guard let remote = try remote(in: session) else {
            throw CommandFailure.misuse(
                "Specify the signer that watches deposits.", hint: "Set \(Self.variable) to its URL, or add --signer.")
        }
        do {
            return try await body(remote)
        } catch let refusal as SignerRefusal {
            throw refusal.failure(at: .now)
        }
    }
}
