// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Glibc
package import Quorum
import QuotedText
import SecretMemory
package import Session
import TextFormats

/// A folder for an operation that waits for approvals: the recipient's secret key, the operation for the members, and
/// the approvals that they send back. It exists only while the request is open.
package struct OperationFolder: Sendable {
    /// What is saved.
    package struct Content: Sendable {
        package let recipient: QuorumKeyPair
        package let operation: OfferedOperation

        package init(recipient: QuorumKeyPair, operation: OfferedOperation) {
            self.recipient = recipient
            self.operation = operation
        }
    }

    package let path: String

    package init(path: String) {
        self.path = path
    }

    private var keyPath: String { Directory.path(of: "recipient.secret", in: path) }
    /// The file for the members.
    package var operationPath: String { Directory.path(of: "operation.json", in: path) }

    /// The paths of all approvals in the folder.
    package var approvalPaths: [String] {
        Directory.files(in: path).filter { $0.hasSuffix(".approval") }.map { Directory.path(of: $0, in: path) }
    }

    /// The name of a member's approval, without characters that could lead to another directory.
    package static func approvalName(of alias: String) -> String {
        var name = String.UnicodeScalarView()
        for scalar in alias.unicodeScalars {
            name.append(scalar == "/" || scalar.properties.generalCategory == .control ? "-" : scalar)
        }
        return String(name) + ".approval"
    }

    /// The saved request; `nil` if it is missing.
    ///
    /// - Throws: ``CommandFailure``, also if another user could have put the files there: the recipient's key would be
    ///   theirs too.
    package func read(in session: any ToolSession) throws(CommandFailure) -> Content? {
        guard MemberFiles.exists(operationPath) else { return nil }
        guard MemberFiles.isPrivate(path) else {
            throw .failed(
                "Other users may be able to access the directory \(path.quoted), and therefore the phrase.",
                hint: "Remove it, and run the command in a directory that only you can access.")
        }
        return Content(
            recipient: try KeyFile.readSeed(keyPath, passphraseFile: nil, in: session),
            operation: try OfferedOperation(MemberFiles.read(operationPath, "operation", in: session)))
    }

    /// Saves a request. An earlier one for the same recipient is replaced, with its approvals, which are not valid for
    /// the new one.
    package func save(_ content: Content, in session: any ToolSession) throws(CommandFailure) {
        if MemberFiles.exists(operationPath) {
            removeApprovals()
            return try StagedFile(content.operation.json.span, for: operationPath, mode: 0o644).publish(replacing: true)
        }
        let batch = FileBatch(force: false, remarkingOn: session.reporter)
        try batch.makeDirectory(path)
        try KeyFile.text(of: content.recipient, passphrase: nil).withBytes { text throws(CommandFailure) in
            try batch.stage(text, for: keyPath, mode: 0o600)
        }
        try batch.stage(content.operation.json.span, for: operationPath, mode: 0o644)
        try batch.publish()
    }

    /// Saves approvals that are not in the folder yet.
    package func save(_ approvals: [OperationApproval]) throws(CommandFailure) {
        for approval in approvals {
            let path = Directory.path(of: Self.approvalName(of: approval.memberAlias), in: path)
            guard !MemberFiles.exists(path) else { continue }
            try StagedFile(approval.file.span, for: path, mode: 0o644).publish(
                replacing: false, conflict: CommandFailure.alreadyThere)
        }
    }

    /// Removes everything that belongs to the request. A folder with other files stays.
    package func remove() {
        guard MemberFiles.exists(operationPath) else { return }
        removeApprovals()
        // The paths are copied for the calls. What cannot be removed stays.
        for path in [operationPath, keyPath] { unsafe unlink(path) }
        unsafe rmdir(path)
    }

    private func removeApprovals() {
        for path in approvalPaths { unsafe unlink(path) }
    }
}
