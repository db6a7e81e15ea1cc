// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Glibc
import Members
import Quorum
import QuotedText
import Session

/// `renclave key retire`
struct KeyRetireCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "retire",
        abstract: "Destroy your old keys, which open only outdated shares of a quorum key.",
        discussion: """
            After a change of members, old shares stay valid for as long as the keys that open them exist. The command \
            checks that your current key opens your current share, and that enough members have opened theirs. It \
            then destroys the old keys on this machine. You must destroy all other copies yourself, including old keys \
            on a hardware token.
            """
    )

    @OptionGroup var source: QuorumFileArgument

    @Flag(help: "Destroy without asking.")
    var yes = false

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let copy =
            source.file == nil ? try await source.ownCopy(through: gateway.address(in: session), in: session) : nil
        var quorum = try QuorumFile.read(source.path(in: session), in: session)
        guard copy?.following?.openForks.first == nil, try !quorum.isOnOtherBranch(in: session) else {
            throw CommandFailure.failed(
                "Two completed changes conflict, and the other one may need your old keys. Nothing was destroyed.",
                hint: "Agree on one with the members, then run: renclave ceremony choose\(source.word)")
        }
        let present = quorum.present.manifest.checked.shareSet
        let keyring = try MemberKeyring(in: session)
        // The keys of a change that is not finished, or not in this copy of the file, are no old ones.
        let (earlier, others) = quorum.keysAroundPresent
        let old = keyring.entries(of: earlier.filter { !others.contains($0.1) }, in: session)
        guard !old.isEmpty else {
            throw CommandFailure.failed("This machine has no old keys for this quorum. Nothing was changed.")
        }
        for (alias, key) in present.people where old.contains(where: { $0.alias == alias }) {
            guard let kept = keyring.entries(of: [(alias, key)], in: session).first else {
                throw CommandFailure.failed(
                    "The current key for \(alias.quoted) is not on this machine. Nothing was destroyed.",
                    hint: "Run this command on the machine that has that key, so that it can be tested first.")
            }
            let pair = try KeyFile.read(kept.path, passphraseFile: nil, in: session)
            try quorum.drill(as: OwnKey(alias: alias, pair: pair), at: session.clock())
            session.output.remark("The current key for \(alias.quoted) opens its share.")
        }
        guard quorum.present.shares.isKnownToWork else {
            throw CommandFailure.failed(
                "Only \(quorum.present.shares.openers.count) of the \(present.threshold) required new shares are "
                    + "known to open, so the old ones may still be needed. Nothing was destroyed.",
                hint:
                    "Ask \(quorum.membersWithoutDrill.map(\.quoted).joined(separator: ", ")) to run: "
                    + "renclave drill\(source.word)"
            )
        }
        if let reminder = BackupRecord(for: quorum, in: session).reminder { session.output.remark(reminder) }
        try destroy(old, in: keyring, session)
        return .done
    }

    private func destroy(_ old: [MemberKeyring.Entry], in keyring: MemberKeyring, _ session: CommandSession) throws {
        let onTokens = old.compactMap { KeyFile.onToken($0.path, in: session) }
        for entry in old { session.output.remark("Old key: \(entry.path)") }
        try Confirmation.ask("Destroy \(old.count == 1 ? "this key" : "these keys")?", isGiven: yes, in: session)
        for entry in old {
            // The paths are copied for the calls.
            guard unsafe unlink(entry.path) == 0 else {
                throw CommandFailure.system("Couldn't delete \(entry.path)", errno)
            }
            unsafe unlink("\(entry.path.dropLast(".secret".count)).pub")
        }
        let count = old.count - onTokens.count
        // A place on a token can have a new key, which a member must never be told to delete.
        let remaining = keyring.keysOnTokens(in: session).map(\.file)
        let unused = onTokens.filter { !remaining.contains(where: $0.sharesPlace) }
        try session.output.lines(
            ["Destroyed: \(count) old \(count == 1 ? "key" : "keys")"]
                + unused.map { "Use the manufacturer's tool to delete the keys \($0.ids) from the token \($0.token)" })
    }
}

extension QuorumFile {
    /// The members and keys of all manifests before the present one, and all keys from that one on.
    fileprivate var keysAroundPresent: (earlier: [(String, QuorumPublicKey)], others: [QuorumPublicKey]) {
        let nonce = present.manifest.checked.manifest.namespace.nonce
        let sets = manifests.map { (isEarlier: $0.checked.manifest.namespace.nonce < nonce, set: $0.checked.shareSet) }
        return (
            confirmed.filter { $0.checked.nonce < nonce }.flatMap(\.checked.shareSet.people),
            sets.filter { !$0.isEarlier }.flatMap(\.set.keys)
        )
    }
}
