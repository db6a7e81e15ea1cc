// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import LogGaps
import NodeCache
import TextFormats

@testable import PaymentEngine
@testable import PaymentJournal
@testable import Signer
@testable import SignerAPI

// The gateway's audit log, as `PaymentLog` passes it on. A position counts the entries of each kind before it.

extension SimulatedGateway {
    func readLog(after position: JSONValue?, of account: AccountName) -> (page: LogExtract, reading: LogReading) {
        var reading = LogReading()
        switch logState {
        case .complete: break
        case .partial: reading.outages = [.silentPeer("peer")]
        case .hidden: return (LogExtract(), LogReading(outages: [.logsRefused(reason: "bad_token", words: "No.")]))
        case .unreachable: return (LogExtract(), LogReading(failure: "The gateway is down."))
        }
        func count(_ name: String) -> Int {
            if case .integer(let count) = position?.member(name) { Int(count.magnitude) } else { 0 }
        }
        let (new, requests) = (count("signatures")..<log.count, people?.log ?? [])
        if new.overlaps(lostEntries) {
            reading.gaps = [.entries(run: "0", firstNumber: Int64(lostEntries.lowerBound))]
        }
        reading.position = .fields([
            "signatures": .number(log.count), "requests": .number(requests.count), "stops": .number(stops.count),
        ])
        let stopped = hidesStops ? [] : stops.dropFirst(count("stops")).map { entry(for: $0, of: account) }
        let page = LogExtract(
            signatures: new.filter { !lostEntries.contains($0) }.map { entry(for: log[$0], of: account) },
            requests: requests.dropFirst(count("requests")).compactMap(entry(for:)) + stopped)
        return (page, reading)
    }

    private func entry(for signature: LoggedSignature<Family>, of account: AccountName) -> RecoveredSignature {
        RecoveredSignature {
            $0.chainID = account.chain.id
            $0.from = account.address.description
            $0.id = signature.id
            $0.time = signature.time.milliseconds
            $0.nonce = signature.slot.map { Amount(UInt64($0)) }
            $0.transaction = account.chain.text(of: signature.transaction)
            $0.isCancellation = signature.isCancellation
        }
    }

    private func entry(for stop: PaymentStop, of account: AccountName) -> RecoveredRequest {
        RecoveredRequest {
            $0.id = stop.paymentID
            $0.payer = account.payer
            $0.kind = stop.kind.rawValue
            $0.terms = Hex.encode(stop.terms)
        }
    }

    private func entry(for logged: (id: String, note: String?, event: SimulatedPeople.Logged)) -> RecoveredRequest? {
        var request = RecoveredRequest()
        request.id = logged.id
        request.note = logged.note
        switch logged.event {
        case .wait(let time): request.time = time.milliseconds
        case .passingWait: return nil
        case .rejection: request.rejectedBy = "approver"
        }
        return request
    }
}

extension Invoices {
    /// An entry of the audit log, with the terms that the real one has in it.
    func signature(
        in entry: RecoveredSignature, on chain: SimulatedChain, oldUntil lastOld: Moment?
    ) -> LoggedSignature<Family> {
        let transaction = ChainName.transactionID(in: entry.transaction) ?? []
        let isInvoice = !entry.isCancellation && entry.id.flatMap { orders[$0] } != nil
        let order = isInvoice ? chain.signed[transaction].map { World.transfer(of: $0.amount) } : nil
        var signature = LoggedSignature<Family>(
            id: entry.id, note: nil, time: Moment(milliseconds: entry.time), slot: entry.slot,
            transaction: transaction, isCancellation: entry.isCancellation,
            effect: order?.effect, transfer: order?.transfer, summary: PaymentSummary())
        signature.isOld = lastOld?.hasReached(signature.time) == true
        return signature
    }
}
