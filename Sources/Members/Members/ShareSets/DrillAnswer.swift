// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Session
package import TextFormats

/// A member's signed statement that their key opened their share. Only the holder of the same secret key can sign it.
package struct DrillAnswer: Equatable, Sendable {
    package let alias: String
    /// When the share was opened.
    package let moment: Moment
    /// Covers only the hash of the opened share. Earlier releases write and read nothing else.
    private let signature: [UInt8]
    /// The encrypted share that opened; nil in an answer of an earlier release.
    let envelope: [UInt8]?
    private let envelopeSignature: [UInt8]?

    init(
        opening envelope: [UInt8], of share: ShareCommitments.Entry, at moment: Moment, by pair: MemberKey
    ) throws(CommandFailure) {
        alias = share.member.alias
        self.moment = moment
        self.envelope = envelope
        signature = try pair.sign(Self.message(share.shareHash, moment, nil))
        envelopeSignature = try pair.sign(Self.message(share.shareHash, moment, envelope))
    }

    /// Whether the owner of this share signed the answer for it.
    func isValid(for share: ShareCommitments.Entry) -> Bool {
        guard share.member.alias == alias, let key = try? QuorumPublicKey(share.member.publicKey) else { return false }
        func covers(_ envelope: [UInt8]?, _ signature: [UInt8]) -> Bool {
            (try? key.verify(signature, of: Self.message(share.shareHash, moment, envelope))) != nil
        }
        guard covers(nil, signature) else { return false }
        guard let envelopeSignature else { return true }
        return covers(envelope, envelopeSignature)
    }

    /// The signed bytes: purpose ‖ SHA-512 of the share ‖ u64 milliseconds since 1970 ‖ in version 2, the envelope.
    private static func message(_ shareHash: [UInt8], _ moment: Moment, _ envelope: [UInt8]?) -> [UInt8] {
        var writer = BorshWriter()
        writer.fixed(Array("renclave/drill/v\(envelope == nil ? 1 : 2)\0".utf8) + shareHash)
        writer.u64(UInt64(clamping: moment.milliseconds))
        if let envelope { writer.fixed(envelope) }
        return writer.bytes
    }

    var json: JSONValue {
        .fields([
            "member_alias": .string(alias), "time_ms": .number(UInt64(clamping: moment.milliseconds)),
            "signature": .hex(signature), "encrypted_share": envelope.map { .hex($0) },
            "share_signature": envelopeSignature.map { .hex($0) },
        ])
    }

    init(_ json: JSONValue) throws(QuorumError) {
        alias = try json.required("member_alias").text()
        moment = Moment(milliseconds: Int64(try json.required("time_ms").unsigned(max: UInt64(Int64.max))))
        signature = try json.required("signature").hexBytes(count: 64)
        envelope = try json.optional("encrypted_share")?.hexBytes(count: SealedShare.byteCount)
        envelopeSignature = envelope == nil ? nil : try json.required("share_signature").hexBytes(count: 64)
    }
}
