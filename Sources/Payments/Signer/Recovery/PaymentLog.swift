// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import PaymentJournal
import Protocol
package import TextFormats

/// The verified audit log, as far as it concerns payments. The commands supply it, because it needs the quorum file.
package protocol PaymentLog: Sendable {
    /// Passes on the new entries, page by page.
    ///
    /// - Parameters:
    ///   - position: from an earlier reading; nil for the whole log.
    ///   - accounts: objects with `chain_id` and `address`.
    func read(
        after position: JSONValue?, of accounts: [JSONValue], _ take: (LogExtract) async throws -> Void
    ) async throws -> LogReading
}

/// The end of a reading.
package struct LogReading: Sendable {
    /// Where the next reading continues; nil unless this one has reached the enclave's latest entry.
    package var position: JSONValue?
    /// Where entries are missing for good, or may be. Each is a sentence.
    package var gaps: [String] = []
    /// Why this reading is incomplete, although a later one may not be.
    package var outages: [String] = []
    /// Whether it has left out IDs on Solana or Tron, because other addresses have paid them.
    package var hasOtherPayers = false

    package init() {}
}

/// Signatures, requests for approval and rejections, in the form that `POST payments/recover` accepts.
package struct LogExtract: Equatable, Sendable {
    var signatures: [JSONValue]
    /// Each also has its `time_ms`.
    var requests: [JSONValue]

    package init(signatures: [JSONValue] = [], requests: [JSONValue] = []) {
        self.signatures = signatures
        self.requests = requests
    }

    var count: Int { signatures.count + requests.count }

    mutating func append(_ other: LogExtract) {
        signatures += other.signatures
        requests += other.requests
    }

    var rejections: [JSONValue] { requests.filter { $0.text("rejected_by") != nil } }

    /// The requests that people can still reject.
    func waits(at now: Moment) -> [JSONValue] {
        let oldest = now.milliseconds - Limits.approvalMilliseconds
        return requests.filter { $0.text("rejected_by") == nil && $0.integer("time_ms") ?? .max > oldest }
    }

    /// Without their times, which a signer of an earlier release refuses.
    func requestPages(of size: Int, at now: Moment) -> [[JSONValue]] {
        (rejections + waits(at: now)).map { request in
            ImportedRequest.fields.reduce(JSONValue.object([])) { kept, name in
                request.member(name).map { kept.adding(name, $0) } ?? kept
            }
        }.pages(of: size)
    }

    /// In the order of the nonces. No page ends between two signatures for one nonce.
    func signaturePages(of size: Int) -> [[JSONValue]] {
        let placed = signatures.enumerated().map { place, json in
            (nonce: json.text("nonce").flatMap { Int($0) } ?? place, time: json.integer("time_ms") ?? 0, json: json)
        }
        var pages: [[JSONValue]] = []
        var last: Int?
        for signature in placed.sorted(by: { ($0.nonce, $0.time) < ($1.nonce, $1.time) }) {
            if pages.last.map({ $0.count >= size && signature.nonce != last }) ?? true { pages.append([]) }
            pages[pages.count - 1].append(signature.json)
            last = signature.nonce
        }
        return pages
    }
}
