// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Intent
package import Quorum
import QuotedText
package import Rules
package import Session

/// What the folders of one or more members have for a quorum key. Reading them changes nothing.
package struct Backups: Sendable {
    /// All their quorum files in one, on the branch of the file with the most changes.
    package let quorum: QuorumFile
    /// Each file by itself, because another branch can have the only shares that these keys open.
    package let files: [QuorumFile]
    /// Why files were left out. One member's damaged file must not keep the others from recovering the key.
    package private(set) var damage: [CommandFailure] = []
    /// The newest rules that any of them has seen active, and all later ones, the oldest first.
    private(set) var rules: [ApprovedRules] = []
    /// After ``readRemovedWallets()``: for each wallet name that only earlier rules have, the last rules with it.
    package private(set) var removedWallets: [String: SigningRules] = [:]
    private let folders: [MemberFolder]
    private let session: any ToolSession

    /// - Parameters:
    ///   - paths: each is a member's folder, the folder above it, or a quorum file in it.
    ///   - key: nil if the folders have only one.
    package init(at paths: [String], of key: QuorumPublicKey?, in session: any ToolSession) throws(CommandFailure) {
        self.session = session
        folders = try paths.map(Self.folders).flatMap(\.self)
        var (found, wanted) = ([QuorumFile](), key)
        let named = paths.filter(MemberFiles.isRegular)
        for path in named + folders.flatMap({ $0.files(endingIn: ".quorum") }) {
            do {
                found.append(try MemberFolder.quorumFile(at: path, in: session))
                if wanted == nil, named.contains(path) { wanted = found.last?.head.checked.quorumKey }
            } catch {
                damage.append(error)
            }
        }
        let files = found.filter { wanted == nil || $0.head.checked.quorumKey == wanted }
            .sorted { $0.confirmed.count > $1.confirmed.count }
        guard let newest = files.first else { throw damage.first ?? Self.noQuorumFile }
        guard files.allSatisfy({ $0.head.checked.quorumKey == newest.head.checked.quorumKey }) else {
            throw .failed(
                "These folders have more than one quorum key.",
                hint: "Instead of one of the folders, specify the .quorum file in it that you mean.")
        }
        self.files = files
        quorum = files.dropFirst().reduce(newest) { Following($0, $1.offer, by: .file).file }
        readRules()
    }

    private static var noQuorumFile: CommandFailure {
        .failed(
            "The backup has no quorum file for this key.",
            hint: "On the member's machine, run renclave drill, and then copy the whole folder again.")
    }

    private static func folders(at path: String) throws(CommandFailure) -> [MemberFolder] {
        if MemberFiles.isRegular(path) { return [MemberFolder(path: StagedFile.directory(of: path))] }
        guard MemberFiles.isDirectory(path) else {
            throw .failed("There is no folder \(path.quoted).", hint: "Specify a copy of ~/.local/share/renclave.")
        }
        let inner = Directory.files(in: path).map { Directory.path(of: $0, in: path) }.filter(MemberFiles.isDirectory)
        return ([path] + inner).map { MemberFolder(path: $0) }
    }

    var copies: [RecordCopy] {
        folders.map { RecordCopy(of: quorum.head.checked.quorumKey.fingerprint, inside: $0, in: session) }
    }

    private mutating func readRules() {
        var active: UInt64 = 0
        for record in copies.map(\.rules) {
            do {
                let seen = try record.highestInForce
                rules += try record.documents(since: seen)
                active = max(active, seen)
            } catch {
                damage.append(error)
            }
        }
        rules = rules.filter { $0.rules.version >= active }.sorted { $0.rules.version < $1.rules.version }
    }

    /// What they know about freezes, together.
    func freezes() throws(CommandFailure) -> FreezeLog {
        let memory = FreezeMemory(quorumKey: quorum.head.checked.quorumKey.fingerprint, in: session)
        var evidence: [SignedText] = []
        for copy in copies { evidence += try memory.evidence(in: copy.folder) ?? [] }
        return FreezeKnowledge(evidence: evidence, seenActive: rules.first?.rules.version ?? 0).log
    }

    /// The rules whose wallets may have funds. A proposal counts, because it may have been loaded after the backup.
    package var currentRules: [SigningRules] { rules.map(\.rules) }

    /// Reads all earlier rules, which only a recovery needs. A damaged file joins ``damage``, and hides no other.
    package mutating func readRemovedWallets() {
        for record in copies.map(\.rules) {
            do {
                for version in try record.versions() { readRemovedWallets(in: record, version: version) }
            } catch {
                if !damage.contains(error) { damage.append(error) }
            }
        }
    }

    private mutating func readRemovedWallets(in record: RulesMemory, version: UInt64) {
        let current = Set(currentRules.flatMap(\.names.wallets).map(\.name))
        do {
            guard let earlier = try record.approved(version: version)?.rules else { return }
            for name in earlier.names.wallets.map(\.name) where !current.contains(name) {
                if version > removedWallets[name]?.version ?? 0 { removedWallets[name] = earlier }
            }
        } catch {
            if !damage.contains(error) { damage.append(error) }
        }
    }

    /// The keys that open only earlier shares.
    package var oldKeys: [String] {
        Set(quorum.shareSets.flatMap(secretKeys)).subtracting(secretKeys(in: quorum.present.shares)).sorted()
    }

    /// The secret keys of these members, one file for each.
    package func secretKeys(in set: ShareSet) -> [String] {
        var found: [[UInt8]: String] = [:]
        for path in folders.flatMap({ $0.files(endingIn: ".pub") }) {
            let secret = "\(path.dropLast(".pub".count)).secret"
            guard let key = try? PublicKeyFile.read(path, "public key", in: session), set.hasShare(of: key),
                MemberFiles.exists(secret)
            else { continue }
            found[key.bytes] = secret
        }
        return found.values.sorted()
    }

    /// The keys for the newest shares of which they have enough. Otherwise all keys, in case a `.pub` file is missing.
    package var keysForRecovery: [String] {
        let sets = ([quorum] + files).flatMap { $0.shareSets.reversed() }
        guard let set = sets.first(where: { secretKeys(in: $0).count >= $0.commitments.threshold }) else {
            return folders.flatMap { $0.files(endingIn: ".secret") }
        }
        return secretKeys(in: set)
    }
}
