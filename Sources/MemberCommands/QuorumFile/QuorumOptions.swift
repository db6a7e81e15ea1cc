// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Quorum

/// The user's own copy of the quorum file, with which a command compares what it is told.
struct QuorumOptions: ParsableArguments {
    private static let variable = "RENCLAVE_QUORUM"

    @Option(
        name: [.long, .customLong("manifest")],
        help: ArgumentHelp(
            "Your quorum file or manifest. (default: \(variable))", valueName: "file"),
        completion: .file())
    var quorum: String?

    static var missing: CommandFailure {
        .misuse("Name your quorum file with --quorum or in \(variable), so that the enclave can be verified.")
    }

    /// The newest manifest; nil if no file is named.
    func manifest(in session: CommandSession) throws(CommandFailure) -> CheckedManifest? {
        try manifests(in: session).last
    }

    /// All manifests in the file, the oldest first.
    func manifests(in session: CommandSession) throws(CommandFailure) -> [CheckedManifest] {
        guard let path = quorum ?? session.environment(Self.variable) else { return [] }
        let bytes = try MemberFiles.read(path, "manifest", in: session)
        if let file = try? QuorumFile(bytes) { return file.manifests.map(\.checked) }
        return [try OfferedManifest(bytes).checked()]
    }
}
