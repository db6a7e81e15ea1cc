// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import InboxLists
import Members
import Session
import TextFormats

/// Something in the inbox, unchecked.
enum InboxSubject {
    case request(InboxEntry)
    case proposal(RulesProposal)
    /// With a group if the user has given that group's ID, which stands for its exact texts.
    case list(InboxList, PaymentGroup?, reported: ReportedList?)
}

/// How a user names something in the inbox.
struct InboxSubjectOptions: ParsableArguments {
    @Argument(help: "The ID of a request, list or proposal, or its first few digits, or a payment ID.")
    var id: String?

    @Option(help: ArgumentHelp("Instead of an ID, the name of a list of payments.", valueName: "name"))
    var list: String?

    @Option(help: ArgumentHelp("Instead of an ID, a payment ID that has only hexadecimal digits.", valueName: "id"))
    var payment: String?

    /// Digits always name a request. Otherwise, anyone could give a payment the ID of the request that a person means.
    var paymentID: String? {
        guard let id else { return payment }
        return id.allSatisfy { $0.isASCII && $0.isHexDigit } ? nil : id
    }

    func validate() throws {
        guard [id, list, payment].count(where: { $0 != nil }) == 1 else {
            throw ValidationError("Specify an ID, --list or --payment. To list the IDs, run: renclave inbox")
        }
        if let id, paymentID == nil { try InboxIdentifier.requireDigits(id) }
    }

    func fetch(from address: GatewayAddress, in session: CommandSession) async throws -> InboxSubject {
        let (entries, proposals) = try await GatewayClient.withClients(of: [address], in: session) {
            (try await $0[0].inbox(), try await $0[0].proposals())
        }
        if let paymentID { return .request(try Self.request(ofPayment: paymentID, among: entries)) }
        let lists = InboxList.all(in: entries)
        let reports = await ListReports(of: lists, at: address, in: session)
        func subject(_ list: InboxList, _ group: PaymentGroup?) -> InboxSubject {
            .list(list, group, reported: reports[list.caller, list.name])
        }
        guard let digits = id?.lowercased() else { return subject(try named(among: lists), nil) }
        var found = [try proposals.proposal(beginningWith: digits)].compactMap { $0.map(InboxSubject.proposal) }
        for list in lists {
            if list.identifier.hasPrefix(digits) { found.append(subject(list, nil)) }
            found += list.groups.filter { $0.identifier.hasPrefix(digits) }.map { subject(list, $0) }
        }
        let isRequest = entries.contains { $0.name.hasPrefix(digits) }
        if found.isEmpty, !isRequest, let id, entries.contains(where: { $0.text.paymentID == id }) {
            throw CommandFailure.failed(
                "No request's ID begins with \(id), but a payment has that ID.", hint: "Name it with --payment \(id)")
        }
        guard let first = found.first else { return .request(try entries.entry(beginningWith: digits)) }
        guard found.count == 1, !isRequest else {
            throw CommandFailure.severalIdentifiers(beginningWith: digits)
        }
        return first
    }

    /// A payment that was corrected or sent again also has requests that have ended.
    private static func request(ofPayment id: String, among entries: [InboxEntry]) throws(CommandFailure) -> InboxEntry
    {
        let all = entries.filter { $0.text.paymentID == id }
        let open = all.filter { $0.state == .waiting || $0.state == .approved }
        let found = open.isEmpty ? all : open
        guard found.count == 1 else {
            throw .failed(
                found.isEmpty ? "The inbox has no payment with this ID." : "Several requests have this payment ID.",
                hint: "To see the requests and their IDs, run: renclave inbox --all")
        }
        return found[0]
    }

    private func named(among lists: [InboxList]) throws(CommandFailure) -> InboxList {
        let found = lists.filter { $0.name == list }
        guard found.count == 1 else {
            throw .failed(
                found.isEmpty ? "The inbox has no list with this name." : "Several callers have a list with this name.",
                hint: "To see the lists and their IDs, run: renclave inbox")
        }
        return found[0]
    }
}

extension ListReports {
    /// People must be able to decide without them, and the screen then says that a list may have more rows.
    init(of lists: [InboxList], at address: GatewayAddress, in session: CommandSession) async {
        self.init()
        guard !lists.isEmpty else { return }
        self = (try? await GatewayClient.withClient(of: address, in: session) { try await $0.listReports() }) ?? self
    }
}

extension InboxList {
    /// For `--json`. The tool computes all of it from the requests.
    var json: JSONValue {
        func names(_ entries: [InboxEntry]) -> JSONValue { .array(entries.map { .string($0.name) }) }
        func json(_ group: PaymentGroup) -> JSONValue? {
            guard !group.rows.isEmpty else { return nil }
            let totals = group.totals.map {
                JSONValue.fields([
                    "chain": .string($0.asset.chain), "amount": .string("\($0.amount) \($0.asset.symbol)"),
                ])
            }
            return .fields([
                "id": .string(group.identifier), "totals": .array(totals), "requests": names(group.rows.map(\.entry)),
            ])
        }
        return .fields([
            "id": .string(identifier), "name": .string(name), "caller": .string(caller), "payments": json(ordinary),
            "maybe_signed": json(warned), "exceptions": names(exceptions.map(\.entry)),
        ])
    }
}
