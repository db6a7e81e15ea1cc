// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Intent
import Members
import Protocol
import Quorum
import QuotedText
import Rules
import Session
import TextFormats
import Wallets

/// `renclave recover`
struct RecoverCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Recover a wallet's phrase or key from the members' keys, without an enclave.",
        discussion: """
            Use this command if you can no longer start any enclave. The required number of members meet at one \
            offline machine with their secret keys, or the owner of the recovery key runs it alone. The quorum key \
            stays in locked memory. If you don't trust the machine, destroy its disk afterwards.

            With only --backup, the command shows every wallet that the newest rules in those folders name.

            Otherwise, specify a sealed wallet's file, or \
            a derived wallet. A derived wallet is determined by its type, data and \
            strength: any difference, even a capital letter, produces a different wallet. A wallet's passphrase is not \
            part of its phrase.

            If a wallet's file is lost, specify the wallet's name, and use --rules to pass any copy of the rules that \
            includes it.
            """,
        examples: [
            "renclave recover --backup alice/renclave bob/renclave",
            "renclave recover treasury.quorum hot.wallet --key alice.secret bob.secret",
        ]
    )

    @Argument(help: "The quorum file. Leave it out with --backup.", completion: .file())
    var file: String?

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Use these members' copies of ~/.local/share/renclave.", valueName: "folder"),
        completion: .directory)
    var backup: [String] = []

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Use these members' secret keys, or the recovery key.", valueName: "file"),
        completion: .file())
    var key: [String] = []

    @OptionGroup var wallet: WalletNameOptions

    @Option(help: ArgumentHelp("Find the wallet by its name in these rules.", valueName: "file"), completion: .file())
    var rules: String?

    @Option(
        help: ArgumentHelp(
            "Use this language's word list for a derived phrase. (default: english)", valueName: "language"))
    var language: SeedLanguage?

    @Option(help: ArgumentHelp("Read the passphrase for all keys from a file.", valueName: "file"), completion: .file())
    var passphraseFile: String?

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Keys can only be read from files, with --key.")
        }
        guard backup.isEmpty else {
            guard wallet.file == nil, file == nil || wallet.seedType == nil else {
                throw ValidationError("With --backup, specify at most one wallet, and no quorum file.")
            }
            return
        }
        guard file != nil, !key.isEmpty else {
            throw ValidationError("Specify the members' folders with --backup, or the quorum file and --key.")
        }
        try wallet.requireWallet()
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([file, wallet.file, passphraseFile] + key)
        guard backup.isEmpty, let file else { return try recoverFromBackups(in: session) }
        let quorum = try QuorumFile.read(file, in: session)
        let sources = try sources(of: wallet.file, under: quorum, backups: nil, in: session)
        return try show(sources, with: quorum.quorumKey(from: read(key, in: session)), of: quorum, in: session)
    }

    private func recoverFromBackups(in session: CommandSession) throws -> CommandStatus {
        var backups = try Backups(at: backup, of: nil, in: session)
        backups.readRemovedWallets()
        for damage in backups.damage { session.output.remark("Warning: \(damage.sentence)") }
        // The folders have the quorum file, so the first argument is the wallet.
        let sources = try sources(of: file, under: backups.quorum, backups: backups, in: session)
        let keys = key.isEmpty ? readUsable(backups.keysForRecovery, in: session) : try read(key, in: session)
        let pair =
            try backups.files.lazy.compactMap { try? $0.quorumKey(from: keys) }.first
            ?? backups.quorum.quorumKey(from: keys)
        let status = try show(sources, with: pair, of: backups.quorum, in: session)
        let removed = backups.removedWallets.keys.sorted()
        if wantsAll, !removed.isEmpty {
            session.output.remark(
                "Note: Earlier rules also named \(removed.map(\.quoted).joined(separator: ", ")). To recover one, put "
                    + "its name before --backup.")
        }
        guard wantsAll, !backups.damage.isEmpty else { return status }
        throw CommandFailure.failed(
            "A file in these backups is damaged, so there may be more wallets.",
            hint: "Try another member's backup too.")
    }

    private var wantsAll: Bool { file == nil && wallet.seedType == nil }

    private func read(_ paths: [String], in session: CommandSession) throws(CommandFailure) -> [MemberKey] {
        try paths.map { (path) throws(CommandFailure) in
            try KeyFile.read(path, passphraseFile: passphraseFile, isBackup: true, in: session)
        }
    }

    /// The other members may be enough without one whose key is damaged or whose passphrase is forgotten.
    private func readUsable(_ paths: [String], in session: CommandSession) -> [MemberKey] {
        var keys: [MemberKey] = []
        for path in paths {
            do {
                keys += try read([path], in: session)
            } catch {
                session.output.remark("Warning: Can't use \(path.quoted). \(error.sentence)")
            }
        }
        return keys
    }

    /// One wallet that doesn't open must not hide the others.
    private func show(
        _ sources: [Source], with pair: QuorumKeyPair, of quorum: QuorumFile, in session: CommandSession
    ) throws -> CommandStatus {
        let recovery = try CommandFailure.explaining {
            try WalletRecovery(pair, namespace: quorum.genesis.manifest.manifest.namespace.name)
        }
        var status = CommandStatus.done
        for source in sources {
            if wantsAll || sources.count > 1 { try session.output.lines([source.heading]) }
            do {
                try recovery.show(source.wallet, in: language, on: session.output)
            } catch let failure as CommandFailure {
                session.output.failure(failure)
                status = failure.status
            }
        }
        return status
    }
}

