// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol

/// For recent payment IDs, the slot of the last signature that has left this gateway. Another transaction in that slot
/// can't pay the ID a second time, so neither a rejection nor a stop withholds it.
struct ReleasedSlots: Sendable {
    /// The start of ``Decision/slot``.
    struct Slot: Equatable, Sendable {
        private let number: UInt64

        init(_ bytes: [UInt8]) { number = PeerInbox.revision(in: Array(bytes.prefix(8))) }

        var bytes: [UInt8] { number.littleEndianBytes }
    }

    private static let generationSize = 6000

    /// By the payments' hashes, whose key is secret.
    private var newer: [Int: Slot] = [:]
    private var older: [Int: Slot] = [:]

    subscript(payment: CallersPayment) -> Slot? {
        get { newer[Self.key(payment)] ?? older[Self.key(payment)] }
        set {
            if newer.count >= Self.generationSize { older = exchange(&newer, with: [:]) }
            newer[Self.key(payment)] = newValue
        }
    }

    /// A slot belongs to an address, whichever caller has asked.
    private static func key(_ payment: CallersPayment) -> Int {
        [payment.payer ?? payment.caller, payment.identifier].hashValue
    }
}

extension [KeptRejection] {
    /// Whether a signature for their payment ID may leave the gateway.
    ///
    /// - Parameter requests: those for the very transaction that is signed. A budget that has room again signs it
    ///   before the inbox is asked for their approvals.
    func permit(_ slot: ReleasedSlots.Slot, isApproved: Bool, requests: [InboxEntry]) -> Bool {
        let isReplacement = contains { $0.releasedSlot == slot }
        let isApprovedSince = requests.contains { request in
            request.state == .approved
                && allSatisfy {
                    $0.payment.isSame(as: request.callersPayment)
                        && $0.validUntil - Limits.approvalMilliseconds <= request.askedAt
                }
        }
        return isApproved || isReplacement || isApprovedSince
    }
}
