// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import PaymentJournal
import QuotedText
import Session
import Signer
import SignerAPI
import SignerClient
import TextFormats

/// `renclave payments`
struct PaymentsListCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the payments in a signer's journal, newest first.",
        examples: ["renclave payments list --limit 10", "renclave payments list --only mined --json"])

    @Option(help: ArgumentHelp("List only the payments in this state.", valueName: "state"))
    var only: StateName?

    @Option(help: ArgumentHelp("List only the payments below this number.", valueName: "number"))
    var before: Int64?

    @Option(help: ArgumentHelp("List at most this many, up to \(SignerClient.longestPage).", valueName: "count"))
    var limit = 100

    @Flag(help: "Print one JSON object: payments.")
    var json = false

    @OptionGroup var source: JournalSourceOptions

    func validate() throws {
        guard (1...SignerClient.longestPage).contains(limit), before ?? 1 > 0 else {
            throw ValidationError("--limit must be from 1 to \(SignerClient.longestPage), and --before at least 1.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let selection = PaymentSelection(state: only, before: before, limit: Int64(limit))
        let payments = try await source.read(in: session) { client in
            try await client.list(selection)
        } orJournal: { journal in
            try journal.list(selection).payments
        }
        guard !json else {
            try session.output.json(ListedPayments { $0.payments = payments }.json.line)
            return .done
        }
        let table = [ReportedPayment.headings] + payments.map(\.cells)
        try session.output.lines(payments.isEmpty ? ["No matching payments."] : table.inColumns)
        if payments.count == limit, let last = payments.last {
            session.output.remark("For older payments, add --before \(last.number).")
        }
        return .done
    }
}

extension StateName: ExpressibleByArgument {}

/// `renclave payments show`
struct PaymentsShowCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show one payment.",
        examples: ["renclave payments show INV-0007"])

    @Argument(help: ArgumentHelp("The payment ID or transaction hash.", valueName: "id"))
    var id: String

    @Flag(help: "Print the payment as one line of JSON.")
    var json = false

    @OptionGroup var source: JournalSourceOptions

    func validate() throws {
        guard !id.isEmpty else { throw ValidationError("The payment ID can't be empty.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let payment = try await source.read(in: session) { client in
            try await client.show(id)
        } orJournal: { journal in
            try journal.show(id)
        }
        let page = payment.page(advice: payment.advice(options: source.optionsToCancel(in: session)))
        try json ? session.output.json(payment.json.line) : session.output.lines(page)
        return .done
    }
}

/// `renclave payments cancel`
struct PaymentsCancelCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel", abstract: "Cancel a payment that hasn't been mined yet.",
        discussion: """
            On an EVM chain, a signed payment can only be cancelled by replacing it with a higher-fee transaction that \
            pays nothing. This costs a fee, requires "also":["cancel"] in the rules, and may come too late. On Solana \
            and Tron, the signer stops sending the transaction, and the payment is cancelled if it expires before it \
            is mined.

            The exit status is 1 while the audit log doesn't have the cancellation. The signer has stored it all the \
            same, and won't send the payment.
            """,
        examples: ["renclave payments cancel INV-0007"])

    @Argument(help: ArgumentHelp("The payment ID or transaction hash.", valueName: "id"))
    var id: String

    @Flag(help: "Cancel without asking.")
    var yes = false

    @Flag(help: "Print the payment as one line of JSON.")
    var json = false

    @OptionGroup var signer: SignerAccessOptions

    func validate() throws {
        guard !id.isEmpty else { throw ValidationError("The payment ID can't be empty.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let payment = try await signer.withClient(onlyCancels: true, in: session) { client in
            do {
                if !yes { for line in try await client.show(id).page(advice: nil) { session.output.remark(line) } }
                try Confirmation.ask("Cancel this payment?", isGiven: yes, in: session)
                return try await client.cancel(id)
            } catch let refusal as SignerRefusal where refusal.reason == SignerError.Cause.unknownPayment.rawValue {
                throw CommandFailure.failed("\(refusal.sentence) Nothing was cancelled.", hint: refusal.fields.hint)
            }
        }
        try json ? session.output.json(payment.json.line) : session.output.lines(["\(id.quoted) \(payment.words)"])
        if payment.awaitsLog { session.output.remark(ListCancellation.unloggedWords) }
        if payment.isOpen {
            session.output.remark("Don't repeat this payment under another ID until its state is cancelled.")
        }
        return payment.awaitsLog ? .failed : .done
    }
}

