// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import ChainNaming
import Contract
import GatewayAPI
import Intent
import Networks
import PaymentJournal
import Protocol
import SignedOperations
import SignerAPI
import TextFormats

/// Collects from an audit log the transactions that a signer's addresses have signed, in the form that its
/// `POST payments/recover` takes.
struct LoggedPayments: Sendable {
    /// One address on one chain.
    struct Account: Sendable {
        let network: Network
        fileprivate let chainID: String
        /// In its usual form.
        let address: String

        /// - Parameter chainID: as the signer names the chain. The log has it only for EVM chains.
        init(network: Network, chainID: String, address: String) {
            self.network = network
            self.chainID = chainID
            self.address = address
        }

        fileprivate func matches(_ payer: PayingAccount) -> Bool {
            payer.chain == network.name && payer.address == address && payer.chainID ?? chainID == chainID
        }
    }

    let accounts: [Account]
    private let caller: String?
    private let addsSweeps: Bool
    /// See ``LogReading/watchedWords``.
    private(set) var watchedWords: Set<String> = []
    /// The times of its oldest and its newest entry, in milliseconds since 1970.
    private(set) var period: ClosedRange<Int64>?
    private var extract = LogExtract()
    private var reader = SignatureReader()

    /// - Parameter addsSweeps: whether the tokens' sweeps of all other addresses count too, and, without their IDs, all
    ///   other transactions that may move a token.
    init(accounts: [Account], caller: String? = nil, addsSweeps: Bool = false) {
        self.addsSweeps = addsSweeps
        self.accounts = accounts
        self.caller = caller
    }

    /// Removes what it has collected so far.
    mutating func take() -> LogExtract { exchange(&extract, with: LogExtract()) }

    /// An ID is the same payment if its caller or its paying address is the same.
    private func concerns(_ entry: LoggedEntry) -> Bool {
        isOfCaller(entry) || entry.payer.map { payer in accounts.contains { $0.matches(payer) } } == true
    }

    private func isOfCaller(_ entry: LoggedEntry) -> Bool { caller != nil && entry.caller == caller }

    /// The places among ``accounts`` of those whose payments a checkpoint with this entry may omit. It keeps only the
    /// first entry that names an address, also as the recipient.
    func accounts(namedIn entry: AuditEntry) -> [Int] {
        let (payer, recipient) = (LoggedEntry(entry).payer, entry.event.facts.toWallet?.text("address"))
        return accounts.indices.filter { accounts[$0].address == recipient || payer.map(accounts[$0].matches) == true }
    }

    /// Takes the next verified entry.
    mutating func add(_ entry: AuditEntry) {
        let event = entry.event
        period = min(period?.lowerBound ?? .max, event.time)...max(period?.upperBound ?? .min, event.time)
        let logged = LoggedEntry(entry)
        if let word = entry.watchedWord { watchedWords.insert(word) }
        // The rejections of earlier releases name no address.
        if event.kind == .rejection || event.kind == .wait && concerns(logged) { addRequest(event, logged) }
        if event.kind == .stop, concerns(logged) {
            for stop in logged.stops {
                var request = RecoveredRequest(stop.paymentID, in: logged)
                request.kind = stop.kind.rawValue
                request.terms = Hex.encode(stop.terms)
                extract.requests.append(request)
            }
        }
        if let signature = reader.add(logged) { add(signature) }
    }

    /// A sweep's ID names its deposit address, so no other address can have it.
    private mutating func addSignature(ofOtherAddress entry: LoggedEntry) {
        guard isOfCaller(entry), let id = entry.paymentID, SweepID(id) == nil else { return }
        var request = RecoveredRequest(id, in: entry)
        request.kind = RecoveredRequest.signatureKind
        extract.requests.append(request)
    }

