// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import NodeCache
package import SignerAPI
import TextFormats

/// One address on a chain without nonces, whose transactions expire. ``ExpiringFamily`` makes a ``ChainFamily`` of it.
///
/// A *mark* is the chain's own measure for expiry: a block height on Solana, and a block's time on Tron. No clock
/// decides that a transaction is dead.
package protocol ExpiringChain: ChainTypes {
    /// What a node says about fees and about the account, for one transfer.
    associatedtype Terms: ExpiringTerms

    /// How far the expiry of the signer's transactions can lie beyond the finalized mark.
    static var longestLifetime: Int64 { get }
    /// A transaction with less time left isn't worth its approvals and its share of the budget.
    static var shortestLifetime: Int64 { get }

    /// The longest pause between two surveys while mined transactions become final.
    static var finalityPause: Duration { get }

    var accountDescription: String { get }

    /// The last mark at which it can be mined.
    static func expiry(of transaction: Transaction) -> Int64

    /// nil if the ID depends on the signature. Then the bytes must depend on the payment's ID.
    static func id(ofUnsigned transaction: Transaction) -> TransactionID?

    /// The fee up to which approvals must hold, in the smallest unit. It covers the payment's later attempts too.
    static func approvedFee(for transaction: Transaction) -> Amount

    /// Refuses a transfer that would fail.
    ///
    /// - Returns: at least one. Any others have lower fees, in case the rules refuse the first.
    func transactions(for draft: ExpiringDraft<Self>, on terms: Terms) throws(SignerError) -> [Transaction]
}

extension ExpiringChain {
    /// What a payment's first attempt would be refused with, if no other were in flight.
    package func objection(to transfer: Transfer, on terms: Terms) -> SignerError? {
        let draft = ExpiringDraft<Self>(
            transfer: transfer, paymentID: "", slot: max(terms.mark, 0), expiredCount: 0, inFlight: [])
        do {
            _ = try transactions(for: draft, on: terms)
            return nil
        } catch {
            return error
        }
    }

    /// A node whose blocks are older is catching up, and a transaction from them would soon expire. The clock only
    /// delays a payment here.
    static func requireFresh(
        _ blockTime: Moment?, youngerThan oldestView: Duration, at now: Moment
    ) throws(SignerError) {
        if let blockTime, !now.hasReached(blockTime.adding(oldestView)) { return }
        throw SignerError(
            .nodeUnavailable,
            "The node is behind the chain, so a new transaction would expire before it's mined. Wait for the node to "
                + "sync, or use another node. If it's in sync, check this machine's clock.")
    }
}

/// What every ``ExpiringChain/Terms`` tells.
package protocol ExpiringTerms: Sendable {
    var mark: Int64 { get }
    /// The balances include all transactions up to this block.
    var block: Int64 { get }
}

/// What a new transaction is built from.
package struct ExpiringDraft<Chain: ExpiringChain> {
    let transfer: Chain.Transfer
    let paymentID: String
    /// No other attempt of the account has it.
    let slot: Slot
    /// How many signed transactions of the payment have expired.
    let expiredCount: Int
    /// The account's signed transactions that the balances may not include yet.
    let inFlight: [Chain.Transaction]
}

/// The newest finalized block.
package struct Finality: Sendable {
    let mark: Int64
    package let block: Int64
    /// nil unless it was requested, and the node could tell.
    let time: Moment?
}

/// What a node is asked before a transaction is built.
package enum ExpiringQuoteRequest<Chain: ExpiringChain>: Sendable {
    case terms(Chain.Transfer, paymentID: String)
    case finality
}

/// The response to an ``ExpiringQuoteRequest``.
package enum ExpiringQuote<Chain: ExpiringChain>: Sendable {
    case terms(Chain.Terms)
    case finality(Finality)
}

/// An attempt to look for.
package struct ExpiringLookup<Chain: ExpiringChain>: Sendable {
    package let slot: Slot
    let paymentID: String
    /// nil if the journal has only the audit log's entry.
    package let transaction: Chain.Transaction?
    let transfer: Chain.Transfer?
    /// nil if the signer has no signature. The gateway may have one.
    let id: TransactionID?
    /// By the signer's clock, or by the enclave's for a logged attempt.
    let requested: Moment
    /// nil while it is not known yet when a logged attempt expires at the latest.
    let expiry: Int64?
    /// Set if it was seen in a block that wasn't final.
    package let receipt: Receipt?
    /// The last block that earlier surveys have searched for it.
    let searchedBlock: Int64?
    /// Whether another attempt of its payment has paid and is final, so that the payment never gets a new one.
    let hasFinalSibling: Bool

    func hasExpired(by finality: Finality) -> Bool { expiry.map { finality.mark > $0 } ?? false }
}

