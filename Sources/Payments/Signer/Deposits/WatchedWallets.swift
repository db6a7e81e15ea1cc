// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import GatewayAccess
import Intent
import Logging
import Networks
import NodeAccess
import NodeCache
import PaymentJournal
import QuotedText
import Session
import SignerAPI
import Synchronization
import TextFormats
import Timing

/// Which wallets are watched, and their proven addresses. The journal caches both, and is trusted with neither.
final class WatchedWallets: Sendable {
    /// What is known in one term.
    struct Watch: Sendable {
        let term: Term
        let seedType: String
        let began: Moment
        var highest: Int64
        /// The last poll that was stored.
        fileprivate var poll: (highest: Int64, time: Moment)?

        func wallet(_ data: String) -> WalletSource { WalletSource(seedType: seedType, seedData: data) }
    }

    /// A backend may poll many times a second, which isn't worth a commit each.
    private static let pollsPerCommit = Duration.seconds(60)

    let options: DepositOptions
    let payments: Payments
    let rules: VerifiedRules
    let client: WalletClient
    let forgeries: Forgeries
    private let knownType: Mutex<String?>
    private let current = Mutex<Watch?>(nil)
    private let repairs = Atomic(0)

    init(_ options: DepositOptions, terms: PaymentTerms, client: WalletClient) {
        self.options = options
        self.client = client
        payments = terms.payments
        rules = terms.rules
        forgeries = Forgeries(clock: terms.payments.clock, logger: terms.payments.monitor.logger)
        knownType = Mutex(options.seedType)
    }

    /// nil until ``watch()`` has succeeded in this term.
    var knownWatch: Watch? { current.withLock { $0 }.flatMap { $0.term == payments.journal.term ? $0 : nil } }
    /// Changes whenever a stored address is replaced.
    var repairCount: Int { repairs.load(ordering: .relaxed) }

    // MARK: The seed type

    /// It never comes from the journal, where another type would give a customer another address.
    func seedType() async throws -> String {
        if let known = knownType.withLock({ $0 }) { return known }
        let active = try await rules.recentOrLast()
        var types: Set<String> = []
        var outage: SignerError?
        for chain in payments.chains {
            do {
                let names = rules.names(on: try await chain.context.nodes.name(), in: active)
                types.formUnion(DepositRules.seedTypes(in: active, names: names, caller: payments.caller))
            } catch {
                outage = error
            }
        }
        guard let type = types.first else { throw outage ?? .noDepositRule(on: "any of the signer's chains") }
        guard types.count == 1 else {
            throw SignerError(
                .notWatched, "The deposit rules cover several seed types, but a signer watches only one.",
                hint: "add " + types.sorted().map { "--deposits-type \($0.shellWord)" }.joined(separator: " or "))
        }
        return knownType.withLock { known in
            known = known ?? type
            return known ?? type
        }
    }

    /// - Parameter stored: nil if the journal has watched no address.
    static func require(_ type: String, toBe stored: String?) throws(SignerError) {
        guard let stored, !stored.utf8.elementsEqual(type.utf8) else { return }
        throw SignerError(
            .notWatched, "The journal has watched wallets of type \(stored.quoted), not \(type.quoted).",
            hint: "keep that type, or give the other one a signer with its own --state")
    }

    // MARK: The numbers

    /// It throws on a standby.
    func watch() async throws -> Watch {
        let term = try payments.journal.requireTerm()
        if let knownWatch { return knownWatch }
        let (type, now) = (try await seedType(), payments.clock.now)
        let stored = try await payments.journal.write(in: term) { try $0.beginWatch(of: type, at: now) }
        try Self.require(type, toBe: stored.seedType)
        let new = Watch(
            term: term, seedType: type, began: now, highest: min(stored.highest, CustomerNumber.all.upperBound))
        current.withLock { if $0?.term != term { $0 = new } }
        return new
    }

    /// A backend has named its highest number in a poll.
    func hear(highest: Int64, in watch: Watch) async throws {
        let now = payments.clock.now
        if let poll = watch.poll, poll.highest == highest, !now.hasReached(poll.time.adding(Self.pollsPerCommit)) {
            return
        }
        try await payments.journal.write(in: watch.term) { try $0.noteHeard(highest: highest, at: now) }
        raise(to: highest, poll: (highest, now), in: watch.term)
    }