    /// Keeps repeats and replacements too, because the chain can execute any attempt.
    private mutating func add(_ signature: SignedOperation) {
        let entry = signature.entry
        guard let payer = entry.payer, let hash = entry.transactionID else { return }
        let sweep = addsSweeps ? Self.sweep(in: signature, from: payer) : nil
        if sweep != nil, entry.note.flatMap(SweepNote.watchedWord(in:)) == nil {
            addOther(signature, hash, from: payer, as: .sweep)
        }
        guard let account = sweep?.account ?? accounts.first(where: { $0.matches(payer) }) else {
            if addsSweeps { addOther(signature, hash, from: payer, as: .other) }
            return addSignature(ofOtherAddress: entry)
        }
        let nonce = account.network == .ethereum ? entry.nonce : nil
        // Without a nonce, a transaction matters only for its id.
        guard account.network == .ethereum ? nonce != nil : entry.paymentID != nil else { return }
        let payment = sweep?.payment ?? Self.plainPayment(in: signature.actions, on: account.network)
        let cancels = signature.purpose == .cancellation
        let shown = payment ?? entry.movements.first { $0.action != .fee }
        let plain = cancels ? nil : payment
        extract.signatures.append(
            RecoveredSignature { logged in
                logged.chainID = account.chainID
                logged.from = account.address
                logged.id = entry.paymentID
                logged.note = entry.note
                logged.time = entry.time
                logged.nonce = nonce.flatMap { Amount("\($0)", decimals: 0) }
                logged.transaction = hash
                logged.isCancellation = cancels
                logged.to = shown?.owner ?? shown?.recipient
                logged.credited = plain?.recipient
                logged.recipientName = shown?.name
                logged.amount = shown?.money
                logged.units = plain?.amount
                logged.token = plain?.asset.flatMap { $0 == Movement.coin ? nil : $0 }
            })
    }

    private mutating func addOther(
        _ signature: SignedOperation, _ hash: String, from payer: PayingAccount, as kind: OtherSignature.Kind
    ) {
        let movesOnlyCoins = signature.actions.allSatisfy {
            $0.action == .memo || $0.action == .pay && $0.asset == Movement.coin
        }
        guard !movesOnlyCoins, let address = payer.address, let network = Network(named: payer.chain) else { return }
        let other = RecoveredSignature { logged in
            logged.chainID = payer.chainID ?? network.name
            logged.from = address
            logged.time = signature.entry.time
            logged.transaction = hash
            logged.token = Self.plainPayment(in: signature.actions, on: network)?.asset
        }
        extract.otherSignatures.append(OtherSignature(other, kind: kind))
    }

    /// nil unless it moves a token for a sweep, or cancels a sweep. On Solana, a sweep can also open an account.
    private static func sweep(
        in signature: SignedOperation, from payer: PayingAccount
    ) -> (account: Account, payment: Movement?)? {
        guard signature.entry.paymentID.flatMap({ SweepID($0) })?.topUp == 0, let address = payer.address,
            let network = Network(named: payer.chain)
        else { return nil }
        let payment = signature.actions.last { $0.action == .pay && $0.asset != Movement.coin }
        guard payment != nil || signature.purpose == .cancellation else { return nil }
        return (Account(network: network, chainID: payer.chainID ?? network.name, address: address), payment)
    }

    private mutating func addRequest(_ event: AuditEvent, _ entry: LoggedEntry) {
        let facts = event.facts
        guard let id = facts.paymentID else { return }
        // A high fee or a missing grant is no hold.
        let cause = facts.because.flatMap { try? WaitingCause(JSONNode(parsing: $0.compact()).object()) }
        guard event.kind == .rejection || cause?.isPassing != true else { return }
        var request = RecoveredRequest(id, in: entry)
        request.caller = event.decision.caller
        request.note = facts.note
        request.rejectedBy = facts.rejectedBy
        request.rejectionReason = facts.rejectionReason
        extract.requests.append(request)
    }

    /// nil unless the transaction only pays the coin, or only calls a token's `transfer`.
    private static func plainPayment(in actions: [Movement], on network: Network) -> Movement? {
        guard let last = actions.last, last.action == .pay else { return nil }
        let movesTokenItself = network.family.tokens == .byInstruction && last.asset != Movement.unnamedToken
        if actions.count == 1 { return last.asset == Movement.coin || movesTokenItself ? last : nil }
        let call = actions[0]
        let isTransfer = call.tokenMethod == .transfer && call.units == nil
        return actions.count == 2 && isTransfer && call.recipient == last.asset ? last : nil
    }
}

extension AuditEntry {
    /// nil unless it's about a step of a watching signer's sweep. A checkpoint may keep only the top-up.
    var watchedWord: String? {
        guard let word = event.facts.note.flatMap(SweepNote.watchedWord(in:)) else { return nil }
        return event.facts.paymentID.flatMap { SweepID($0) } == nil ? nil : word
    }
}

extension RecoveredRequest {
    fileprivate init(_ id: String, in entry: LoggedEntry) {
        self.init()
        self.id = id
        caller = entry.caller
        time = entry.time
        guard let account = entry.payer, let address = account.address else { return }
        let chainID = account.chain == Network.ethereum.name ? account.chainID : nil
        payer = AccountName.payer(network: account.chain, chainID: chainID, address: address)
    }
}
