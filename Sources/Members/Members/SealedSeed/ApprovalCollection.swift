// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Quorum
import QuotedText
package import Session
import TextFormats

/// The valid approvals of one operation, one for each member.
package struct ApprovalCollection: Sendable {
    /// The manifest whose manifest set approves.
    package let manifest: CheckedManifest?
    package private(set) var operation: OfferedOperation?
    private var byMember: [Int: OperationApproval] = [:]

    package init(manifest: CheckedManifest?) {
        self.manifest = manifest
    }

    /// In the order of the manifest set.
    package var approvals: [OperationApproval] { byMember.sorted { $0.key < $1.key }.map(\.value) }

    package var isComplete: Bool { operation.map { byMember.count >= Int($0.needed) } ?? true }

    /// Begins again, for another operation.
    package mutating func begin(_ operation: OfferedOperation) {
        self.operation = operation
        byMember = [:]
    }

    /// Adds an approval from a file.
    ///
    /// - Throws: ``CommandFailure`` with the file's name, if it is not a valid approval of this operation.
    package mutating func add(_ path: String, in session: any ToolSession) throws(CommandFailure) {
        let bytes = try MemberFiles.read(path, "approval", in: session)
        let approval: OperationApproval
        do {
            approval = try OperationApproval(file: bytes)
        } catch {
            throw .failed("\(path.quoted) is not an approval: \(error.message)")
        }
        guard let operation, let manifest else { return }
        guard let member = operation.approver(approval, in: manifest) else {
            throw .failed(
                "\(path.quoted) is not an approval of this request, or is not from a member of the manifest set.",
                hint: "Remove the file, and ask the member to approve the current operation.json.")
        }
        byMember[member] = approval
    }

    /// Approves with a member's key.
    package mutating func sign(with pair: MemberKey) throws(CommandFailure) {
        guard let operation, let manifest else { return }
        guard let member = manifest.manifestSet.keys.firstIndex(of: pair.publicKey) else {
            throw .failed(
                """
                A key passed with --member-key doesn't belong to any member of the manifest set. Pass only \
                members' keys.
                """)
        }
        byMember[member] = try operation.approve(as: manifest.manifestSet.set.members[member].alias, with: pair)
    }
}
