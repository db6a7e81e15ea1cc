// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What can explain a flaw in an audit log without anyone having tampered with it.
package enum HarmlessCause: Sendable {
    /// The flaw would vanish if an earlier file were read first.
    case missingEarlierFile
    case unfinishedBatch
    case outdatedQuorumFile

    var hint: String {
        switch self {
        case .missingEarlierFile:
            """
            Pass this instance's earlier log files first. If you archived them, add --archive FOLDER, or start later \
            with --since. If a line is damaged, use a copy in which it is intact.
            """
        case .unfinishedBatch:
            """
            If the gateway is running, try again. If it crashed, it removes these lines the next time it starts. \
            Otherwise, the file has been truncated.
            """
        case .outdatedQuorumFile:
            "After an upgrade or a change of machines, use the members' latest quorum file, or put the gateway's "
                + "AUDIT_FILE.uploads beside this log. If that doesn't help, leave the log unchanged and compare it "
                + "with your copies."
        }
    }
}