    /// A backend gives this address to a customer.
    func giveOut(_ number: Int64, on chain: ChainName, in watch: Watch) async throws -> Address {
        let (address, now) = (try await address(of: "\(number)", on: chain, in: watch), payments.clock.now)
        // Only Solana reads the requested addresses more often.
        let isNoted = if case .solana = chain.network.family { true } else { false }
        guard number > watch.highest || isNoted else { return address }
        try await payments.journal.write(in: watch.term) {
            try $0.raiseHighest(to: number)
            try $0.noteRequest(ofWallet: Array("\(number)".utf8), on: chain.network, at: now)
        }
        raise(to: number, poll: nil, in: watch.term)
        return address
    }

    private func raise(to number: Int64, poll: (highest: Int64, time: Moment)?, in term: Term) {
        current.withLock { current in
            guard var watch = current, watch.term == term else { return }
            watch.highest = max(watch.highest, number)
            watch.poll = poll ?? watch.poll
            current = watch
        }
    }

    // MARK: Proofs

    /// A wallet's address, which is watched from now on. The enclave is asked unless the journal has a proof from one
    /// that this process has attested.
    func address(of data: String, on chain: ChainName, in watch: Watch) async throws -> Address {
        let (bytes, network) = (Array(data.utf8), chain.network)
        let stored = try await payments.journal.read { try $0.wallets(on: network, withData: [bytes]) }.first
        if let stored {
            let address = chain.address(stored.address)
            let proof = AddressProof(
                of: watch.wallet(data), on: network, address: address.description, signature: stored.proof)
            if client.trusts(proof) { return address }
        }
        let derived = try await derive(data, on: chain, in: watch)
        try await store([derived], on: network, in: watch)
        if let stored, stored.address != derived.address.bytes {
            repairs.add(1, ordering: .relaxed)
            forgeries.add(stored.address, on: chain, "The journal had a wrong address for the wallet \(data.quoted).")
        }
        return derived.address
    }

    /// The seed data of the wallet with this address; nil if no proof shows one.
    func data(at address: Address, on chain: ChainName, in watch: Watch) async throws -> String? {
        for claim in try await payments.journal.read({ try $0.wallets(on: chain.network, at: [address.bytes]) }) {
            guard let data = String(validating: claim.data, as: UTF8.self) else { continue }
            if try await self.address(of: data, on: chain, in: watch) == address { return data }
        }
        return nil
    }

    /// What the enclave has just proven.
    struct Derived: Sendable {
        let data: String
        let address: Address
        let signature: [UInt8]
    }

    func derive(_ data: String, on chain: ChainName, in watch: Watch) async throws -> Derived {
        let proof = try await AddressProof(of: watch.wallet(data), on: chain.network, namedIn: nil, from: client)
        guard let address = chain.address(written: proof.address) else { throw CommandFailure.forged }
        return Derived(data: data, address: address, signature: proof.signature)
    }

    func store(_ wallets: [Derived], on network: Network, in watch: Watch) async throws {
        guard !wallets.isEmpty else { return }
        try await payments.journal.write(in: watch.term) { records in
            for each in wallets {
                try records.storeWallet(
                    data: Array(each.data.utf8), on: network, address: each.address.bytes, proof: each.signature)
            }
        }
    }
}

/// The rows of the journal that have failed verification. They count for a day, because a repair doesn't explain them.
final class Forgeries: Sendable {
    private static let memory = Duration.seconds(86_400)
    private static let mostKept = 10_000

    private let clock: any SignerClock
    private let logger: Logger
    private let found = Mutex<[[UInt8]: (chain: ChainName, time: Moment)]>([:])

    init(clock: any SignerClock, logger: Logger) {
        self.clock = clock
        self.logger = logger
    }

    /// - Parameter row: tells it from other rows.
    func add(_ row: [UInt8], on chain: ChainName, _ sentence: String) {
        let now = clock.now
        let isNew = found.withLock { $0.count < Self.mostKept && $0.updateValue((chain, now), forKey: row) == nil }
        guard isNew else { return }
        logger.error(
            "a row of the journal has failed verification, and isn't given out; see docs/operating/deposit-alerts.md",
            metadata: ["chain": "\(chain.word)", "error": "\(sentence)"])
    }

    /// The very same row has been confirmed since.
    func remove(_ row: [UInt8]) { found.withLock { $0[row] = nil } }

    func count(on chain: ChainName) -> Int {
        let now = clock.now
        return found.withLock { found in
            found = found.filter { !now.hasReached($0.value.time.adding(Self.memory)) }
            return found.values.count { $0.chain == chain }
        }
    }
}

extension SignerError {
    static func noDepositRule(on place: String) -> SignerError {
        SignerError(
            .notWatched, "No deposit rule lets the signer's caller sweep a token on \(place).",
            hint: "members can add one with renclave rules add deposits --chain CHAIN --token SYMBOL --to WALLET")
    }
}
