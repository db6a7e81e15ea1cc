// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import FuzzKit
import Intent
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
    for call in WalletRequest.Call.allCases { _ = try? WalletCall(call, body.span, digest: [], arena: arena) }
    try? readBatch(body.span, arena)
    let call: SealedSeedCall
    do {
        call = try SealedSeedCall(body.span, arena: arena)
    } catch {
        return precondition(error is RequestError || (error as? EnclaveError)?.code == .badPublicKey, "another reason")
    }
    let (delivery, approvals) = (call.delivery, call.approvals)
    precondition(delivery.passphrase.map { $0.withBytes { $0.count } <= Limits.passphraseBytes } ?? true)
    precondition(delivery.origin.map { Limits.seedTypeBytes.contains($0.type.utf8.count) } ?? true)
    precondition(delivery.origin.map { Limits.seedDataBytes.contains($0.data.utf8.count) } ?? true)
    precondition(approvals.list.allSatisfy { $0.signature.count == 64 })
    precondition(approvals.list.isEmpty || approvals.validUntil != nil && delivery.origin != nil)
}

private func readBatch(_ text: Span<UInt8>, _ arena: SecretArena) throws {
    let body = try JSONBody(locked: text, SignBatch.call.request, bodies: SignBatch.requests)
    let places = try body.places(of: SignBatch.requests, in: text)
    precondition(Limits.batchRequests.contains(places.count), "a batch of another size")
    for place in places { _ = try? WalletCall(.sign, text.extracting(place), digest: [], arena: arena) }
}
