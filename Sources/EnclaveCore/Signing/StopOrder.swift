// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Chains
import Contract
import Intent
import Networks
import Protocol
import Rules
import TextFormats
import Wallets

/// The body of `POST /stops`, without its wallet.
struct StopOrder: Sendable {
    let network: Network
    let path: DerivationPath
    /// Set on an EVM chain.
    let chainID: ChainID?
    let stops: [PaymentStop]

    init(_ body: JSONBody) throws {
        guard let network = try body[WalletCalls.request.chain] else { throw NetworkName.missing }
        let digits = try body[StopCall.chainID]
        switch network.family {
        case .evm:
            guard let number = digits.flatMap({ UInt64($0) }) else {
                throw RequestError(.badChainID, StopCall.chainID.name, "must be the chain ID in decimal digits")
            }
            chainID = .number(Amount(number))
        case .solana, .tron:
            guard digits == nil else { throw RequestError(.badChainID, StopCall.chainID.name, "is only for ethereum") }
            chainID = nil
        case .bitcoin, .cosmos, .xrp, .stellar, .aptos, .sui:
            throw RequestError(.notSupported, WalletCalls.request.chain.name, "must be ethereum, solana or tron")
        }
        self.network = network
        path = try DerivationPath(in: body) ?? network.defaultPath
        stops = try body[StopCall.stops].map { try PaymentStop($0) }
    }
}

extension SigningPipeline {
    /// Of the stops in one entry. Readers take lines of up to 64 KiB.
    private static let entryBytes = 49_152

    /// Enters stops in the audit log. They permit nothing, so they need no budget, and a freeze doesn't refuse them.
    ///
    /// - Throws: `not_permitted` unless the rules let the caller pay from the address.
    func record(
        _ order: StopOrder, from address: Address, of source: WalletSource, walletID: [UInt8]
    ) throws -> CallOutcome<Void> {
        var record = CallRecord(decision: bareDecision)
        // The holder of the grant signs for the address, so its gateway must get them. Without a holder, this gateway
        // repeats the call.
        if try requiresGrant(for: order, of: source, walletID: walletID), !isRepeat, try !holdsGrant() {
            record.decision.lacksGrant = true
            return CallOutcome(end: .refused(NoGrant(endedAt: nil)), record: record)
        }
        guard let last = context?.lastEntry else { return CallOutcome(end: .done(()), record: record) }
        var facts = AuditFacts(wallet: walletID, intent: nil, note: nil)
        facts.payer =
            PayingAddress(chain: order.network.name, chainID: order.chainID?.description, address: address.description)
            .json
        var entries: [EntryFields] = []
        for page in order.stops.pages(ofBytes: Self.entryBytes) {
            facts.stops = .array(page.map(\.json))
            let text = "stopped \(page.count == 1 ? "1 payment" : "\(page.count) payments")"
            entries.append(AuditEvent(.stop, at: enclave.wallMilliseconds, text, bareDecision, facts: facts).fields)
        }
        record.decision.receipt = try enclave.enter(entries, signing: .each, after: last)
        return CallOutcome(end: .done(()), record: record)
    }

    /// Whether budgets count any caller's payments from the wallet.
    ///
    /// - Throws: unless this caller may pay from it.
    private func requiresGrant(for order: StopOrder, of source: WalletSource, walletID: [UInt8]) throws -> Bool {
        let (rules, hasHadRules) = try enclave.read { ($0.holdings.rules?.rules, $0.holdings.hasHadRules) }
        if enclave.signsEverything(hasHadRules: hasHadRules) { return false }
        guard let rules else {
            throw RequestError(
                .rulesRequired, message: "The enclave has no rules loaded.", hint: RequestError.howToLoadRules)
        }
        // The rules may have changed since the caller was found.
        guard let caller, rules.callers.contains(caller) else { throw EnclaveError(.busy) }
        let paying = rules.payingRules(
            of: source.origin, walletID: walletID, hasPassphrase: source.hasPassphrase, on: order.network,
            chainID: order.chainID)
        guard paying.contains(where: { $0.callers.names.contains(caller.name) }) else {
            throw RequestError(
                .notPermitted,
                message: "No rule permits this caller to pay from this wallet on this chain, so it can't stop payments "
                    + "from it.")
        }
        return paying.contains { !$0.budgets.isEmpty }
    }

    private func holdsGrant() throws -> Bool {
        guard let custody = try enclave.read({ $0.holdings.bootKeys?.custody }) else { return false }
        return custody.with(enclave.clocks) { held, now in held.standing(now) == .held }
    }
}
