// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Session

/// Reads a journal without a signer and without a node, also while a signer uses it.
package struct JournalReader: Sendable {
    private let folder: JournalFolder

    /// - Parameter directory: as in `--state`.
    package init(directory: String) throws(CommandFailure) {
        folder = JournalFolder(path: directory)
        guard folder.mayHaveFile else {
            throw .failed(
                "There is no journal in \(directory.quoted).",
                hint: "Name the signer's folder with --state, or the running signer with --signer.")
        }
    }

    /// The response of `GET payments`.
    package func list(state: String?, before: Int64?, limit: Int) async throws -> [UInt8] {
        try read { try $0.list(PaymentSelection(state: state, before: before, limit: Int64(limit)), caller: nil) }
    }

    /// The response of `GET payments/ID`.
    package func show(_ identifier: String) async throws -> [UInt8] {
        try read { try $0.report(on: identifier, caller: nil).json }
    }

    private func read(_ work: (Records) throws -> WrittenJSON) throws(CommandFailure) -> [UInt8] {
        do {
            let database = try Database(folder.file)
            try JournalSchema.requireOwn(database)
            return try database.transaction(writes: false) { try work(Records(database: database)).bytes }
        } catch let fault as JournalFault {
            throw .failed("The journal \(folder.file) \(fault.words).", hint: fault.hint)
        } catch {
            throw .failed(SignerError(error).sentence)
        }
    }
}
