// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives

/// What a member signs to approve one operation.
package enum OperationMessage {
    /// Purpose ‖ quorum key fingerprint ‖ Borsh of the rest. What does not apply is empty or zero.
    package static func bytes(
        quorumKey: [UInt8], kind: String, seed: (type: String, data: String, strength: UInt16), walletID: [UInt8]?,
        chain: String,
        path: String, payload: [UInt8], validUntil: UInt64
    ) -> [UInt8] {
        var operation = BorshWriter(capacity: 256 + payload.count)
        operation.fixed(Array("renclave/operation/v1\0".utf8))
        operation.fixed(quorumKey)
        for text in [kind, seed.type, seed.data] { operation.string(text) }
        operation.u16(seed.strength)
        operation.fixed(walletID ?? [UInt8](repeating: 0, count: SHA256.byteCount))
        for text in [chain, path] { operation.string(text) }
        operation.bytes(payload)
        operation.u64(validUntil)
        return operation.bytes
    }
}
