// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import Protocol
import SecretMemory

@testable import EnclaveCore

/// Reads a client's JSON, which only the enclave reads. What it accepts is within the limits, and no secret memory is
/// kept after a refusal.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let body = unsafe Array(FuzzInput(start, count).rest)
    do {
        try check(body, in: Memory.arena.get())
    } catch {
        preconditionFailure("no locked memory")
    }
    return 0
}

private enum Memory {
    static let arena = Result { try SecretArena([.init(bytes: 2048, slots: 3)]) }
}

private func check(_ body: [UInt8], in arena: SecretArena) throws {
    defer { precondition(arena.slotsLent == 0, "secret memory is kept") }
    for call in WalletRequest.Call.allCases { _ = try? WalletOrder(call, body.span, digest: [], arena: arena) }
    let order: SealedSeedOrder
    do throws(EnclaveError) {
        order = try SealedSeedOrder(body.span, arena: arena)
    } catch {
        return precondition(error.reason == .badBody || error.reason == .badPublicKey, "another reason")
    }
    precondition(order.passphrase.map { $0.withBytes { $0.count } <= Limits.passphraseBytes } ?? true)
    precondition(order.origin.map { Limits.seedTypeBytes.contains($0.type.utf8.count) } ?? true)
    precondition(order.origin.map { Limits.seedDataBytes.contains($0.data.utf8.count) } ?? true)
    precondition(order.approvals.allSatisfy { $0.signature.count == 64 })
    precondition(order.approvals.isEmpty || order.validUntil != nil && order.origin != nil)
}
