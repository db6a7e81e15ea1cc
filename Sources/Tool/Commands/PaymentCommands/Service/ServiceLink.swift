// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import GatewayAccess
import Glibc
import QuotedText
import Session
import TextFormats

/// The file `signer.url` beside a caller's profile. It leads the caller's commands to their service, so that they don't
/// pay from a second journal.
struct ServiceLink {
    let path: String

    init(ofProfile name: String, in session: CommandSession) throws(CommandFailure) {
        let folder = StagedFile.directory(of: try Profiles(in: session).path(of: name))
        path = Directory.path(of: "signer.url", in: folder)
    }

    /// nil without a service, and for a command that is meant for another journal or another caller.
    ///
    /// - Parameter caller: the value of `--caller`.
    init?(caller: String? = nil, in session: CommandSession) throws(CommandFailure) {
        let profiles = Profiles(in: session)
        let hasAny = profiles.names.contains { (try? ServiceLink(ofProfile: $0, in: session))?.exists == true }
        guard hasAny, session.environment(JournalOptions.stateVariable)?.isEmpty != false,
            let profile = try profiles.current()
        else { return nil }
        if let named = caller ?? session.environment("RENCLAVE_CALLER") {
            guard named.split(separator: "/").last == profiles.callerKey?.split(separator: "/").last else { return nil }
        }
        try self.init(ofProfile: profile.name, in: session)
        guard exists else { return nil }
    }

    var exists: Bool { MemberFiles.exists(path) }

    /// For a command that would use this user's own journal.
    var secondJournal: CommandFailure {
        .refused(
            "Your signer runs as a service, which keeps this caller's journal. Nothing was done.",
            details: [
                .hint("Omit the node, wallet and fee options, and the command uses the service."),
                .init(label: "note", text: "To work on a journal, name it with --state."),
                .init(label: "note", text: "If you have removed the service: rm \(path.shellWord)"),
            ])
    }

    func url(in session: CommandSession) throws(CommandFailure) -> String {
        MemberFiles.warnIfOpenToOthers(path, "signer's URL", in: session)
        guard let url = SavedText.word(in: try MemberFiles.read(path, "signer's URL", in: session)) else {
            throw .failed("\(path) doesn't contain one URL.", hint: "To write it again, run: sudo renclave service")
        }
        return url
    }

    /// - Parameter url: nil removes the file.
    func write(_ url: String?) throws(CommandFailure) {
        guard let url else {
            // The path is copied for the call.
            guard unsafe unlink(path) == 0 || errno == ENOENT else { throw .system("\(path) cannot be removed", errno) }
            return
        }
        let line = Array("\(url)\n".utf8)
        try StagedFile(line.span, for: path, mode: 0o600).publish(replacing: true)
    }
}