/// `renclave payments confirm`
struct PaymentsConfirmCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "confirm", abstract: "Let a signer accept new IDs when its journal doesn't match the chain.",
        discussion: SignerAccessOptions.doubt
            + " This also names anyone else who can move an address's money, and asks whether to pay from it anyway.")

    @Flag(help: "What to do with transactions that the node doesn't have.")
    var lacking: LackingTransactions?

    @Flag(help: "Confirm without asking.")
    var yes = false

    @Flag(help: "Confirm even if a part of the audit log is missing. --yes doesn't imply this.")
    var acceptGaps = false

    @Flag(help: "Confirm even if others can move an address's money. --yes doesn't imply this.")
    var acceptShared = false

    @Flag(help: "Print one JSON object: confirmed.")
    var json = false

    @OptionGroup var signer: SignerAccessOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        if !yes { session.output.remark(SignerAccessOptions.doubt) }
        try Confirmation.ask(SignerAccessOptions.question, isGiven: yes, in: session)
        let answer = try await signer.withClient(in: session) { client in
            try await confirm(through: client, accepting: [], in: session)
        }
        let lines = answer.confirmed.map {
            "Confirmed for \($0.address), which now accepts new payment IDs again. The "
                + "cause was: \($0.doubt)"
        }
        try json
            ? session.output.json(answer.json.line)
            : session.output.lines(lines.isEmpty ? ["There is nothing to confirm."] : lines)
        return .done
    }

    /// It asks once about shared addresses, and once about the audit log. What changes after that is an error.
    private func confirm(
        through client: SignerClient, accepting accepted: [SignerRefusal], in session: CommandSession
    ) async throws -> ConfirmedAddresses {
        do {
            return try await client.confirm(lacking: lacking, accepting: accepted, remarkingOn: session.output)
        } catch let refusal as SignerRefusal {
            if refusal.isOfOutsideAccess, !accepted.contains(where: \.isOfOutsideAccess) {
                try ask(
                    "Pay from there anyway?", about: refusal, isGiven: acceptShared,
                    hint: "Nothing was confirmed. To pay from there anyway, add --accept-shared.", in: session)
            } else if refusal.isOfMissingLog, !accepted.contains(where: \.isOfMissingLog) {
                try ask(
                    "Have you checked the payments from that time?", about: refusal, isGiven: acceptGaps,
                    hint: "Start any instance that is down. If a log is lost for good, check the payments from that "
                        + "time on the chain, and add --accept-gaps.", in: session)
            } else {
                throw refusal
            }
            return try await confirm(through: client, accepting: accepted + [refusal], in: session)
        }
    }

    private func ask(
        _ question: String, about refusal: SignerRefusal, isGiven: Bool, hint: String, in session: CommandSession
    ) throws {
        guard isGiven || !yes else { throw CommandFailure.failed(refusal.sentence, hint: hint) }
        session.output.remark(refusal.sentence)
        try Confirmation.ask(question, isGiven: isGiven, in: session)
    }
}

extension LackingTransactions: EnumerableFlag {
    static func help(for value: Self) -> ArgumentHelp? {
        switch value {
        case .resend:
            """
            Resend to this node the transactions that were sent to another one. Never use this after a rehearsal on a \
            fork.
            """
        case .reset:
            """
            Abandon the transactions that the node doesn't have, after a chain reset or a rehearsal. Never use \
            this if the node is only lagging.
            """
        }
    }
}

extension SignerClient {
    func confirm(
        lacking: LackingTransactions? = nil, accepting refusals: [SignerRefusal] = [], remarkingOn output: CommandOutput
    ) async throws -> ConfirmedAddresses {
        let answer = try await confirm(lacking: lacking, accepting: refusals)
        for warning in answer.warnings ?? [] { output.remark("Warning: \(warning)") }
        return answer
    }
}
