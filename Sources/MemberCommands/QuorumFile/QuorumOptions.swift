// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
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

    /// The newest manifest that the members stand behind; nil if no file is named.
    func manifest(in session: CommandSession) throws(CommandFailure) -> CheckedManifest? {
        try manifests(in: session).last
    }

    /// All manifests that the members stand behind, the oldest first.
    func manifests(in session: CommandSession) throws(CommandFailure) -> [CheckedManifest] {
        guard let path = path(in: session) else { return [] }
        let bytes = try MemberFiles.read(path, "manifest", in: session)
        guard let file = try? QuorumFile(bytes, in: session) else { return [try OfferedManifest(bytes).checked()] }
        return file.confirmed.dropLast().map(\.checked) + [file.presentManifest(in: session).checked]
    }

    /// The file that the option or the environment names.
    func path(in session: CommandSession) -> String? { quorum ?? session.environment(Self.variable) }
}
