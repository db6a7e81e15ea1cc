// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import Networks
import PaymentEngine
import PaymentJournal
import Rules
import SignerAPI
import Timing

/// Finds the recipients whom only approvers can pay: those that members have removed, and look-alikes.
///
/// A recipient in the active rules needs no lookup, so no failure of one delays its payments.
struct RecipientDoubts: Sendable {
    /// What the rules say about a recipient.
    private enum Finding {
        case known
        case removed(doubt: String)
        case stranger(like: Original?)
    }

    let recent: RecentRecipients
    private let rules: VerifiedRules
    private let wallets: WalletAddresses

    init(rules: VerifiedRules, client: WalletClient, journal: Journal, clock: any SignerClock) {
        self.rules = rules
        recent = RecentRecipients(in: journal, clock: clock)
        wallets = WalletAddresses(client: client)
    }

    /// For a payment that is about to be signed; nil if there is no doubt.
    func doubt(about question: RecipientQuestion, on chain: ChainName) async throws -> String? {
        let active = try await rules.ifAny(fresh: question.needsFreshRules)
        guard let address = chain.address(written: question.address) else {
            throw SignerError(.failed, .internal, "The payment's recipient is not a valid address.")
        }
        let doubt = try await doubts(about: [(address, chain)], under: active)[0]
        recent.add(address.description)
        return doubt
    }

    /// For the rows of a list, in their order.
    ///
    /// - Parameter active: nil without verified rules. Then only earlier recipients count.
    func doubts(about recipients: [(Address, ChainName)], under active: SigningRules?) async throws -> [String?] {
        var doubts = [String?](repeating: nil, count: recipients.count)
        var strangers: [(row: Int, resemblance: Resemblance)] = []
        var firstRows: [AddressEnds: String] = [:]
        for (row, finding) in try await findings(about: recipients, under: active).enumerated() {
            let address = recipients[row].0.description
            let ends = AddressEnds(address)
            if firstRows[ends] == nil { firstRows[ends] = address }
            switch finding {
            case .known: break
            case .removed(let doubt): doubts[row] = doubt
            case .stranger(let original):
                strangers.append((row, Resemblance(address: address, inRules: original, firstInList: firstRows[ends])))
            }
        }
        guard !strangers.isEmpty else { return doubts }
        for (stranger, original) in zip(strangers, try await originals(of: strangers.map(\.resemblance))) {
            doubts[stranger.row] = original?.doubt
        }
        return doubts
    }

    private func findings(
        about recipients: [(Address, ChainName)], under active: SigningRules?
    ) async throws -> [Finding] {
        guard let active else { return recipients.map { _ in .stranger(like: nil) } }
        var findings: [Finding] = []
        var lookups: [Network: (earlier: EarlierNames, wallets: [AddressEnds: [Original]])] = [:]
        for (address, chain) in recipients {
            let (known, network) = (rules.names(on: chain, in: active).recipients, chain.network)
            if known.contains(address) {
                findings.append(.known)
                continue
            }
            if lookups[network] == nil {
                let earlier = try await rules.names(before: active)
                lookups[network] = (earlier, try await wallets.originals(on: network, under: active))
            }
            let ends = AddressEnds(address.description)
            let similarWallets = lookups[network]?.wallets[ends] ?? []
            if similarWallets.contains(where: { $0.address == address.description }) {
                findings.append(.known)
            } else if let doubt = lookups[network]?.earlier.doubt(about: address, on: network) {
                findings.append(.removed(doubt: doubt))
            } else {
                findings.append(.stranger(like: known.original(with: ends) ?? similarWallets.first))
            }
        }
        return findings
    }

    /// Adds the recent recipients, and asks the journal only about those whose ends match.
    private func originals(of strangers: [Resemblance]) async throws -> [Original?] {
        try await recent.catchUp()
        var (wanted, seen) = (Set<String>(), Set<AddressEnds>())
        let matches = strangers.map { stranger -> Resemblance? in
            let ends = AddressEnds(stranger.address)
            var match = stranger
            match.recent = recent.addresses(with: ends)
            guard !match.isEmpty, !recent.isMined(match.address) else { return nil }
            wanted.insert(match.address)
            if seen.insert(ends).inserted { wanted.formUnion(match.recent) }
            return match
        }
        let standings = try await recent.standings(of: wanted)
        return matches.map { $0?.original(by: standings) }
    }
}
