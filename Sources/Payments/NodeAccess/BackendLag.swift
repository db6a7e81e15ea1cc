// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import TextFormats

/// How a Solana node says that it hasn't reached a slot yet. Other chains' nodes use these codes for other things.
///
/// The finalized block is the newest, so behind a load balancer, one backend often names a slot that the next lacks.
enum BackendLag {
    /// Before each repeat of a read. Together, they last for about eight slots.
    static let pauses: [Duration] = [50, 100, 200, 400, 800].map { Duration.milliseconds($0) }

    /// Agave's codes for a block that it doesn't have yet, one that it hasn't indexed yet, and `minContextSlot`.
    static let codes = [-32004, -32014, -32016]
    /// Superbank's code for a skipped or lost slot, which `getBlockTime` also returns for one beyond its store.
    private static let missingSlotCode = -32009
    /// An error is short, so the results of ordinary calls aren't parsed twice.
    private static let longestBody = 2048

    static func isReported(by error: JSONNode) -> Bool {
        guard let code = SignerError(ofNode: error).nodeCode else { return false }
        return codes.contains(code)
    }

    /// Whether the same call may get a result a moment later.
    static func mayExplain(_ body: [UInt8], asResponseTo method: String) -> Bool {
        guard body.count <= longestBody, let error = try? JSONNode(parsing: body).members(["error"])["error"] else {
            return false
        }
        if method == "getBlockTime", SignerError(ofNode: error).nodeCode == missingSlotCode { return true }
        return isReported(by: error)
    }
}
