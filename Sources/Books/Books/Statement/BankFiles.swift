// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditReports
import Glibc
import Intent
import Networks
import QuotedText
package import Session
import TextFormats

/// The folder of `--bank-csv`, with a bank statement for each named wallet and asset.
///
/// An importer books every row, so the verdict is in each file's name, and the details are in `result.txt`.
package struct BankFiles: Sendable {
    /// The layouts, by the names of their folders.
    private enum Importer: String, CaseIterable {
        case xero, quickbooks

        var header: String {
            switch self {
            case .xero: "Date,Amount,Payee,Description,Reference\r\n"
            case .quickbooks: "Date,Description,Amount\r\n"
            }
        }

        func text(of line: BankLine, in zone: TimeZone) -> String {
            let date = zone.text(line.time).prefix(10).split(separator: "-").reversed().joined(separator: "/")
            let cells: [CSVForm.Cell] =
                switch self {
                case .xero: [.number(line.amount), cell([line.payee]), cell(line.details), cell([line.reference])]
                case .quickbooks: [cell([line.payee, line.reference] + line.details), .number(line.amount)]
                }
            return CSVForm.plain.line([.plain(date)] + cells) + "\r\n"
        }

        /// An invoice number must stay as it is, but nothing may begin like a formula.
        private func cell(_ parts: [String?]) -> CSVForm.Cell {
            let text = parts.compactMap(\.self).joined(separator: " - ").cut(toScalars: 250)
            return text.first?.isNumber == true ? .plain(text) : .text(text)
        }
    }

    /// QuickBooks accepts 1,000 lines and 350 KB in one upload.
    private static let (mostRows, mostBytes) = (999, 340_000)
    private static let (resultName, opening) = ("result.txt", "Bank files from renclave audit reconcile\n")

    private let folder: String

    /// Refuses a folder with other files, before a long reconciliation begins.
    package init(in folder: String) throws(CommandFailure) {
        self.folder = folder
        _ = try earlierFiles()
        for importer in Importer.allCases { try Directory.make(path(importer.rawValue)) }
    }

    private func path(_ name: String) -> String { Directory.path(of: name, in: folder) }

    /// Replaces all earlier bank files, so that none with another verdict or period remains.
    package func write(_ result: Reconciliation) throws {
        // The folder itself may be that of the evidence, which this process has locked.
        let lock = try FileLock(directoryOf: path("\(Importer.xero.rawValue)/."))
        defer { lock.release() }
        // The path is copied for the call.
        for path in try earlierFiles() where unsafe unlink(path) != 0 {
            throw CommandFailure.system("\(path) cannot be replaced", errno)
        }
        var report = [result.periodSentence, result.conclusion] + result.coverage + result.findings.map(\.line) + [""]
        let verdict = result.verdict
        for account in result.chains.flatMap({ $0.bankAccounts(in: result.period) }) {
            report.append(account.summary)
            for importer in Importer.allCases {
                let parts = Self.parts(of: account.lines.map { importer.text(of: $0, in: result.scope.timeZone) })
                for (index, part) in parts.enumerated() {
                    let number = parts.count > 1 ? ".\(index + 1)-of-\(parts.count)" : ""
                    let name = "\(importer.rawValue)/\(account.name)\(number).\(verdict.rawValue).csv"
                    try write(importer.header + part, to: name)
                }
            }
        }
        try write(Self.opening + report.map { TerminalText.printable($0) + "\n" }.joined(), to: Self.resultName)
    }

    private static func parts(of rows: [String]) -> [String] {
        var (parts, count) = ([""], 0)
        for row in rows {
            if count == mostRows || parts[parts.count - 1].utf8.count + row.utf8.count > mostBytes {
                parts.append("")
                count = 0
            }
            parts[parts.count - 1] += row
            count += 1
        }
        return parts
    }

    private func write(_ text: String, to name: String) throws(CommandFailure) {
        let file = try StagedFile(for: path(name), mode: 0o600)
        try file.write(text)
        try file.publish(replacing: false)
    }

    private func earlierFiles() throws(CommandFailure) -> [String] {
        var files = MemberFiles.exists(path(Self.resultName)) ? [(path(Self.resultName), Self.opening)] : []
        for importer in Importer.allCases {
            let names = Directory.files(in: path(importer.rawValue)).filter { name in
                Reconciliation.Verdict.allCases.contains { name.hasSuffix(".\($0.rawValue).csv") }
            }
            files += names.map { (path("\(importer.rawValue)/\($0)"), importer.header) }
        }
        for (path, start) in files where ExistingFile(at: path, isOwn: { $0.starts(with: start.utf8) }) == .other {
            throw .failed(
                "\(path.quoted) already exists, and isn't an earlier bank file.",
                hint: "Move that file, or pass a different directory to --bank-csv.")
        }
        return files.map(\.0)
    }
}
