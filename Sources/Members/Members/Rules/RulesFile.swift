// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAccess
import Primitives
package import Quorum
import QuotedText
package import RuleAnalysis
package import Rules
package import Session
import TextFormats
import Wallets

/// A file of rules. `FILE.approvals` beside it has one line for each approval, so the files of several members can be
/// joined.
package struct RulesFile: Sendable {
    package let rules: SigningRules
    package let approvalsPath: String

    package init(_ path: String, in session: any ToolSession) throws(CommandFailure) {
        let bytes = try Self.bytes(of: path, in: session)
        rules = try CommandFailure.explaining { try SigningRules(bytes) }
        approvalsPath = "\(path).approvals"
    }

    /// Reads rules that are not approved yet.
    ///
    /// - Throws: all their mistakes at once.
    package init(
        draft path: String, under manifest: CheckedManifest?, in session: any ToolSession
    ) throws(CommandFailure) {
        rules = try SigningRules.draft(Self.bytes(of: path, in: session), under: manifest, in: session)
        approvalsPath = "\(path).approvals"
    }

    /// Reads a rules file, or the tool's own copy, which has the approvals too.
    package static func rulesOrRecord(
        at path: String, in session: any ToolSession
    ) throws(CommandFailure) -> SigningRules {
        let bytes = try bytes(of: path, in: session)
        guard let record = try? JSONBody(bytes, RulesCalls.load.request), record.has(RulesCalls.document) else {
            return try CommandFailure.explaining { try SigningRules(bytes) }
        }
        return try CommandFailure.explaining { try ApprovedRules(record).rules }
    }

    /// The same, with the approvals in it or beside it.
    package static func withApprovals(
        at path: String, in session: any ToolSession
    ) throws(CommandFailure) -> ApprovedRules {
        let body = try? JSONBody(bytes(of: path, in: session), RulesCalls.load.request)
        if let body, body.has(RulesCalls.document) { return try CommandFailure.explaining { try ApprovedRules(body) } }
        let file = try RulesFile(path, in: session)
        return ApprovedRules(file.rules, approvals: try file.approvals(in: session))
    }

    /// Reads the file without parsing it.
    package static func bytes(of path: String, in session: any ToolSession) throws(CommandFailure) -> [UInt8] {
        guard !MemberFiles.isStandardInput(path) else { throw .misuse("Specify the path of the rules file.") }
        return try MemberFiles.read(path, "rules file", in: session)
    }

    /// Refuses rules that no enclave of this quorum would accept, or that could not be met.
    package func check(against manifest: CheckedManifest, in session: any ToolSession) throws(CommandFailure) {
        try CommandFailure.requireNone(of: rules.objectionsToEnd(in: session) + rules.objections(under: manifest))
    }

    /// Writes the warnings and notes about the rules.
    ///
    /// - Returns: whether every rule can decide something.
    package func remarkOnOrder(to output: any Reporter) -> Bool {
        let remarks = rules.remarks
        for remark in remarks.all { output.remark(remark.line) }
        return remarks.areRulesReachable
    }

    /// All approvals in the file, also those of earlier versions.
    package func approvals(in session: any ToolSession) throws(CommandFailure) -> [RulesApproval] {
        try lines(in: session).map(\.approval)
    }

    /// Says so if members approved this text with other line ends, as git or an editor leaves them.
    package func changedLineEnds(
        under manifest: CheckedManifest, in session: any ToolSession
    ) throws(CommandFailure) -> String? {
        let approvals = try approvals(in: session)
        let wasApproved = rules.bytes.withOtherLineEnds.contains { text in
            !manifest.valid(approvals, ofRules: SHA256.digest(text)).isEmpty
        }
        guard wasApproved else { return nil }
        return "The file's line endings (CRLF or LF) or byte order mark have changed since it was approved. Use the "
            + "original file, and stop git from changing it: echo '*.json -text' >>.gitattributes"
    }

    /// The approvals of grants that stand beside those of these rules.
    package func grantOffers(
        under manifest: CheckedManifest, in session: any ToolSession
    ) throws(CommandFailure) -> [GrantOffer] {
        try validLines(under: manifest, in: session).compactMap(\.grant)
    }

    /// The resumptions that stand beside the approvals of these rules.
    package func resumptions(
        under manifest: CheckedManifest, in session: any ToolSession
    ) throws(CommandFailure) -> [SignedText] {
        try validLines(under: manifest, in: session).compactMap(\.resumption)
    }

    private func validLines(
        under manifest: CheckedManifest, in session: any ToolSession
    ) throws(CommandFailure) -> [ApprovalLine] {
        let valid = rules.valid(try approvals(in: session), under: manifest)
        return try lines(in: session).filter { valid.contains($0.approval) }
    }

    private func lines(in session: any ToolSession) throws(CommandFailure) -> [ApprovalLine] {
        MemberFiles.exists(approvalsPath) ? try ApprovalLine.all(in: approvalsPath, in: session) : []
    }

    /// Adds an approval, in place of the member's earlier ones.
    package func add(
        _ approval: RulesApproval, grant: GrantOffer?, resumption: SignedText?, in session: any ToolSession
    ) throws(CommandFailure) {
        let lock = try FileLock(directoryOf: approvalsPath)
        defer { lock.release() }
        let others = try lines(in: session).filter { $0.approval.memberAlias != approval.memberAlias }
        let line = ApprovalLine(approval: approval, grant: grant, resumption: resumption)
        let text: [UInt8] = (others + [line]).flatMap { $0.json + [0x0A] }
        try StagedFile(text.span, for: approvalsPath, mode: 0o644).publish(replacing: MemberFiles.exists(approvalsPath))
    }
}

