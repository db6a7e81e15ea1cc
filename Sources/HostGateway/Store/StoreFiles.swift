// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc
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
    /// Their hashes again, in `API_TOKENS_FILE.state`, so that they last as long as the tokens do, whatever happens to
    /// the log's directory. nil without that directory.
    let endedHashes: MirroredFile<EndedTokens>?
    /// What to log about the faults, once there is a logger.
    private(set) var reports: [(level: Logger.Level, message: String)] = []

    var all: [any StoreFile] {
        [freezes, inbox, proposals, uploads, peerUploads, earlierRules, warnings, endedTokens]
    }

    /// - Throws: if a kind's loss prevents a start.
    init(beside auditFile: String, tokensFile: String? = nil) throws(FileProblem) {
        freezes = MirroredFile(.freezes, beside: auditFile)
        releasedFreezes = try ReleasedFreezeFile.texts(in: "\(auditFile).freeze")
        inbox = MirroredFile(.inbox, beside: auditFile)
        proposals = MirroredFile(.proposals, beside: auditFile)
        uploads = MirroredFile(.uploads, beside: auditFile)
        peerUploads = MirroredFile(.peerUploads, beside: auditFile)
        earlierRules = AppendedFile(.earlierRules, beside: auditFile)
        warnings = MirroredFile(.warnings, beside: auditFile)
        endedTokens = MirroredFile(.endedTokens, beside: auditFile)
        if let tokensFile, unsafe access("\(tokensFile).state", F_OK) == 0 {
            endedHashes = MirroredFile<EndedTokens>(.endedTokens, beside: "\(tokensFile).state/tokens")
        } else {
            endedHashes = nil
        }
        if endedHashes?.faults.isEmpty == false {
            let message =
                "a file in API_TOKENS_FILE.state is damaged or cannot be opened; check that the gateway's user can "
                + "write to that directory"
            reports.append((level: .warning, message: message))
        }
        for file in all {
            guard let saving = file.kind.saving else { continue }
            for fault in file.faults { reports.append(try saving.report(of: fault)) }
        }
    }
}
