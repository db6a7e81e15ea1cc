// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol
import Synchronization

/// Signs for a journal only if that has read the audit log. ``LogFloors`` decides.
final class LogFence: Sendable {
    private static let address = Fields([WalletCalls.answer.address.optional])
    private static let unread = RequestError(
        .logUnread, message: "The audit log may have signatures from this address that the signer hasn't read.",
        hint: "read every log to its end, and then send the position from this response")

    private let floors: Mutex<LogFloors>
    private let audit: AuditWriter
    private let loops: any EventLoopGroup

    init(gateway: String, audit: AuditWriter, loops: any EventLoopGroup) {
        floors = Mutex(LogFloors(gateway: gateway))
        self.audit = audit
        self.loops = loops
    }

    /// Spares the budget a signature that would be withheld.
    func admits(_ claim: LogClaim) -> Bool { floors.withLock { $0.admits(claim) } }

    /// For a signature with a payment ID.
    ///
    /// - Returns: the signer's next position; nil if the signature must be withheld.
    func release(_ result: WalletResult, under claim: LogClaim?) -> String? {
        // A PSBT has no single address, and no journal pays with one.
        let named = try? JSONBody(answer: result.answer, Self.address)[WalletCalls.answer.address.optional]
        let address = named ?? claim?.address ?? ""
        return floors.withLock { $0.release(by: address, under: claim) ? $0.position : nil }
    }

    /// Call it before the enclave gets a grant.
    func raiseAll() { floors.withLock { $0.raiseAll() } }

    /// The signer takes the position first, and then reads. So every entry up to there must be readable by then.
    func refusal() async -> Step {
        var refusal = Refusal(Self.unread)
        refusal.position = floors.withLock { $0.position }
        do {
            try await audit.written(nil, on: loops.any()).get()
            return .refusing(refusal)
        } catch {
            // If the file is writable, the enclave didn't give its entries, as just after this gateway has started.
            return .refusing(audit.isWritable ? EnclaveCallError.unavailable : error)
        }
    }
}
