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
        func isOfService(_ payment: ReportedPayment) -> Bool { served.include(on: payment.chain, from: payment.from) }
        let unfinished = try await JournalLocation.folder(path).unfinishedPayments()
        let newest = try JournalReader(at: .folder(path)).list(
            PaymentSelection(limit: PaymentSelection.limits.upperBound))
        guard (unfinished + newest.payments).contains(where: isOfService) else { return nil }
        folder = path
        openIDs = unfinished.filter(isOfService).map { $0.handle ?? "" }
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