/// What a node shows of an attempt.
package enum Sighting: Equatable, Sendable {
    case mined(Receipt)
    case final(Receipt)
    /// It hasn't expired, and the node doesn't have it, although the node has reached the block of its receipt.
    case reorged
    /// It has expired, and the finalized blocks that could hold it don't.
    case absent
    /// The same so far, up to this block.
    case searched(through: Int64)
    /// It has expired, and the node can't show whether it was mined.
    case unprovable(reason: String)
    /// It has expired, and a call of its proof has failed. That may last, so it must not fail the whole survey.
    case interrupted(cause: String)

    static let missingBlocks = unprovable(
        reason: "The transaction has expired, but the node doesn't have all the blocks that could contain it, so the "
            + "payment may have been made. Add a node with a longer history.")
}

/// What to ask a node about the attempts that are not final.
package struct ExpiringSurveyRequest<Chain: ExpiringChain>: Sendable {
    package let lookups: [ExpiringLookup<Chain>]
    let wantsTime: Bool
    /// If the chain still ends here, there is nothing new to find.
    let unchangedHead: Int64?
    /// Set if an attempt from the audit log needs it.
    let needsFinality: Bool
    /// The newest block of the last survey.
    let previousHead: Int64?
}

/// The response to an ``ExpiringSurveyRequest``.
package struct ExpiringSurvey: Sendable {
    package var finality: Finality?
    package var head: Int64?
    /// The slots that the node was asked about.
    var examined: [Slot] = []
    package var sightings: [Slot: Sighting] = [:]
    /// What was found before it stays valid.
    package var failure: SignerError?

    package init(
        finality: Finality? = nil, head: Int64? = nil, examined: [Slot] = [], sightings: [Slot: Sighting] = [:],
        failure: SignerError? = nil
    ) {
        self.finality = finality
        self.head = head
        self.examined = examined
        self.sightings = sightings
        self.failure = failure
    }
}

/// The calls that a node of an ``ExpiringChain`` must serve.
package protocol ExpiringNode {
    associatedtype Chain: ExpiringChain

    /// Reads what a new transaction for this transfer needs.
    func terms(for transfer: Chain.Transfer, paymentID: String) async throws(SignerError) -> Chain.Terms
    /// Reads the newest finalized block.
    func finality(withTime: Bool) async throws(SignerError) -> Finality
    /// Adds what the node shows, until a call fails. It reads finality only if that can decide something.
    func examine(
        _ request: ExpiringSurveyRequest<Chain>, into survey: inout ExpiringSurvey
    ) async throws(SignerError)
}

extension ExpiringSurvey {
    /// Ends at the first call that fails. An attempt that gets no turn comes first in the next survey.
    ///
    /// - Parameter prove: returns nil if this survey has done enough work of that kind.
    mutating func findOutcomes<Chain>(
        ofExpired lookups: [ExpiringLookup<Chain>],
        _ prove: (ExpiringLookup<Chain>) async throws(SignerError) -> Sighting?
    ) async {
        for lookup in lookups {
            do throws(SignerError) {
                sightings[lookup.slot] = try await prove(lookup)
            } catch {
                // A rate limit passes by itself, so it makes no payment stuck.
                if error.slowDown == nil {
                    sightings[lookup.slot] = .interrupted(cause: error.sentence)
                } else {
                    failure = error
                }
                break
            }
        }
        let skipped = Set(lookups.map(\.slot).filter { sightings[$0] == nil })
        examined.removeAll(where: skipped.contains)
    }
}

extension ExpiringNode {
    /// Makes the calls that the request needs.
    package func quote(_ request: ExpiringQuoteRequest<Chain>) async throws(SignerError) -> ExpiringQuote<Chain> {
        switch request {
        case .terms(let transfer, let paymentID): .terms(try await terms(for: transfer, paymentID: paymentID))
        case .finality: .finality(try await finality(withTime: true))
        }
    }

    /// A failed call ends the survey, which keeps what it has found until then.
    package func survey(_ request: ExpiringSurveyRequest<Chain>) async -> ExpiringSurvey {
        var survey = ExpiringSurvey()
        guard request.needsFinality || !request.lookups.isEmpty else { return survey }
        do {
            try await examine(request, into: &survey)
        } catch {
            survey.failure = error
        }
        return survey
    }
}

extension SignerError {
    /// - Parameters:
    ///   - inFlight: what earlier payments may take. The balance may include them already, so the error passes by
    ///     itself if they are all that is missing.
    ///   - words: puts an amount into words, with its unit.
    static func shortage(
        of address: String, has balance: Amount, needs: Amount, inFlight: Amount, _ words: (Amount) -> String
    ) -> SignerError? {
        guard balance < needs + inFlight else { return nil }
        let (has, wanted) = (words(balance).withThousands, words(needs).withThousands)
        let pending = words(inFlight).withThousands
        let earlier = inFlight == .zero ? "" : " Payments that haven't been mined yet may use \(pending) of that."
        return SignerError(
            .insufficientFunds,
            "insufficient funds: \(address) has \(has), but this payment needs \(wanted).\(earlier)",
            hint: "fund that address, then send the payment again with the same ID", mayPass: balance >= needs)
    }
}
