// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditReports
import QuotedText
package import Session

/// The two files of a statement, `NAME.html` and `NAME.csv`. They replace only an earlier statement.
package struct StatementFiles: Sendable {
    private let pagePath: String
    private let tablePath: String

    /// Refuses other files at both paths, before a long reconciliation begins.
    package init(named name: String) throws(CommandFailure) {
        pagePath = "\(name).html"
        tablePath = "\(name).csv"
        _ = try earlierFiles()
    }

    /// Writes both files completely before it replaces either.
    package func write(_ result: Reconciliation, ofQuorum quorum: String, as form: CSVForm) throws {
        let page = try StagedFile(for: pagePath, mode: 0o600)
        let table = try StagedFile(for: tablePath, mode: 0o600)
        try StatementPage(result: result, file: page).write(quorum: quorum)
        try result.writeCSV(as: form, to: table)
        for file in [page, table] { try file.finish() }
        let earlier = try earlierFiles()
        for file in [page, table] { try file.publish(replacing: earlier.contains(file.path)) }
    }

    /// The paths that have an earlier statement.
    private func earlierFiles() throws(CommandFailure) -> [String] {
        // A table to which someone has added a column is their work, so the whole header must match.
        let headers = [CSVForm.plain, .spreadsheet, .decimalComma].flatMap { form in
            [true, false].map { Reconciliation.csvHeader(in: form, withDeposits: $0) }
        }
        var earlier: [String] = []
        for (path, openings) in [(tablePath, headers), (pagePath, [StatementPage.opening])] {
            try MemberFiles.demandReplaceable(path)
            switch ExistingFile(at: path, isOwn: { start in openings.contains { start.starts(with: $0.utf8) } }) {
            case .absent: break
            case .ownOutput: earlier.append(path)
            case .other:
                throw .failed(
                    "\(path.quoted) already exists, and isn't an earlier statement. The statement wasn't written.",
                    hint: "Move that file, or choose a different name.")
            }
        }
        return earlier
    }
}
