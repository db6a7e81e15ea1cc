// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import CommandKit
import Glibc
import Operations
import PaymentJournal
import QuotedText
import Session
import SignerAPI

/// The user's own journal, from which a caller has paid before it had a service.
struct EarlierJournal {
    private let folder: String
    /// The IDs of its open payments that the service could have made.
    private let openIDs: [String]

    /// nil if it has no payment that the service could have made.
    init?(with served: ServedPayments, in session: CommandSession) async throws {
        guard let path = JournalOptions.usualFolder(in: session) else { return nil }
        let files = JournalFolder(path: path)
        guard files.mayHaveFile, !files.isMoved else { return nil }
        let journal = try JournalReader(at: .folder(path))
        guard try !Self.newestPayments(in: nil, of: journal, among: served).isEmpty else { return nil }
        folder = path
        let open = try await ReportedPayment.unfinished { selection in
            try Self.allPayments(in: selection.state, of: journal, among: served)
        }
        openIDs = open.map { $0.handle ?? "" }
    }

    /// The first page that has any of the service's. A rehearsal's payments can fill whole pages before it.
    private static func newestPayments(
        in state: StateName?, before start: Int64? = nil, of journal: JournalReader, among served: ServedPayments
    ) throws -> [ReportedPayment] {
        var before = start
        while true {
            let selection = PaymentSelection(state: state, before: before, limit: PaymentSelection.limits.upperBound)
            let page = try journal.list(selection).payments
            let own = page.filter { served.include(on: $0.chain, from: $0.from) }
            guard own.isEmpty, let last = page.last else { return own }
            before = last.number
        }
    }

    private static func allPayments(
        in state: StateName?, of journal: JournalReader, among served: ServedPayments
    ) throws -> [ReportedPayment] {
        var all: [ReportedPayment] = []
        while true {
            let page = try newestPayments(in: state, before: all.last?.number, of: journal, among: served)
            if page.isEmpty { return all }
            all += page
        }
    }

    /// The service would either forget such a payment, or send one that its sender has given up.
    func requireNoOpenPayments() throws(CommandFailure) {
        guard !openIDs.isEmpty else { return }
        let names = openIDs.prefix(5).map(\.quoted).joined(separator: ", ")
        throw .failed(
            "This caller has sent payments without the service that are still open: \(names). Nothing was changed.",
            hint: "Repeat their renclave send until they finish, or cancel them. To list them: renclave payments")
    }

    /// A backup, which has no name on the disk.
    func copy() throws -> ReadableFile {
        let path = Directory.path(of: "for-service.sqlite", in: folder)
        try JournalReader(at: .folder(folder)).backUp(to: path).file.publish(replacing: true)
        // The path is copied for the call.
        defer { unsafe unlink(path) }
        do {
            return try ReadableFile(path)
        } catch {
            throw error.failure(of: "The journal's copy")
        }
    }
}