/// A line of a file with approvals.
private struct ApprovalLine {
    let approval: RulesApproval
    let grant: GrantOffer?
    let resumption: SignedText?

    var json: [UInt8] {
        guard case .object(var members) = approval.json else { return approval.json.compact() }
        if let grant { members.append(JSONMember(name: RulesCalls.grantBesideApproval.name, value: grant.json)) }
        if let resumption, let value = try? JSONValue(parsing: resumption.json) {
            members.append(JSONMember(name: RulesCalls.resumptionBesideApproval.name, value: value))
        }
        return JSONValue.object(members).compact()
    }

    static func all(in file: String, in session: any ToolSession) throws(CommandFailure) -> [ApprovalLine] {
        let lines = try MemberFiles.read(file, "approval", in: session).split(separator: 0x0A).map(Array.init)
        do {
            return try lines.filter { !$0.withoutLayout.isEmpty }.map { line in
                let body = try JSONBody(line, RulesCalls.approvalFields)
                return try ApprovalLine(
                    approval: RulesApproval(body), grant: body[RulesCalls.grantBesideApproval].map(GrantOffer.init),
                    resumption: body[RulesCalls.resumptionBesideApproval].map(SignedText.init))
            }
        } catch {
            throw .failed(
                """
                \(file) contains a line that is not a valid approval. Remove that line, and ask the member to approve \
                again.
                """)
        }
    }
}

extension OperationApproval {
    /// Reads files with one approval on each line.
    package static func all(
        in files: [String], in session: any ToolSession
    ) throws(CommandFailure) -> [OperationApproval] {
        var approvals: [OperationApproval] = []
        for file in files { approvals += try ApprovalLine.all(in: file, in: session).map(\.approval.signed) }
        return approvals
    }
}

extension SigningRules {
    /// Reads rules that are not approved yet.
    ///
    /// - Throws: all their mistakes at once.
    static func draft(
        _ bytes: [UInt8], under manifest: CheckedManifest?, in session: any ToolSession
    ) throws(CommandFailure) -> SigningRules {
        try RulesMistakes.read(bytes, under: manifest) {
            $0.objectionsToEnd(in: session) + $0.objections(toDraftUnder: manifest)
        }
    }

    /// Says so if the grant for the budgets needs more members than the rules do.
    package func remarkOnGrant(
        under manifest: CheckedManifest?, by command: String = "renclave rules approve", to output: any Reporter
    ) {
        guard !budgets.isEmpty, let set = manifest?.manifestSet, set.neededForGrant > set.threshold else { return }
        output.remark(
            "Note: Budgets require a grant from more than half of the members, so \(set.neededForGrant) "
                + "members must run \(command).")
    }

    /// Sentences on assets that differ from the known ones, on misleading names and recipients, on wallets that cannot
    /// sign, and on rules that permit more or less than they seem to, share operations, or can never decide.
    package var remarks: (all: [RulesRemark], areRulesReachable: Bool) {
        let review = review(quote: \.quoted)
        var seen: Set<Pitfall> = []
        let misleading = pitfalls.filter { seen.insert($0).inserted }.map {
            RulesRemark.warning("\($0.sentence) \($0.hint)")
        }
        return (assetRemarks + misleading + lookAlikeWarnings + walletWarnings + review.remarks, review.areAllReachable)
    }
}

extension [UInt8] {
    /// The same text with LF or CRLF, with or without a last line end, and with or without a byte order mark.
    fileprivate var withOtherLineEnds: [[UInt8]] {
        let (carriage, feed): (UInt8, UInt8) = (0x0D, 0x0A)
        var plain = dropFirst(SavedText.markLength(span)).filter { $0 != carriage }
        if plain.last == feed { plain.removeLast() }
        let unix = [plain, plain + [feed]]
        let both = unix + unix.map { $0.flatMap { $0 == feed ? [carriage, feed] : [$0] } }
        return (both + both.map { SavedText.mark + $0 }).filter { $0 != self }
    }
}
