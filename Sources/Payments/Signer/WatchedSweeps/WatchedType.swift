// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Intent
import PaymentJournal
import SignerAPI
import Timing

/// Which wallets the signer's journal has watched. Every signer asks it, also one without a node.
actor WatchedType {
    /// Of the knowledge that a journal hasn't watched.
    private static let lifetime = Duration.seconds(60)

    private let location: JournalLocation?
    private let journalIfOpen: @Sendable () async -> Journal?
    private let clock: any SignerClock
    private var known: (type: String?, term: Term?, time: Instant)?

    init(at location: JournalLocation?, clock: any SignerClock, journalIfOpen: @escaping @Sendable () async -> Journal?)
    {
        self.location = location
        self.clock = clock
        self.journalIfOpen = journalIfOpen
    }

    /// nil unless the journal has watched. It throws while that has never been learned.
    ///
    /// - Parameter isFresh: false spares an ordinary payment the journal's round trip, and lets the `sign` call work
    ///   after the journal has gone down.
    func name(isFresh: Bool = true) async throws -> String? {
        let journal = await journalIfOpen()
        let term = journal?.term
        if let known, known.term == term {
            if known.type != nil || !isFresh && clock.instant < known.time + Self.lifetime { return known.type }
        }
        if !isFresh, let journal, !journal.isUsable {
            if let known { return known.type }
            // A reading would wait for the attempt to reconnect.
            _ = try journal.requireTerm()
        }
        do {
            let type = try await read { try $0.watchedSeedType() }
            known = (type, term, clock.instant)
            return type
        } catch {
            guard !isFresh, let known else { throw error }
            return known.type
        }
    }

    /// Whether only credited money may leave the wallet. That holds for the whole seed type, because the backend's next
    /// `highest` can add any number, and a restart any file.
    ///
    /// - Parameter isOwn: whether the signer pays from it. Then it must have a number, or be in the file of deposits.
    func covers(_ origin: WalletOrigin?, isOwn: Bool, isFresh: Bool = true) async throws -> Bool {
        guard let origin, try await name(isFresh: isFresh)?.utf8.elementsEqual(origin.type.utf8) == true else {
            return false
        }
        let data = Array(origin.data.utf8)
        if !isOwn || StoredWallet.number(in: data) != nil { return true }
        return try await read { try $0.hasWallet(withData: data) } == true
    }

    /// For a signature that no engine asks for. A program with a sweeper of its own must not move deposits that the
    /// backend hasn't credited.
    func requireUnwatched(_ wallet: WalletSource, isOwn: Bool) async throws {
        do {
            guard try await covers(wallet.origin, isOwn: isOwn, isFresh: false) else { return }
        } catch  where isOwn {
            // The wallets that the signer was started with sign without a journal.
            return
        }
        let refusal = SignerError.watchedWallet
        throw RequestError(.notPermitted, message: refusal.sentence, hint: refusal.hint)
    }

    /// A signer without a node has its journal in a folder, and doesn't create or migrate it for this.
    private func read<Value: Sendable>(_ work: @escaping @Sendable (Records) throws -> Value?) async throws -> Value? {
        if let journal = await journalIfOpen() { return try await journal.read(work) }
        guard case .folder(let path)? = location else { return nil }
        return try await JournalReader.readWatch(in: JournalFolder(path: path), work)
    }
}
