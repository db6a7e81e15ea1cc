// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Session
import TextFormats

/// A member's signed decision at a fork.
struct BranchChoice: Equatable, Sendable {
    private static let purpose = Array("renclave/branch-choice/v1\0".utf8)

    let alias: String
    /// The hash of the manifest whose words the member has confirmed.
    let kept: [UInt8]
    /// The last manifest of each other branch. The choice doesn't give up any later change on those.
    let dropped: [[UInt8]]
    /// Milliseconds since 1970. It only orders the choices of one member.
    let time: Int64
    private var signature: [UInt8] = []

    init(keeping kept: [UInt8], dropping dropped: [[UInt8]], at time: Int64, by member: OwnKey) throws(CommandFailure) {
        alias = member.alias
        self.kept = kept
        self.dropped = dropped
        self.time = time
        signature = try member.pair.sign(message)
    }

    func isSigned(by key: QuorumPublicKey) -> Bool { (try? key.verify(signature, of: message)) != nil }

    /// The signed bytes: purpose ‖ kept hash ‖ Borsh of the dropped hashes ‖ u64 time.
    private var message: [UInt8] {
        var writer = BorshWriter()
        writer.fixed(Self.purpose + kept)
        writer.array(dropped) { $0.fixed($1) }
        writer.u64(UInt64(clamping: time))
        return writer.bytes
    }

    var json: JSONValue {
        .fields([
            "member_alias": .string(alias), "kept": .hex(kept), "dropped": .array(dropped.map { .hex($0) }),
            "time_ms": .number(time), "signature": .hex(signature),
        ])
    }

    init(_ json: JSONValue) throws {
        alias = try json.required("member_alias").text()
        kept = try json.required("kept").hexBytes(count: 32)
        dropped = try json.required("dropped").elements().map { try $0.hexBytes(count: 32) }
        time = Int64(try json.required("time_ms").unsigned(max: 1 << 62))
        signature = try json.required("signature").hexBytes(count: 64)
        guard dropped.count <= Self.mostDropped else { throw QuorumError.malformedJSON }
    }

    /// Other members store a choice, so its size is limited.
    static let mostDropped = 64
}
