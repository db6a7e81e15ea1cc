// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAccess
import Intent
import TextFormats

/// Performs the engine's actions, with the gateway and the nodes. It decides nothing.
struct PaymentServices: Sendable {
    let accounts: Accounts
    let nodes: Nodes
    let journal: Journal
    let rules: VerifiedRules
    let monitor: PaymentMonitor
    let options: SendingOptions
    /// nil if the approvals of `eth_sendTransaction` cover the exact bytes.
    let maxFee: FeeCap?

    var familySettings: EVMFamily.Settings {
        EVMFamily.Settings(
            nodes: nodes.origins, confirmations: options.confirmations, stuckAfter: options.stuckAfter, maxFee: maxFee)
    }

    /// - Parameter chainID: the engine's. It can come from the journal while no node has told its own.
    func perform(
        _ action: EngineAction<EVMFamily>, for account: Accounts.Account, on chainID: Amount?
    ) async -> Event<EVMFamily>? {
        switch action {
        case .quote(let job, let request, let accepted):
            return .quoted(job: job, await result { try await quote(request, accepted: accepted, on: chainID) })
        case .dryRun(let order):
            return .dryRunEnded(
                await result {
                    try await accounts.dryRun(order.transaction.unsigned, as: account, labels: order.labels)
                })
        case .sign(let order):
            return .signed(
                await result {
                    let signed = try await accounts.sign(order.transaction.unsigned, as: account, labels: order.labels)
                    return SignedBytes(id: signed.hash, bytes: signed.bytes(with: order.transaction.sidecar))
                })
        case .broadcast(let broadcast): return .broadcastEnded(await send(broadcast, from: account.address))
        case .rebroadcast(let broadcast): return .rebroadcastEnded(await send(broadcast, from: account.address))
        case .survey(let request): return .surveyed(await survey(request, on: chainID))
        case .checkFreeze: return .freezeChecked(isFrozen: await isFrozen())
        case .reply, .notify: return nil
        }
    }

    private func result<Value>(_ work: () async throws -> Value) async -> Result<Value, SignerError> {
        do {
            return .success(try await work())
        } catch {
            return .failure(SignerError(error))
        }
    }

    private func requireNode(on chainID: Amount?) async throws(SignerError) {
        let actual = try await nodes.chainID()
        guard actual != chainID else { return }
        throw SignerError(.nodeUnavailable, "The node is on chain \(actual), and these payments are not.")
    }

    // MARK: The nodes

    private func quote(
        _ request: EVMQuoteRequest, accepted: Order<EVMFamily>?, on chainID: Amount?
    ) async throws -> EVMQuote {
        try await requireNode(on: chainID)
        if let accepted, let chainID { try await rules.names(on: chainID).requireUnchanged(accepted) }
        do {
            return try await nodes.withFailover { node throws(SignerError) in
                let quote: EVMQuote
                do throws(SignerError) {
                    quote = try await node.quote(request)
                } catch {
                    if error.isOfNode, !error.isOfExecution, !error.lacksFunds { nodes.passOver(node) }
                    throw error
                }
                if quote.reading.pendingCount < request.finalCount { nodes.passOver(node) }
                if let balance = quote.reading.balances[nil], let transaction = request.pricing {
                    let price = quote.reading.market.prices(forType: transaction.type).most
                    monitor.note(
                        balance, of: request.address,
                        needed: price.times(max(quote.gasEstimate ?? .zero, transaction.gas).low), onlyIfShort: true)
                }
                return quote
            }
        } catch {
            if error.lacksFunds { await noteShortage(of: request.address, for: nil) }
            throw error
        }
    }

    private func send(_ broadcast: Broadcast<EVMFamily>, from address: EthereumAddress) async -> BroadcastReply {
        var reply = BroadcastReply()
        var count = 0
        do {
            try await nodes.withFailover { node throws(SignerError) in
                count += 1
                reply = await node.broadcast(broadcast.signed, mode: broadcast.mode)
                if let error = reply.error, !reply.nodeHasIt, error.nodeRejection == nil { throw error }
            }
        } catch {
            reply.error = error
        }
        reply.mayHaveSpread = count > 1
        if reply.error?.lacksFunds == true { await noteShortage(of: address, for: broadcast.transaction) }
        return reply
    }

    private func survey(_ request: EVMSurveyRequest, on chainID: Amount?) async -> EVMSurvey {
        do {
            try await requireNode(on: chainID)
            // All of one survey is from one node.
            return try await nodes.withFailover { node throws(SignerError) in
                let survey = await node.survey(request)
                if let failure = survey.failure, survey.view == nil, failure.isOf(.nodeUnavailable) { throw failure }
                // Another node may have the receipts that this one lacks.
                if survey.failure != nil || survey.lookups.contains(where: { $0.receipt == nil }) {
                    nodes.passOver(node)
                }
                if let head = survey.view?.head ?? request.unchangedHead { nodes.note(head: head, of: node) }
                return survey
            }
        } catch {
            return EVMSurvey(failure: error)
        }
    }

    /// After a node has refused a transaction for lack of funds.
    private func noteShortage(of address: EthereumAddress, for transaction: EVMTransaction?) async {
        guard let balance = await balance(of: address) else { return }
        var needed = transaction?.highestFee ?? Amount(1)
        // The balance covers all that the transaction shows, so the node counts more, such as a rollup's data fee.
        if let transaction, balance >= transaction.highestFee + transaction.unsigned.value {
            needed = balance + Amount(1)
        }
        monitor.note(balance, of: address, needed: needed, onlyIfShort: true)
    }

    /// nil if no node tells it.
    func balance(of address: EthereumAddress) async -> Amount? {
        try? await nodes.withFailover { node throws(SignerError) in try await node.balance(of: address, at: .latest) }
    }

    // MARK: The gateway

    /// The gateway's word is enough, because a hostile one can broadcast the transactions itself.
    private func isFrozen() async -> Bool? {
        try? await accounts.client.gateway.runs(of: nil).contains { $0.status.isFrozen }
    }
}

extension SignatureOrder {
    /// Payments without an id share one name, and differ by their bytes. So a retry finds its entry in the inbox, also
    /// at another signer. The enclave signs one nonce for each approval.
    fileprivate var labels: Accounts.Labels {
        let flexible = maxFee.map { FlexibleTerms(identifier: id ?? "eth_sendTransaction", maxFee: $0) }
        return Accounts.Labels(identifier: id, note: note, flexible: flexible)
    }
}
