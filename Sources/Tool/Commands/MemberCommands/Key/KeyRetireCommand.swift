// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Glibc
import Members
import Quorum
import Session

/// `renclave key retire`
struct KeyRetireCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "retire",
        abstract: "Destroy your old keys, which open only outdated shares of a quorum key.",
        discussion: """
            After a change of members, old shares stay valid for as long as the keys that open them exist. The command \
            checks that your current key opens your current share, and then destroys the old keys on this machine. You \
            must destroy all other copies yourself, including old keys on a hardware token.
            """
    )

    @OptionGroup var source: QuorumFileArgument

    @Flag(help: "Destroy without asking.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let quorum = try QuorumFile.read(source.path(in: session), in: session)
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
            try quorum.checkShare(of: OwnKey(alias: alias, pair: pair))
            session.output.remark("The current key for \(alias.quoted) opens its share.")
        }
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
        return .done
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
