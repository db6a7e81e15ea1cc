// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Logging
import ProcessStart

/// The file of one ``StoreKind``. If it can't be opened, it is empty and has a fault.
protocol StoreFile: Sendable {
    var kind: StoreKind { get }
    var faults: [FileFault] { get }
}

/// The `errno` of a failed write.
struct WriteFailure: Error, CustomStringConvertible {
    let number: Int32

    var description: String { SystemError(number).description }
}

/// The store's files next to `AUDIT_FILE`. They are opened before the sandbox forbids that.
struct StoreFiles: Sendable {
    let freezes: MirroredFile<KeptFreezes>
    /// What an earlier release has left in `AUDIT_FILE.freeze`.
    let releasedFreezes: [SignedText]
    let inbox: MirroredFile<StoredInbox>
    let proposals: MirroredFile<ProposalList>
    let uploads: MirroredFile<UploadList>
    let peerUploads: MirroredFile<UploadList>
    let earlierRules: AppendedFile<RulesIndex.Version>
    let warnings: MirroredFile<SentWarnings>
    let endedTokens: MirroredFile<EndedTokens>
    /// What to log about the faults, once there is a logger.
    private(set) var reports: [(level: Logger.Level, message: String)] = []

    var all: [any StoreFile] {
        [freezes, inbox, proposals, uploads, peerUploads, earlierRules, warnings, endedTokens]
    }

    /// - Throws: if a kind's loss prevents a start.
    init(beside auditFile: String) throws(FileProblem) {
        freezes = MirroredFile(.freezes, beside: auditFile)
        releasedFreezes = try ReleasedFreezeFile.texts(in: "\(auditFile).freeze")
        inbox = MirroredFile(.inbox, beside: auditFile)
        proposals = MirroredFile(.proposals, beside: auditFile)
        uploads = MirroredFile(.uploads, beside: auditFile)
        peerUploads = MirroredFile(.peerUploads, beside: auditFile)
        earlierRules = AppendedFile(.earlierRules, beside: auditFile)
        warnings = MirroredFile(.warnings, beside: auditFile)
        endedTokens = MirroredFile(.endedTokens, beside: auditFile)
        for file in all {
            guard let saving = file.kind.saving else { continue }
            for fault in file.faults { reports.append(try saving.report(of: fault)) }
        }
    }
}
