// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Primitives
import Quorum
import Rules
import TextFormats
import Wallets

/// A file of rules. `FILE.approvals` beside it has one line for each approval, so the files of several members can be
/// joined.
struct RulesFile {
    let rules: SigningRules
    let approvalsPath: String

    init(_ path: String, in session: CommandSession) throws(CommandFailure) {
        guard !MemberFiles.isStandardInput(path) else { throw .misuse("Name the file of the rules.") }
        let bytes = try MemberFiles.read(path, "file of rules", in: session)
        rules = try CommandFailure.explaining { try SigningRules(bytes) }
        approvalsPath = "\(path).approvals"
    }

    /// Refuses rules that no enclave of this quorum would accept, or that could not be met.
    func check(against manifest: CheckedManifest?, in session: CommandSession) throws(CommandFailure) {
        try CommandFailure.explaining {
            try rules.demandValid(at: session.clock().milliseconds)
            if let manifest {
                try rules.demand(quorumKey: manifest.quorumKey.fingerprint, namespace: manifest.manifest.namespace.name)
            }
        }
        if let count = manifest?.manifestSet.keys.count, let rule = rules.rules.first(where: { $0.approvals > count }) {
            throw .failed(
                "The rule \(rule.name.quoted) demands \(rule.approvals) approvals, but there are \(count) members.")
        }
    }

    /// Says which rules share operations, and which can never decide.
    ///
    /// - Returns: whether all can.
    func remarkOnOrder(to output: CommandOutput) -> Bool {
        var isSound = true
        let all = rules.rules
        for (index, rule) in all.enumerated() {
            let cover = all.prefix(index).first { $0.covers(rule) }.map {
                "\($0.name.quoted) comes first and matches all that it does"
            }
            if let cause = rule.hasWallets ? cover : "it has neither seed_types nor wallets" {
                output.remark("Warning: The rule \(rule.name.quoted) is unreachable: \(cause).")
                isSound = false
            } else if let other = all.prefix(index).first(where: rule.overlaps) {
                output.remark(
                    "Note: The rule \(rule.name.quoted) overlaps \(other.name.quoted), which decides where both match.")
            }
        }
        return isSound
    }

    /// All approvals in the file, also those of earlier versions.
    func approvals(in session: CommandSession) throws(CommandFailure) -> [OperationApproval] {
        MemberFiles.exists(approvalsPath) ? try OperationApproval.all(in: [approvalsPath], in: session) : []
    }

    /// Adds an approval, in place of the member's earlier ones.
    func add(_ approval: OperationApproval, in session: CommandSession) throws(CommandFailure) {
        let lock = try FileLock(directoryOf: approvalsPath)
        defer { lock.release() }
        let others = try approvals(in: session).filter { $0.memberAlias != approval.memberAlias }
        let text: [UInt8] = (others + [approval]).flatMap {
            $0.file + [0x0A]
        }
        try StagedFile(text.span, for: approvalsPath, mode: 0o644).publish(replacing: MemberFiles.exists(approvalsPath))
    }
}

extension OperationApproval {
    /// Reads files with one approval on each line.
    static func all(in files: [String], in session: CommandSession) throws(CommandFailure) -> [OperationApproval] {
        var approvals: [OperationApproval] = []
        for file in files {
            for line in try MemberFiles.read(file, "approval", in: session).split(separator: 0x0A).map(Array.init)
            where !line.withoutLayout.isEmpty {
                guard let approval = try? OperationApproval(file: line) else {
                    throw .failed("\(file) has a line that is not an approval.")
                }
                approvals.append(approval)
            }
        }
        return approvals
    }
}

extension SigningRules {
    /// One approval of these very rules for each member who has given one.
    func valid(_ approvals: [OperationApproval], under manifest: CheckedManifest) -> [OperationApproval] {
        manifest.manifestSet.people.compactMap { alias, key in
            approvals.first { $0.memberAlias == alias && (try? key.verify($0.signature, of: approvalMessage)) != nil }
        }
    }
}

/// The versions of the rules that this user has approved, or has seen approved. The highest one goes with each share,
/// so that a restarted enclave takes no older rules. Each is the name of a file, so two commands at once lose nothing.
struct RulesMemory {
    private let directory: String?

    init(quorumKey: [UInt8], in session: CommandSession) {
        directory = NonceOptions.usualDirectory(in: session).map {
            Directory.path(of: "rules-\(Hex.encode(quorumKey))", in: $0)
        }
    }

    var highest: UInt64 { directory.flatMap { Directory.files(in: $0).compactMap { UInt64($0) }.max() } ?? 0 }

    /// Refuses rules that would undo newer ones, or stand beside others with the same version.
    func demandNewest(_ rules: SigningRules, in session: CommandSession) throws(CommandFailure) {
        let known = directory.flatMap {
            try? MemberFiles.read(Directory.path(of: "\(highest)", in: $0), "hash", in: session)
        }
        guard rules.version > highest || known == Array(Hex.encode(rules.hash).utf8) else {
            throw .failed(
                "These rules have version \(rules.version), but you have seen other rules with version \(highest).",
                hint: "Use those, or give these a higher version and approve them again.")
        }
    }

    func remember(_ rules: SigningRules, in session: CommandSession) throws(CommandFailure) {
        guard let directory else {
            throw .misuse("There is no home directory to remember the rules in.", hint: "Set XDG_STATE_HOME.")
        }
        guard rules.version > highest else { return }
        try Directory.make(directory)
        let (text, path) = (Array(Hex.encode(rules.hash).utf8), Directory.path(of: "\(rules.version)", in: directory))
        try StagedFile(text.span, for: path, mode: 0o600).publish(replacing: MemberFiles.exists(path))
    }
}
