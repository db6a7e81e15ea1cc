// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension JournalLocation {
    /// The payments that a signer would continue. A folder without a journal has none.
    package func unfinishedPayments() async throws -> [ReportedPayment] {
        if case .folder(let path) = self, !JournalFolder(path: path).mayHaveFile { return [] }
        let journal = try JournalReader(at: self)
        var open: [ReportedPayment] = []
        for state in StateName.open {
            let page = try await journal.list(state: state.rawValue, before: nil, limit: SignerClient.longestPage)
            open += try ReportedPayment.list(in: page)
        }
        return open.filter { $0.goesOn || $0.state != .waiting }
    }
}
