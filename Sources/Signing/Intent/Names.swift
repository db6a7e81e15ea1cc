// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Networks

/// The symbols and names that members vouch for in their rules.
package final class Names: Sendable {
    /// A coin or a token on one chain.
    package struct KnownAsset: Hashable, Sendable {
        package let symbol: String
        package let network: String
        /// nil for every chain of the network.
        package let chainID: ChainID?
        /// nil for the chain's coin.
        package let contract: Address?
        package let decimals: Int

        package init(_ symbol: String, on network: Network, chainID: ChainID?, contract: Address?, decimals: Int) {
            self.symbol = symbol
            self.network = network.name
            self.chainID = chainID
            self.contract = contract
            self.decimals = decimals
        }

        /// As an intent has it.
        package var asset: Asset { contract.map { .token(contract: $0, decimals: nil) } ?? .coin }

        /// Whether it exists on a chain. Typed data without a chain id is valid on every chain.
        package func isOn(_ chain: ChainID?) -> Bool { chain == nil || chainID == nil || chain == chainID }

        /// Whether it is what an intent moves.
        package func matches(_ other: Asset, chainID: ChainID?) -> Bool {
            guard isOn(chainID) else { return false }
            return other == .coin ? contract == nil : contract != nil && contract == other.contract
        }
    }

    /// An address with a name.
    package struct KnownAddress: Hashable, Sendable {
        package let name: String
        package let network: String
        package let address: Address
        /// Exchanges share one address among all customers, and tell them apart by this.
        package let memo: [UInt8]?
        /// nil for every chain of the network. A Safe or an exchange's deposit address may exist on only one.
        package let chainIDs: Set<ChainID>?

        package init(
            _ name: String, on network: Network, address: Address, memo: [UInt8]?, chainIDs: Set<ChainID>? = nil
        ) {
            self.name = name
            self.network = network.name
            self.address = address
            self.memo = memo
            self.chainIDs = chainIDs
        }

        /// Whether the name applies on a chain. nil stands for a signature that is valid on every chain.
        package func isOn(_ chain: ChainID?) -> Bool {
            guard let chainIDs else { return true }
            return chain.map(chainIDs.contains) ?? false
        }
    }

    /// A wallet with a name.
    package struct KnownWallet: Hashable, Sendable {
        /// Which wallet it is. It has no passphrase.
        package enum Source: Hashable, Sendable {
            case sealed(text: String, identifier: [UInt8])
            case derived(WalletOrigin)
        }

        package let name: String
        package let source: Source

        package init(_ name: String, _ source: Source) {
            self.name = name
            self.source = source
        }

        /// Whether an operation uses this wallet, however its request names it.
        package func isUsed(by use: WalletUse) -> Bool {
            (use.origin == nil || !use.hasPassphrase) && matches(origin: use.origin, walletID: use.walletID)
        }

        /// The same for a wallet without a passphrase.
        func matches(origin: WalletOrigin?, walletID: [UInt8]?) -> Bool {
            switch source {
            case .sealed(_, let identifier): origin == nil && walletID == identifier
            case .derived(let own): origin == own
            }
        }
    }

    /// Without any.
    package static let none = Names(assets: [], addresses: [])

    package let assets: [KnownAsset]
    package let addresses: [KnownAddress]
    package let wallets: [KnownWallet]
    /// By the networks' names.
    let lookAlikes: [String: LookAlikes]
    private let assetsByNetwork: [Network: [KnownAsset]]
    private let entriesByAddress: [Address: [KnownAddress]]

    package init(assets: [KnownAsset], addresses: [KnownAddress], wallets: [KnownWallet] = []) {
        self.wallets = wallets
        self.assets = assets
        self.addresses = addresses
        assetsByNetwork = Dictionary(uniqueKeysWithValues: Network.all.map { ($0, Self.assets(on: $0, among: assets)) })
        entriesByAddress = Dictionary(grouping: addresses, by: \.address)
        lookAlikes = Dictionary(grouping: addresses, by: \.network).mapValues { LookAlikes(among: $0.map(\.address)) }
    }

    /// The assets of a network. A coin needs no entry, unless the network has many chains.
    package func assets(on network: Network) -> [KnownAsset] { assetsByNetwork[network] ?? [] }

    /// nil if no wallet has this name.
    package func wallet(named name: String) -> KnownWallet? { wallets.first { $0.name == name } }

    /// nil if the operation's wallet has no name.
    package func wallet(of use: WalletUse) -> KnownWallet? { wallets.first { $0.isUsed(by: use) } }

    /// The entries of an address, in the order of the rules.
    package func entries(of address: Address, on network: Network) -> [KnownAddress] {
        entriesByAddress[address]?.filter { $0.network == network.name } ?? []
    }

    private static func assets(on network: Network, among assets: [KnownAsset]) -> [KnownAsset] {
        let listed = assets.filter { $0.network == network.name }
        guard !network.family.hasManyCoins, !listed.contains(where: { $0.contract == nil }) else { return listed }
        return listed + [
            KnownAsset(network.coin.symbol, on: network, chainID: nil, contract: nil, decimals: network.coin.decimals)
        ]
    }
}
