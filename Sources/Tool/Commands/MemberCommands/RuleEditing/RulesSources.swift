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
            throw CommandFailure.failed(
                "Can't check whether the caller \(name.quoted) has joined. \(failure.sentence) Nothing was changed.",
                hint: "Try again when the gateway responds. Or, to create the caller's secret key here, first run: "
                    + "renclave caller create \(name.shellWord)")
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
        try confirm(caller)
        return CallerKeyFile(entry: caller.entry)
    }

    /// A key for a caller that differs from the one in the rules.
    struct OtherKey {
        let caller: JoinedCaller
        let isUploaded: Bool
        fileprivate let source: String
        /// Whether it's from a file, although the caller has joined with another. The file may be the stolen key.
        fileprivate var hasRival = false

        private var sentence: String {
            "The caller \(caller.name.quoted) already exists with a different key than \(source)."
        }

        private var wayOut: String {
            "To replace it, run: renclave rules add caller \(caller.name.shellWord) --replace --propose"
        }

        var conflict: CommandFailure { .failed("\(sentence) Nothing was changed.", hint: wayOut) }
        var warning: String { "Warning: \(sentence) \(wayOut)" }
    }

    /// The given key, or else the one in `NAME.pem`, or else the one that the caller last joined with.
    ///
    /// - Returns: nil if that is the key in the rules, or if `--words` are those of that key.
    func key(otherThan known: KnownCaller, given: String?, isBesideWallet: Bool = false) async throws -> OtherKey? {
        let (name, file) = (known.name, "\(known.name).pem")
        func other(_ caller: JoinedCaller, _ source: String, isUploaded: Bool = false) -> OtherKey? {
            caller.hasKey(of: known) ? nil : OtherKey(caller: caller, isUploaded: isUploaded, source: source)
        }
        if let given {
            guard let point = Hex.decode(given).flatMap({ P256.uncompressed($0) }) else {
                throw CommandFailure.misuse("--public-key must be the key that renclave caller create printed.")
            }
            return other(JoinedCaller(name: name, point: point), "--public-key")
        }
        if comparison.words.contains(where: JoinedCaller(name: name, point: known.point).words.match) { return nil }
        let hasWords = !comparison.words.isEmpty && !isBesideWallet
        // Editing a file works offline, unless words must be compared.
        let upload = (hasWords ? try await uploads() : try? await uploads())?.upload(.callerKey, named: name)
        if !hasWords, MemberFiles.exists(file) {
            let point = try CommandFailure.explaining { try CallerKey(file: file, in: session).point() }
            if var found = other(JoinedCaller(name: name, point: point), file) {
                found.hasRival = try upload.map(JoinedCaller.init).map { $0.entry != found.caller.entry } ?? false
                return found
            }
        }
        if let upload, let found = other(try JoinedCaller(upload), "the one that it last joined with", isUploaded: true)
        {
            return found
        }
        guard hasWords else { return nil }
        throw CommandFailure.failed(
            "--words doesn't match the key of \(name.quoted) in the rules, and the gateway has no other. Nothing was "
                + "changed.", hint: "Check the words, or run renclave join on the caller's machine first.")
    }

    /// A key from the gateway must be compared with its owner.
    func confirmed(_ key: OtherKey) throws(CommandFailure) -> JoinedCaller {
        guard !key.hasRival else {
            throw .failed(
                "\(key.source) isn't the key that \(key.caller.name.quoted) last joined with. Nothing was changed.",
                hint: "Say which key you mean, with --words or --public-key.")
        }
        if key.isUploaded { try confirm(key.caller) }
        return key.caller
    }

    private func confirm(_ caller: JoinedCaller) throws(CommandFailure) {
        try comparison.confirm(
            caller.words, of: "the caller \(caller.name.quoted)",
            source: "renclave join showed on the caller's machine", in: session)
    }

    /// Fails if `--words` mean another key for this caller, and warns if it only has one.
    func requireSameKey(as known: KnownCaller) async throws {
        guard let other = try await key(otherThan: known, given: nil, isBesideWallet: true) else { return }
        guard !comparison.words.contains(where: other.caller.words.match) else { throw other.conflict }
        session.output.remark(other.warning)
    }

    /// The same for a wallet whose name the rules already have.
    func requireSameWallet(as known: Names.KnownWallet) async throws {
        guard let upload = (try? await uploads())?.upload(.wallet, named: known.name),
            let other = try? UploadedWallet(upload), !other.known.isSameWallet(as: known)
        else { return }
        let sentence = "The rules already have a different wallet named \(known.name.quoted) than the gateway has."
        let wayOut =
            "To use the gateway's, add it under another name: renclave rules add wallet \(known.name) --name NAME"
        let isMeant = comparison.words.contains {
            other.words.match($0) || $0.lowercased() == other.address?.lowercased()
        }
        guard !isMeant else { throw CommandFailure.failed("\(sentence) Nothing was changed.", hint: wayOut) }
        session.output.remark("Warning: \(sentence) \(wayOut)")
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
