// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave join` with the invitation of a paying program. Its secret key is created here, and never leaves.
struct CallerJoining {
    let profile: Profile
    let invitation: Invitation
    let comparison: ComparisonOptions
    let session: CommandSession

    func run(json: Bool) async throws {
        let path = try Profiles(in: session).callerKeyPath(in: profile.name, name: invitation.name)
        let caller = try CommandFailure.explaining {
            if !MemberFiles.exists(path) { try CallerKey(name: invitation.name).save(to: path, in: session) }
            return JoinedCaller(name: invitation.name, point: try CallerKey(file: path, in: session).point())
        }
        let uploads = try await GatewayClient.withClient(of: invitation.address, in: session) {
            try await $0.upload(.callerKey, named: caller.name, caller.entry.line)
            return try await $0.uploads()
        }
        let hasFile = try profile.quorum != nil || takeQuorumFile(from: uploads)
        if json {
            let fields: JSONValue = .fields([
                "secret_file": .string(path), "public_key": caller.entry.member("public_key"),
                "words": .string(caller.words.text),
            ])
            try session.output.json(fields.line)
        } else {
            try session.output.lines(
                LabelledLines([("Caller", caller.name), ("Secret key", path), ("Words", caller.words.text)]).lines)
        }
        session.output.remark("Read the caller's words aloud to the members who will add it to the rules.")
        session.output.remark(
            hasFile
                ? "To see your next step, run: renclave status"
                : "Once the members have approved their key, run this again: renclave join \(profile.name.shellWord)")
    }

    /// - Returns: false if the members have approved none yet.
    private func takeQuorumFile(from uploads: Uploads) throws -> Bool {
        let files = uploads.unconfirmedFiles.filter { $0.present.manifest.missing == 0 }
        guard var file = files.first else { return false }
        for other in files.dropFirst() where !comparison.words.isEmpty {
            if comparison.words.contains(where: try SpokenWords(of: other.newest.checked).match) { file = other }
        }
        let manifest = file.present.manifest.checked
        if manifest.level == .trial { session.output.remark(ReleaseTrust.trialNote) }
        try comparison.confirm(
            SpokenWords(of: manifest), of: "the quorum \(manifest.manifest.namespace.name.quoted)",
            source: "a member sees with renclave status --words", in: session)
        let path = try file.save(to: QuorumCopy.path(for: file, inProfile: profile.name, session), in: session)
        _ = try Profiles(in: session).change(profile.name) { profile throws(CommandFailure) in
            try profile.link(path, of: manifest.quorumKey)
        }
        return true
    }
}
