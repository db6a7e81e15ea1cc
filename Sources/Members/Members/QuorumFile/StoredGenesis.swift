// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
package import Session
package import TextFormats

/// A gateway's answer to a genesis, unchanged, and what it says.
package struct StoredGenesis: Sendable {
    package let json: JSONValue
    let fields: CeremonyAnswer
    package let record: GenesisRecord
    package let manifest: CheckedManifest
    /// The share commitments, read and unchanged.
    package let answer: (commitments: ShareCommitments, text: [UInt8])

    /// - Throws: ``CommandFailure`` for anything but a complete and consistent answer.
    package init(_ bytes: [UInt8]) throws(CommandFailure) {
        try self.init(bytes, otherwise: .noQuorumFile)
    }

    /// - Parameter failure: for bytes that are no genesis at all.
    init(_ bytes: [UInt8], otherwise failure: CommandFailure) throws(CommandFailure) {
        guard let json = try? JSONValue(parsing: bytes) else { throw failure }
        fields = try CeremonyAnswer(bytes)
        record = try GenesisRecord(fields)
        guard let manifest = record.manifest, let commitments = fields.commitments, let text = fields.commitmentsText
        else { throw failure }
        self.json = json
        self.manifest = manifest
        answer = (commitments, text)
    }

    /// The recovery key, which opens the whole quorum key; nil if the ceremony had no such key.
    package var recoveryKey: [UInt8]? {
        guard case .key(let key) = record.recoveryKey else { return nil }
        return key
    }
}

extension CommandFailure {
    /// A file of another kind, or a damaged one.
    static var noQuorumFile: Self {
        .failed(
            "This is not a quorum file, or it is damaged.",
            hint: "Ask another member for their copy. To create a new quorum file, use renclave ceremony start.")
    }
}