// MARK: - Finding the wallets

extension RecoverCommand {
    private struct Source {
        let wallet: WalletSource
        var heading = ""
    }

    /// - Parameter word: a wallet's file or name.
    private func sources(
        of word: String?, under quorum: QuorumFile, backups: Backups?, in session: CommandSession
    ) throws -> [Source] {
        if let rules { return try named(word, in: [RulesFile.rulesOrRecord(at: rules, in: session)], under: quorum) }
        guard wallet.seedType == nil else {
            let derived = WalletSource(seedType: wallet.seedType, seedData: wallet.seedData, strength: wallet.strength)
            return [Source(wallet: derived)]
        }
        if let word,
            MemberFiles.exists(word) && !MemberFiles.isDirectory(word) || !Names.KnownWallet.isName(word) || word == "-"
        {
            let file = try WalletFile(word, in: session)
            return [Source(wallet: WalletSource(sealed: file.sealed, expected: file.identifier))]
        }
        if let word, let last = backups?.removedWallets[word] { return try named(word, in: [last], under: quorum) }
        guard let backups, !backups.currentRules.isEmpty else {
            throw CommandFailure.failed(
                backups == nil ? "There is no wallet file with this name." : "These backups have no rules.",
                hint: "To look up a wallet by name, add --rules FILE, or use --backup with the members' latest folders."
            )
        }
        return try named(word, in: backups.currentRules, under: quorum)
    }

    /// The rules may have ended, and need no approvals: a changed sealed text does not open.
    private func named(_ name: String?, in documents: [SigningRules], under quorum: QuorumFile) throws -> [Source] {
        let manifest = quorum.genesis.manifest
        var (found, seen) = ([Source](), Set<Names.KnownWallet>())
        for rules in documents {
            try CommandFailure.explaining {
                try rules.require(
                    quorumKey: manifest.quorumKey.fingerprint, namespace: manifest.manifest.namespace.name)
            }
            for known in rules.names.wallets where seen.insert(known).inserted && (wantsAll || known.name == name) {
                guard let wallet = rules.wallet(named: known.name) else { continue }
                found.append(
                    Source(
                        wallet: wallet,
                        heading: "Wallet \(known.name.quoted), in version \(rules.version) of the rules:"))
            }
        }
        guard found.isEmpty else { return found }
        let names = Set(seen.map(\.name)).sorted()
        throw CommandFailure.failed(
            wantsAll ? "These rules name no wallet." : "These rules have no wallet with this name.",
            hint: names.isEmpty
                ? "Specify a wallet file, or --type and --data." : "Available wallets: \(names.joined(separator: ", "))"
        )
    }
}
