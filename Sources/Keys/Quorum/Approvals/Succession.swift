// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// The quorum key's statement that a manifest follows another one whose members were different. The enclave that splits
/// the key again signs it.
package struct Succession: Equatable, Sendable {
    private static let purpose = Array("renclave/successor/v1\0".utf8)

    /// The hash of the manifest before, 32 bytes.
    package let before: [UInt8]
    /// The hash of the manifest with the new members, 32 bytes.
    package let after: [UInt8]
    /// How often the key has been split again, counted from 1.
    package let epoch: UInt32
    /// 64 bytes.
    package let signature: [UInt8]

    /// Signs the statement.
    package init(
        from before: CheckedManifest, to after: CheckedManifest, epoch: UInt32, by key: QuorumKeyPair
    ) throws(QuorumError) {
        self.before = before.hash
        self.after = after.hash
        self.epoch = epoch
        signature = try key.sign(Self.message(before.hash, after.hash, epoch))
    }

    /// Whether this quorum key signed the statement.
    package func isSigned(by key: QuorumPublicKey) -> Bool {
        (try? key.verify(signature, of: Self.message(before, after, epoch))) != nil
    }

    /// The signed bytes: purpose ‖ both hashes ‖ u32 epoch.
    private static func message(_ before: [UInt8], _ after: [UInt8], _ epoch: UInt32) -> [UInt8] {
        var writer = BorshWriter()
        writer.fixed(purpose + before + after)
        writer.u32(epoch)
        return writer.bytes
    }
}

extension Sequence<Succession> {
    /// Whether they lead from one manifest to another, in one step or several, each signed by the quorum key.
    package func lead(from before: [UInt8], to after: [UInt8], by key: QuorumPublicKey) -> Bool {
        var reached = [before]
        for step in self where reached.contains(step.before) && step.isSigned(by: key) { reached.append(step.after) }
        return reached.dropFirst().contains(after)
    }

    /// Whether they begin with these changes, and so are not another line of members.
    package func continues(_ earlier: [Succession]) -> Bool {
        starts(with: earlier) { $0.after == $1.after }
    }
}

extension Succession {
    var json: JSONValue {
        .fields([
            "before": .list(of: before), "after": .list(of: after), "epoch": .number(epoch),
            "signature": .list(of: signature),
        ])
    }

    init(_ fields: CommitmentsFields) throws(CommitmentsFlaw) {
        before = try fields.bytes("before", 32)
        after = try fields.bytes("after", 32)
        epoch = try fields.number("epoch")
        signature = try fields.bytes("signature", 64)
        try fields.expect(4)
    }
}
