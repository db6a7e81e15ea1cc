// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
package import Quorum
import QuotedText
package import Session
package import TextFormats

/// The files of a ceremony, with which a restarted enclave gets the same key again. None of them is secret.
package struct CeremonyDirectory: Sendable {
    /// The saved result of a genesis.
    package struct Contents: Sendable {
        package let record: GenesisRecord
        /// The newest manifest; it may be newer than the genesis.
        package let manifest: OfferedManifest
        /// Unchanged, as the gateway gave them.
        package let commitments: [UInt8]
    }

    private static let genesis = "genesis.json"
    private static let manifest = "manifest.json"
    private static let commitments = "commitments.json"
    private static let key = "key.json"

    package let path: String

    package init(path: String) {
        self.path = path
    }

    /// The existing files, which a new ceremony would replace.
    package var present: [String] {
        [Self.genesis, Self.manifest, Self.commitments, Self.key].map(path(of:)).filter(MemberFiles.exists)
    }

    /// The file of the unchanged answer to the genesis.
    package var genesisPath: String { path(of: Self.genesis) }

    /// Saves the manifest and the commitments of a genesis.
    package func save(
        _ envelope: ManifestEnvelope,
        commitments: [UInt8],
        force: Bool,
        remarkingOn output: any Reporter
    ) throws(CommandFailure) {
        let batch = FileBatch(force: force, remarkingOn: output)
        try batch.stage(envelope.encoded().span, for: path(of: Self.manifest), mode: 0o644)
        try batch.stage(commitments.span, for: path(of: Self.commitments), mode: 0o644)
        try batch.publish()
    }

    /// Saves the enclave's first report of the key.
    package func save(_ report: EnclaveKeyReport, remarkingOn output: any Reporter) throws(CommandFailure) {
        try FileBatch.write(
            report.saved.compact().span, to: path(of: Self.key), mode: 0o644, force: true, remarkingOn: output)
    }

    /// Reads the saved result of a genesis.
    package func read(in session: any ToolSession) throws(CommandFailure) -> Contents {
        let answer = try MemberFiles.read(path(of: Self.genesis), "genesis", in: session)
        let manifest = try OfferedManifest.read(path(of: Self.manifest), in: session)
        let record = try GenesisRecord(reading: answer)
        guard record.quorumKey.bytes == manifest.manifest.namespace.quorumKey else {
            throw .failed(
                """
                The manifest and the genesis in \(path.quoted) have different quorum keys. Restore both files from the \
                same ceremony.
                """)
        }
        return Contents(record: record, manifest: manifest, commitments: try commitments(beside: answer, in: session))
    }

    /// Reads the commitments from their file, or else from the answer to the genesis.
    private func commitments(beside answer: [UInt8], in session: any ToolSession) throws(CommandFailure) -> [UInt8] {
        let file = path(of: Self.commitments)
        if !MemberFiles.exists(file), let answered = try CeremonyAnswer(answer).commitmentsText { return answered }
        return try MemberFiles.read(file, "share commitments", in: session)
    }

    /// The saved report of the key; nil if the ceremony ended earlier.
    package func key(in session: any ToolSession) throws(CommandFailure) -> JSONValue? {
        guard MemberFiles.exists(path(of: Self.key)) else { return nil }
        let bytes = try MemberFiles.read(path(of: Self.key), "key check", in: session)
        guard let json = try? JSONValue(parsing: bytes) else {
            throw .failed(
                """
                The key check in \(path(of: Self.key).quoted) cannot be read. Restore that file from another copy of \
                the directory.
                """)
        }
        return json
    }

    private func path(of name: String) -> String {
        Directory.path(of: name, in: path)
    }
}
