// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Intent
import Members
import Primitives
import Quorum
import QuotedText
import Rules
import Session
import TextFormats

/// Where the editing commands get a new caller's key and a sealed wallet: from a file, or from the gateway after the
/// user has compared it with its owner. Only a user with an invitation asks the gateway.
struct RulesSources {
    let comparison: ComparisonOptions
    let session: CommandSession

    private func uploads() async throws -> Uploads? {
        guard let address = try Profiles(in: session).invitedAddress() else { return nil }
        return try await Uploads(at: address, in: session)
    }

    /// The key in `NAME.pem`, or else that of a caller who has joined, or else a new one.
    ///
    /// - Parameter isBesideWallet: whether one `--words` can be meant for a wallet.
    func caller(_ name: String, isBesideWallet: Bool = true) async throws -> CallerKeyFile {
        guard !MemberFiles.exists("\(name).pem") else { return try CallerKeyFile(name, in: session) }
        let hasWords = comparison.words.count > (isBesideWallet ? 1 : 0)
        let known: Uploads?
        do {
            known = try await uploads()
        } catch let failure as CommandFailure where !hasWords {
            session.output.remark(
                """
                Warning: \(failure.sentence) A new key is being created here for \(name.quoted) instead. If that \
                caller has already joined with its own key, undo this change.
                """
            )
            known = nil
        }
        guard let upload = known?.upload(.callerKey, named: name) else {
            guard !hasWords else {
                throw CommandFailure.failed(
                    "You passed --words, but the gateway has no key for the caller \(name.quoted). "
                        + "Nothing was changed.",
                    hint: "Run renclave join on the caller's machine first.")
            }
            if let invited = known?.names(invitedAs: .seed), !invited.isEmpty {
                session.output.remark(
                    "Warning: No caller named \(name.quoted) has joined, so its secret key is being created "
                        + "here, and you must move it to the caller's machine. These callers have invitations: "
                        + "\(invited.joined(separator: ", ")).")
            }
            return try CallerKeyFile(name, in: session)
        }
        let caller = try JoinedCaller(upload)
        try comparison.confirm(
            caller.words, of: "the caller \(name.quoted)", source: "renclave join showed on the caller's machine",
            in: session)
        return CallerKeyFile(entry: caller.entry)
    }

    /// The sealed wallet in a file, or else the uploaded one with that name.
    ///
    /// - Parameter name: nil for the name of the file or the upload.
    func wallet(_ word: String, name: String?) async throws -> Names.KnownWallet {
        guard !MemberFiles.exists(word), Names.KnownWallet.isName(word), let known = try await uploads() else {
            return try Names.KnownWallet(file: word, name: name, in: session)
        }
        guard let upload = known.upload(.wallet, named: word) else {
            let names = known.names(of: .wallet).map(\.quoted).joined(separator: ", ")
            throw CommandFailure.failed(
                "There is no such wallet file, and the gateway has no wallet with this name.",
                hint: names.isEmpty
                    ? "On the caller's machine, run renclave wallet import."
                    : "The gateway has these wallets: \(names).")
        }
        let wallet = try UploadedWallet(upload)
        let subject = "the wallet \(word.quoted)"
        if let address = wallet.address {
            try comparison.confirm(address: address, of: subject, source: "its owner sees", in: session)
        } else {
            try comparison.confirm(wallet.words, of: subject, source: "its owner saw when creating it", in: session)
        }
        return Names.KnownWallet(name ?? word, wallet.known.source)
    }
}
