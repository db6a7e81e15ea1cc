// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
package import Session
package import TextFormats

/// A member's signed statement that their key opened their share. Only the holder of the same secret key can sign it.
package struct DrillAnswer: Equatable, Sendable {
    private static let purpose = Array("renclave/drill/v1\0".utf8)

    package let alias: String
    /// When the share was opened.
    package let moment: Moment
    /// 64 bytes.
    package let signature: [UInt8]

    /// - Parameter shareHash: SHA-512 of the opened share, which the genesis names.
    package init(alias: String, at moment: Moment, shareHash: [UInt8], by pair: MemberKey) throws(CommandFailure) {
        self.alias = alias
        self.moment = moment
        signature = try pair.sign(Self.message(shareHash, moment))
    }

    /// Whether the owner of this share signed the answer for it.
    package func isValid(for share: ShareCommitments.Entry) -> Bool {
        guard share.member.alias == alias, let key = try? QuorumPublicKey(share.member.publicKey) else { return false }
        return (try? key.verify(signature, of: Self.message(share.shareHash, moment))) != nil
    }

    /// The signed bytes: purpose ‖ SHA-512 of the share ‖ milliseconds since 1970, little-endian.
    private static func message(_ shareHash: [UInt8], _ moment: Moment) -> [UInt8] {
        var writer = BorshWriter()
        writer.fixed(purpose + shareHash)
        writer.u64(UInt64(clamping: moment.milliseconds))
        return writer.bytes
    }
}

extension QuorumFile {
    /// The last answer of each present member for their present share, in the order of the share set.
    package var lastDrills: [DrillAnswer?] {
        present.shares.commitments.shares.map { share in drills.first { $0.isValid(for: share) } }
    }
}

extension QuorumFile {
    /// Checks that a member's key opens their share, and adds their signed answer.
    package mutating func drill(as member: OwnKey, at moment: Moment) throws(CommandFailure) -> DrillAnswer {
        try checkShare(of: member)
        guard let hash = present.shares.share(of: member.pair.publicKey)?.expectation?.hash else {
            throw .failed("\(member.alias.quoted) has no share of this key.")
        }
        let answer = try DrillAnswer(alias: member.alias, at: moment, shareHash: hash, by: member.pair)
        try add(answer)
        return answer
    }

    /// The present members who haven't shown that they can open their present share.
    package var membersWithoutDrill: [String] {
        zip(present.shares.commitments.shares, lastDrills).filter { $1 == nil }.map(\.0.member.alias)
    }
}

extension DrillAnswer {
    package var json: JSONValue {
        .fields([
            "member_alias": .string(alias), "time_ms": .number(UInt64(clamping: moment.milliseconds)),
            "signature": .hex(signature),
        ])
    }

    package init(_ json: JSONValue) throws(QuorumError) {
        alias = try json.required("member_alias").text()
        moment = Moment(milliseconds: Int64(try json.required("time_ms").unsigned(max: UInt64(Int64.max))))
        signature = try json.required("signature").hexBytes(count: 64)
    }
}
