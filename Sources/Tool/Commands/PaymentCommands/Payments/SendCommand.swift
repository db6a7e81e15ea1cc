// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import NodeAccess
import PaymentLists
import QuotedText
import Session
import Signer
import SignerAPI
import SignerClient
import Tables
import TextFormats

/// `renclave send`
struct SendCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "send", abstract: "Send one payment, or a list of payments.",
        usage: """
            renclave send <amount> <symbol> --to <name> --id <text> [<options>]
            renclave send --file <file> [<options>]
            """,
        discussion: """
            Shows the payments, asks you to confirm, waits for any approvals, and exits when the payments are mined. \
            Each ID is paid at most once, so after any failure, run the same command again. The exit status is 0 only \
            if every payment is mined.

            The command pays through the running signer whose URL is in RENCLAVE_SIGNER, or directly with --node and \
            --wallet. It supports EVM chains, Solana and Tron. For Bitcoin and other chains, use renclave wallet sign.
            """,
        examples: [
            "renclave send 2500 USDC --to Northwind --id INV-0007",
            #"renclave send 0.5 ETH --to Northwind --id INV-0008 --note "May rent""#,
            "renclave send 500 USDT --to Acme --id INV-0009 --chain tron",
            "renclave send --file payouts.csv --dry-run",
            "renclave send --file payouts.csv --hold",
            "renclave send --file payouts.csv --correct --yes",
            "renclave send --file payouts.csv --cancel",
            "renclave send --file export.csv --accept Status=Pending --asset USDC",
        ])

    @Argument(help: ArgumentHelp("The amount and its symbol from the rules, such as 2500 USDC.", valueName: "amount"))
    var amount: [String] = []

    @Option(help: ArgumentHelp("The recipient: a name from the rules, or an address.", valueName: "name"))
    var to: String?

    @Option(help: ArgumentHelp("Your unique ID for this payment, such as an invoice number.", valueName: "text"))
    var id: String?

    @Option(help: ArgumentHelp("A note for approvers and the audit log.", valueName: "text"))
    var note: String?

    @Option(
        help: ArgumentHelp(
            "Pay a list of up to \(PaymentList.mostRows) rows, with the columns id, to, amount and optionally note.",
            valueName: "file"),
        completion: .file())
    var file: String?

    @OptionGroup var table: TableOptions

    @Option(help: ArgumentHelp("The asset of every row of the file, such as USDC.", valueName: "symbol"))
    var asset: String?

    @Option(
        help: ArgumentHelp(
            "Let a column differ from the row that an ID was paid for. Can be repeated.", valueName: "heading"))
    var mayDiffer: [String] = []

    @Option(
        help: ArgumentHelp(
            "Let a column repeat the IDs or amounts of other debts, such as staff numbers. Can be repeated.",
            valueName: "heading"))
    var mayRepeat: [String] = []

    @Option(
        help: ArgumentHelp(
            "Confirm that the rows which were paid on or before this day (UTC) aren't new debts.",
            valueName: "YYYY-MM-DD"))
    var paidBy: String?

    @Option(
        name: .customLong("list"),
        help: ArgumentHelp(
            "The name under which approvers see payments together. (default: from the file's name and IDs)",
            valueName: "name"))
    var listName: String?

    @Flag(help: "Hold the payments until people approve them, even if a budget would pay them.")
    var hold = false

    @Flag(help: "Ask approvers again about payments that were rejected with their whole list.")
    var again = false

    @Flag(help: "Replace the amount or recipient of IDs that aren't signed yet. --yes doesn't imply this.")
    var correct = false

    @Flag(help: "Cancel all payments of the list in --file that aren't signed yet.")
    var cancel = false

    @Flag(help: "With --cancel, confirm that the IDs which the signer has never seen aren't mistyped.")
    var neverSent = false

    @Option(help: ArgumentHelp("The address to pay from. (default: the signer's first)", valueName: "address"))
    var from: String?

    @Option(
        help: ArgumentHelp(
            "The chain, such as base, solana or tron. (default: the only one that fits the recipient and the asset)",
            valueName: "name"))
    var chain: String?

    @Flag(help: "Check and show the payments without sending them.")
    var dryRun = false

    @Flag(help: "Pay without asking.")
    var yes = false

    @Option(help: ArgumentHelp("How long to wait for approvals, blocks and the node.", valueName: "seconds"))
    var timeout: UInt32 = 3600

    @Flag(help: "Print one JSON object: the payment, or for a list, payments.")
    var json = false

    @OptionGroup var signer: SignerAccessOptions

    func validate() throws {
        try table.validate(file: file)
        guard listName.map(PaymentList.isName) ?? true else {
            throw ValidationError("--list must be 1 to \(PaymentList.mostNameBytes) bytes of visible text.")
        }
        guard file != nil || asset == nil && mayDiffer.isEmpty && mayRepeat.isEmpty && paidBy == nil else {
            throw ValidationError("--asset, --may-differ, --may-repeat and --paid-by require --file.")
        }
        if let paidBy, Moment(dayOrTime: paidBy)?.rfc3339.prefix(10) != paidBy[...] {
            throw ValidationError("--paid-by must be a day, such as 2026-10-31.")
        }
        guard file != nil || !cancel else {
            throw ValidationError("--cancel requires --file. For one payment, use renclave payments cancel.")
        }
        guard cancel || !neverSent else { throw ValidationError("--never-sent requires --cancel.") }
        guard !cancel || !hold && !again && !correct else {
            throw ValidationError("--cancel can't be combined with --hold, --again or --correct.")
        }
        guard file == nil else {
            guard amount.isEmpty, to == nil, id == nil, note == nil else {
                throw ValidationError(
                    """
                    With --file, the amounts, recipients, IDs and notes come from the list, so leave them off the \
                    command.
                    """)
            }
            return
        }
        guard !amount.isEmpty, to != nil else {
            throw ValidationError("Specify an amount with its symbol, --to and --id, or a list with --file.")
        }
        guard id != nil else {
            throw ValidationError(
                "--id is required. Use a unique ID, such as an invoice number: each ID is paid only once.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var list = try self.list(in: session)
        // People mark the rows that they have paid. Such a mark decides nothing if the journal agrees.
        let marked = try list.unclearColumns == nil ? [] : withOptions(list.exempting { _ in true }).rows
        if marked.isEmpty { try requireClearColumns(of: list, in: session) }
        do {
            return try await signer.withClient(waiting: .total(.seconds(timeout)), onlyCancels: cancel, in: session) {
                client in
                if !marked.isEmpty {
                    let checked = try await client.check(marked, from: from).response.payments
                    let paid = Set(zip(marked, checked).filter { $0.1.payment?.state == .mined }.map { $0.0.number })
                    list = try withOptions(list.exempting { paid.contains($0) })
                }
                guard list.unclearColumns == nil else { throw BadRows(faults: list.faults, openCount: 0) }
                return try await send(list, through: client, in: session)
            }
        } catch  where !cancel && !list.faults.isEmpty && !(error is BadRows) {
            // Without a signer, names and symbols stay unchecked. The faults of the file are known all the same.
            if let failure = error as? CommandFailure { session.output.failure(failure) }
            try requireClearColumns(of: list, in: session)
            throw try failure(of: list.faults, in: session)
        } catch let bad as BadRows {
            try requireClearColumns(of: list, in: session)
            throw try failure(of: bad.faults, besideOpen: bad.openCount, in: session)
        }
    }

    private func requireClearColumns(of list: PaymentList, in session: CommandSession) throws {
        guard let unclear = list.unclearColumns else { return }
        try report(list.faults, in: session)
        throw unclear
    }

    private struct BadRows: Error {
        let faults: [PaymentList.Fault]
        /// Of the rows that an earlier run has submitted.
        let openCount: Int
    }

    private func send(
        _ list: PaymentList, through client: SignerClient, in session: CommandSession
    ) async throws -> CommandStatus {
        let name = listName ?? file.map { list.defaultName(forFile: MemberFiles.isStandardInput($0) ? nil : $0) }
        guard !cancel else { return try await cancelRest(of: list, named: name, through: client, in: session) }
        let hasPerson = session.input.isTerminal && !yes
        let planner = PayoutPlanner(
            list: list, isList: file != nil, sender: from, canAsk: hasPerson && !dryRun,
            mayCorrect: correct || hasPerson, client: client, session: session)
        var terms = ListTerms(name: name, requiresApprovals: hold, sendsAgain: again)
        if correct { terms.corrections = Set(list.rows.map(\.id)) }
        var plan = try await planner.plan(under: terms, isNamed: listName != nil)
        let consent = RowDetails.Consent(mayDiffer: mayDiffer, paidBy: paidBy)
        let earlier = EarlierRows(in: plan, name: name, consent: consent, now: .now)
        let doubts = earlier.faults(ifIDsAreGuessedFrom: list.guessedIDHeading)
        if plan.faults.isEmpty, doubts.isEmpty { plan = try await planner.offeringChoices(for: plan) }
        let names = plan.lists.names(given: listName).union([plan.terms.name].compactMap(\.self))
        guard plan.faults.isEmpty, doubts.isEmpty else {
            var open = 0
            for name in names { open += try await client.waitingPayments(ofList: name).count }
            throw BadRows(faults: (plan.faults + doubts).sorted { $0.row < $1.row }, openCount: open)
        }
        for line in earlier.lines { session.output.remark(line) }
        try await planner.settle(missing: planner.missingRows(in: names), isDryRun: dryRun)
        guard !dryRun else { return try await show(plan, through: client, in: session) }
        return try await pay(plan, through: client, in: session)
    }

    /// Only a dry run asks the node about each row in advance. A payment asks when its turn comes.
    private func show(
        _ given: PayoutPlan, through client: SignerClient, in session: CommandSession
    ) async throws -> CommandStatus {
        var plan = given
        // A correction that a person has yet to confirm would otherwise be a conflict, which no node is asked about.
        var terms = plan.terms
        terms.corrections = Set(plan.items.filter(\.entry.corrects).map(\.row.id))
        let due = plan.items.filter(\.isDue).map(\.row)
        let refusals = try await client.refusals(of: due, from: from, under: terms) {
            session.output.record(.step("checking rows", done: $0, total: due.count))
        }
        plan.record(refusals: refusals)
        try json ? session.output.json(plan.checked.json.line) : session.output.lines(plan.table + plan.lines)
        try plan.requireBalance()
        if let obstacle = plan.checked.obstacle { throw signer.failure(obstacle) }
        return refusals.isEmpty ? .done : .failed
    }

    private func pay(
        _ plan: PayoutPlan, through client: SignerClient, in session: CommandSession
    ) async throws -> CommandStatus {
        let isOpen = plan.hasWork || plan.items.contains { $0.entry.payment?.isOpen == true }
        if plan.hasWork { for line in plan.lines { session.output.remark(line) } }
        // As the journal spells them. The signer gets the new ones with their requests.
        let own = Set(plan.items.compactMap { $0.entry.payment?.id })
        let corrected = plan.items.filter(\.entry.corrects).compactMap { $0.entry.payment?.id }
        if isOpen { try await client.nameWaitingPayments(on: session.output) { !own.contains($0.id ?? "") } }
        if plan.hasWork {
            try plan.requireBalance()
            if let obstacle = plan.checked.obstacle { try await clear(obstacle, through: client, in: session) }
            try Confirmation.demandPossible(isGiven: yes, in: session)
            try Confirmation.ask(plan.question, isGiven: yes, in: session)
        }
        // Otherwise, the budget could pay an open row before its hold or its correction arrives.
        for item in plan.items where item.isDue && item.changesOpenPayment {
            do {
                _ = try await client.pay(item.request, from: item.entry.from, under: plan.terms(of: item))
            } catch let refusal as SignerRefusal where refusal.isOfOnePayment && item.entry.corrects {
                // The payout asks again, and reports the refusal with its row.
            }
        }
        if isOpen { client.carryOn(with: own.subtracting(corrected)) }
        if plan.hasWork, plan.isList {
            session.output.remark(
                "If you interrupt this, payments that were already requested continue. Run it again to pay the rest.")
        }
        var payout = Payout(plan, client: client, access: signer, output: session.output)
        var interruption: (any Error)?
        do {
            try await payout.run()
        } catch {
            interruption = error
        }
        try json ? session.output.json(payout.json.line) : session.output.lines(payout.lines)
        guard let interruption else { return payout.isComplete ? .done : .failed }
        session.output.remark(
            "Stopped before finishing. Run the command again: it only pays what hasn't been paid yet.")
        throw interruption
    }

    private func cancelRest(
        of list: PaymentList, named name: String?, through client: SignerClient, in session: CommandSession
    ) async throws -> CommandStatus {
        var work = try await ListCancellation(
            planning: list, from: from, named: name, isNamed: listName != nil, trustsUnknownIDs: neverSent,
            through: client)
        let question = work.question
        var interruption: (any Error)?
        if let question, !dryRun {
            for line in work.lines(isPlan: true) { session.output.remark(line) }
            try Confirmation.demandPossible(isGiven: yes, in: session)
            try Confirmation.ask(question, isGiven: yes, in: session)
            do { try await work.run(through: client) } catch { interruption = error }
        }
        try json ? session.output.json(work.json.line) : session.output.lines(work.lines(isPlan: dryRun))
        if question == nil { session.output.remark("Nothing was cancelled this time.") }
        for hint in work.inboxHints { session.output.remark(hint) }
        guard let interruption else { return (dryRun ? !work.hasFaults : work.isComplete) ? .done : .failed }
        session.output.remark("Stopped before finishing. Run the command again to cancel the rest.")
        throw interruption
    }

    /// Only a person may vouch for the journal: `--yes` would turn a lost journal into a second payment of the list.
    private func clear(_ obstacle: SignerRefusal, through client: SignerClient, in session: CommandSession) async throws
    {
        let isOfJournal = obstacle.needsConfirmation && !obstacle.isOfMissingLog && !obstacle.isOfOutsideAccess
        guard isOfJournal, session.input.isTerminal, !yes else { throw obstacle }
        for line in [obstacle.sentence, SignerAccessOptions.doubt] { session.output.remark(line) }
        try Confirmation.ask(SignerAccessOptions.question, isGiven: false, in: session)
        _ = try await client.confirm(remarkingOn: session.output)
    }

    private func report(_ faults: [PaymentList.Fault], in session: CommandSession) throws {
        if json { try session.output.json(JSONValue.fields(["errors": .array(faults.map(\.json))]).line) }
    }

    /// Names every bad row.
    private func failure(
        of faults: [PaymentList.Fault], besideOpen open: Int = 0, in session: CommandSession
    ) throws -> CommandFailure {
        try report(faults, in: session)
        guard file != nil else { return .failed("\(faults.map(\.sentence).joined(separator: " ")) Nothing was paid.") }
        for fault in faults { session.output.remark("Row \(fault.row): \(fault.sentence)") }
        let count = Set(faults.map(\.row)).count
        let earlier = ", and \(RowSummary.count(open, "earlier row")) \(open == 1 ? "is" : "are") still open"
        return .failed(
            "The list has \(RowSummary.count(count, "invalid row")). Nothing was paid\(open > 0 ? earlier : "").")
    }

    private func list(in session: CommandSession) throws -> PaymentList {
        guard let file else { return try withOptions(singlePayment()) }
        let contents = try table.contents(of: file, in: session)
        return try withOptions(PaymentList(file: contents, choices: table.choices(), asset: asset, isToCancel: cancel))
    }

    private func withOptions(_ given: PaymentList) -> PaymentList {
        var list = given
        list.allowRepeats(under: mayRepeat)
        if let chain { list.require(chain: chain) }
        return list
    }

    private func singlePayment() throws(CommandFailure) -> PaymentList {
        let written = amount.joined(separator: " ")
        do {
            let amount = try TypedAmount(written).text
            return PaymentList(id: id ?? "", to: to ?? "", amount: amount, note: note)
        } catch {
            throw .misuse("The amount \(written.shown) \(error.words).")
        }
    }
}
