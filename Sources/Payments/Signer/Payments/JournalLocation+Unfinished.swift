// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PaymentJournal
import SignerAPI

extension JournalLocation {
    /// The payments that a signer would continue. A folder without a journal, or with a moved one, has none.
    package func unfinishedPayments() async throws -> [ReportedPayment] {
        if case .folder(let path) = self {
            let folder = JournalFolder(path: path)
            guard folder.mayHaveFile, !folder.isMoved else { return [] }
        }
        let journal = try JournalReader(at: self)
        return try await ReportedPayment.unfinished { state in
            try ReportedPayment.list(
                in: await journal.list(state: state, before: nil, limit: SignerClient.longestPage))
        }
    }
}

extension ReportedPayment {
    /// The payments that a signer would continue, from a function that lists the payments in a state.
    static func unfinished(listing: (String) async throws -> [ReportedPayment]) async throws -> [ReportedPayment] {
        var open: [ReportedPayment] = []
        for state in StateName.open { open += try await listing(state.rawValue) }
        return open.filter { $0.goesOn || $0.state != .waiting }
    }
}
