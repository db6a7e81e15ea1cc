// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import GatewayAccess
package import Intent
package import Networks
import Protocol
import Rules
import TextFormats

/// The wallets and chains that a reconciliation must check, whatever the audit log says.
package struct Scope: Sendable {
    /// A wallet, under whichever name.
    enum Wallet: Hashable, Sendable {
        case sealed(identifier: [UInt8])
        case derived(WalletOrigin)

        init(_ source: WalletSource) {
            self = source.origin.map(Self.derived) ?? .sealed(identifier: source.expected ?? [])
        }
    }

    /// Chains that need a node even if neither the rules nor the logs name them.
    package var chains: Set<ChainName> = []
    /// Addresses from the command line or a scope file, for which there is no proof.
    package var statedAddresses: [(chain: ChainName, address: String)] = []
    /// How many of those neither the logs nor another proof confirm.
    fileprivate(set) var unconfirmedCount = 0
    /// For the dates of the statement.
    package var timeZone = TimeZone.utc
    /// Whether any manifest is a trial's, whose log anyone with its root's key can forge.
    package var isTrial = false
    /// Whether every row in the file of deposit wallets has the address of its seed data.
    package var isListConfirmed = false
    /// The first address of each wallet, as the enclave has proven it.
    private(set) var proofs: [Network: [Wallet: AddressProof]] = [:]
    /// The derived wallets that a file lists.
    private(set) var listed: Set<WalletOrigin> = []
    /// Those that a signer watches.
    var watched: Set<WalletOrigin> = []
    /// Where the watched numbers end, by seed type.
    var highestNumbers: [String: Int64] = [:]

    package init() {}

    /// Requires a deposit wallet to be checked on every chain.
    package mutating func require(deposit: WalletSource) {
        if let origin = deposit.origin { listed.insert(origin) }
    }

    /// Adds an address whose proof has been verified.
    mutating func add(_ proof: AddressProof, of wallet: WalletSource) {
        proofs[proof.network, default: [:]][Wallet(wallet)] = proof
    }

    /// Whether the wallet has an address on this network that isn't known yet.
    package func lacks(_ wallet: WalletSource, on network: Network) -> Bool {
        wallet.hasKeys(for: network) && proofs[network]?[Wallet(wallet)] == nil
    }

    /// The proven addresses of the listed wallets; nil if one is missing.
    package func depositAddresses(on networks: Set<Network>) -> [(origin: WalletOrigin, address: String)]? {
        var addresses: [(origin: WalletOrigin, address: String)] = []
        for network in networks {
            for origin in listed {
                guard let proof = proofs[network]?[.derived(origin)] else { return nil }
                addresses.append((origin, proof.address))
            }
        }
        return addresses
    }

    /// The listed wallets.
    package var deposits: [WalletSource] { listed.map(WalletSource.init(derived:)) }
}

extension WalletSource {
    init(derived origin: WalletOrigin) {
        self.init(seedType: origin.type, seedData: origin.data, strength: SeedStrength(rawValue: origin.strength))
    }
}

extension Reconciliation {
    /// Oldest first.
    var sortedVersions: [SigningRules] { versions.values.sorted { $0.version < $1.version } }

    /// Every version, unless a signed entry shows that a later one had replaced it before the period began.
    var versionsInPeriod: [SigningRules] {
        let (start, loads) = (requestedStart ?? 0, log.governance.rulesLoaded)
        let earlier = loads.filter { $0.time < start }.compactMap(\.rules) + log.archivedRules
        let opening = earlier.compactMap { versions[$0]?.version }.max() ?? 0
        let later = Set(loads.filter { $0.time >= start }.compactMap(\.rules))
        return sortedVersions.filter { $0.version >= opening || later.contains($0.hash) }
    }

    /// The named wallets of the period, each under its latest name.
    package var namedWallets: [WalletSource] {
        var seen: Set<Scope.Wallet> = []
        return versionsInPeriod.reversed().flatMap(\.namedWallets).filter { seen.insert(Scope.Wallet($0)).inserted }
    }

    /// The addresses that the run has seen with money or a transaction; nil unless it has read them all.
    package var addressesInUse: Set<String>? {
        guard !chains.isEmpty else { return nil }
        var used: Set<String> = []
        for books in chains {
            guard let history = books.history, history.gaps.unread.isEmpty else { return nil }
            for state in [history.opening, history.closing] {
                used.formUnion(state.balances.filter { $0.value != .zero }.keys.map(\.address))
            }
            used.formUnion(history.executions.flatMap(\.holdings).map(\.address))
        }
        return used
    }

    /// When the enclave first had each sealed wallet, in its rules or for a signature. Its key can be imported, and so
    /// have a past. A wallet is left out unless the logs show the loading of the first version that names it.
    func adoptions(on chain: ChainName) -> [String: Int64] {
        let (loads, all) = (log.governance.rulesLoaded, sortedVersions)
        var times: [String: Int64] = [:]
        for case (let wallet, let proof) in scope.proofs[chain.network] ?? [:] {
            guard case .sealed = wallet,
                let first = all.first(where: { $0.namedWallets.map(Scope.Wallet.init).contains(wallet) }),
                let load = loads.first(where: { $0.rules == first.hash })
            else { continue }
            // The wallet can be in an earlier version that isn't at hand.
            let earlier = loads.prefix { $0.time < load.time }.compactMap(\.rules) + log.archivedRules
            if !lacksEarlierFile, earlier.allSatisfy({ versions[$0] != nil }) { times[proof.address] = load.time }
        }
        for transaction in log.log(of: chain).transactions where transaction.time < times[transaction.payer] ?? .min {
            times[transaction.payer] = transaction.time
        }
        return times
    }

    /// Adds the scope's addresses to those of the logs. Call it after the logs and the rules have been added.
    package mutating func applyScope() {
        reportUnwatchedNumbers()
        let named = sortedVersions.flatMap(\.namedWallets).map { (Scope.Wallet($0), $0.name?.text ?? "") }
        let names = Dictionary(named) { _, later in later }
        for (network, proofs) in scope.proofs {
            for (wallet, proof) in proofs {
                var label = names[wallet]
                if label == nil, case .derived(let origin) = wallet { label = "\(origin.type) \(origin.data)" }
                add(wallet: proof.address, label: label, on: network)
            }
        }
        for (chain, address) in scope.statedAddresses where log.wallets[chain.network.name]?[address] == nil {
            add(wallet: address, label: nil, on: chain.network)
            scope.unconfirmedCount += 1
        }
        guard versions.isEmpty else { return }
        report(
            Finding(.interrupted, "No rules are available, so their wallets and chains are unknown. Add --rules FILE."))
    }
}

extension Scope {
    /// Asks the enclave for the addresses that are still missing.
    package mutating func prove(
        _ wallets: [WalletSource], on networks: Set<Network>, namedIn activeRules: [UInt8]?, at client: WalletClient
    ) async throws {
        for network in networks {
            for wallet in wallets where lacks(wallet, on: network) {
                add(try await AddressProof(of: wallet, on: network, namedIn: activeRules, from: client), of: wallet)
            }
        }
    }
}
