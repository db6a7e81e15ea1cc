// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// Signatures, requests for approval, rejections and stops, in the form that `POST payments/recover` accepts.
struct LogExtract: Equatable, Sendable {
    var signatures: [RecoveredSignature] = []
    var requests: [RecoveredRequest] = []
    /// Only the ``SweepLog``'s reading has these.
    var otherSignatures: [OtherSignature] = []

    var count: Int { signatures.count + requests.count }

    var ids: [String] { signatures.compactMap(\.id) + requests.map(\.id) }

    mutating func append(_ other: LogExtract) {
        signatures += other.signatures
        requests += other.requests
    }

    /// These come before the signatures, whose terms they explain.
    var corrections: [RecoveredRequest] { requests.filter(\.isCorrection) }

    /// These come after the signatures, so that no payment is reported as unpaid before the journal has those.
    var otherDecisions: [RecoveredRequest] { requests.filter { !$0.isCorrection } }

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

extension RecoveredRequest {
    /// The kind of a signature that the caller has got for another address.
    static let signatureKind = "signature"

    fileprivate var isCorrection: Bool { kind == PaymentStop.Kind.correct.rawValue }
}
