// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import PaymentEngine
import PaymentJournal
import Protocol
import SignerAPI
import TextFormats

/// Signatures, requests for approval and rejections, in the form that `POST payments/recover` accepts.
struct LogExtract: Equatable, Sendable {
    var signatures: [RecoveredSignature] = []
    var requests: [RecoveredRequest] = []

    var count: Int { signatures.count + requests.count }

    var ids: [String] { signatures.compactMap(\.id) + requests.map(\.id) }

    mutating func append(_ other: LogExtract) {
        signatures += other.signatures
        requests += other.requests
    }

    var rejections: [RecoveredRequest] { requests.filter { $0.rejectedBy != nil } }

    /// The requests that people can still reject.
    func waits(at now: Moment) -> [RecoveredRequest] {
        let oldest = now.milliseconds - Limits.approvalMilliseconds
        return requests.filter { $0.rejectedBy == nil && $0.time ?? .max > oldest }
    }

    /// In the order of the nonces. No page ends between two signatures for one nonce.
    func signaturePages(of size: Int) -> [[RecoveredSignature]] {
        let placed = signatures.enumerated().map { place, entry in
            (nonce: entry.slot ?? Slot(place), time: entry.time, entry: entry)
        }
        var pages: [[RecoveredSignature]] = []
        var last: Slot?
        for signature in placed.sorted(by: { ($0.nonce, $0.time) < ($1.nonce, $1.time) }) {
            if pages.last.map({ $0.count >= size && signature.nonce != last }) ?? true { pages.append([]) }
            pages[pages.count - 1].append(signature.entry)
            last = signature.nonce
        }
        return pages
    }
}
