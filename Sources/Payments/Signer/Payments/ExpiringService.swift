// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import NodeAccess
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// The I/O that Solana and Tron have in common.
protocol ExpiringService: ChainService where Family == ExpiringFamily<Chain> {
    associatedtype Chain: ExpiringChain where Chain.Transfer: ColumnValue, Chain.Transaction: ColumnValue
    associatedtype Reader: ExpiringNode where Reader.Chain == Chain

    func chain(of payer: Payer) -> Chain
    func reader(of node: Node, for payer: Payer) -> Reader
    func send(_ signed: SignedBytes, to node: Node) async throws(SignerError)
    /// Adds the fees and block times that the chain's receipts don't have.
    func addDetails(to survey: inout ExpiringSurvey, for lookups: [ExpiringLookup<Chain>], from node: Node) async
}

extension ExpiringService {
    func addDetails(to survey: inout ExpiringSurvey, for lookups: [ExpiringLookup<Chain>], from node: Node) async {}

    var newLedger: ExpiryLedger { ExpiryLedger() }

    func family(of payer: Payer, on name: ChainName, stored: ExpiryLedger, at now: Moment) -> ExpiringFamily<Chain> {
        ExpiringFamily(chain(of: payer), stored: stored, at: now)
    }

    func quote(_ request: ExpiringQuoteRequest<Chain>, for payer: Payer) async throws -> ExpiringQuote<Chain> {
        try await nodes.withFailover { node throws(SignerError) in try await reader(of: node, for: payer).quote(request)
        }
    }

    /// It reads and builds what the payment would.
    func objection(
        to transfer: Chain.Transfer, from payer: Payer, having coins: Amount, like sample: FeeSample
    ) async throws -> SignerError? {
        let terms = try await nodes.withFailover { node throws(SignerError) in
            try await reader(of: node, for: payer).terms(for: transfer, paymentID: "")
        }
        guard let objection = chain(of: payer).objection(to: transfer, on: terms) else { return nil }
        guard !objection.isOf(.nodeUnavailable) else { throw objection }
        return objection
    }

    /// All of one survey is from one node.
    func survey(_ request: ExpiringSurveyRequest<Chain>, for payer: Payer) async throws(SignerError) -> ExpiringSurvey {
        try await nodes.withFailover { node throws(SignerError) in
            var survey = await reader(of: node, for: payer).survey(request)
            await addDetails(to: &survey, for: request.lookups, from: node)
            if let failure = survey.failure, survey.finality == nil, survey.head == nil, failure.isOf(.nodeUnavailable)
            {
                throw failure
            }
            // Another node may have the history that this one lacks, or may deliver what this one has dropped.
            let hasFailed = survey.sightings.values.contains { sighting in
                switch sighting {
                case .unprovable, .interrupted, .absent: true
                case .mined, .final, .reorged, .searched: false
                }
            }
            if hasFailed || survey.failure != nil { nodes.passOver(node) }
            if let block = survey.finality?.block ?? survey.head { nodes.note(head: block, of: node) }
            return survey
        }
    }

    static func survey(failing error: SignerError) -> ExpiringSurvey { ExpiringSurvey(failure: error) }

    func send(_ broadcast: Broadcast<ExpiringFamily<Chain>>, from payer: Payer) async -> BroadcastReply {
        do {
            try await nodes.withFailover { node throws(SignerError) in try await send(broadcast.signed, to: node) }
            return BroadcastReply()
        } catch {
            return BroadcastReply(error: error)
        }
    }
}
