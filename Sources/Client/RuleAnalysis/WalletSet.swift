// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Rules

/// The wallets of a rule, or some of them. A single derived wallet is also one of its seed type.
struct WalletSet {
    private(set) var seedTypes: Set<[UInt8]> = []
    private(set) var identifiers: Set<[UInt8]> = []
    private(set) var origins: Set<WalletOrigin> = []

    func isSuperset(of other: WalletSet) -> Bool {
        seedTypes.isSuperset(of: other.seedTypes) && identifiers.isSuperset(of: other.identifiers)
            && other.origins.allSatisfy(contains)
    }

    /// Whether a wallet is in both.
    func meets(_ other: WalletSet) -> Bool {
        !seedTypes.isDisjoint(with: other.seedTypes) || !identifiers.isDisjoint(with: other.identifiers)
            || other.origins.contains(where: contains) || origins.contains(where: other.contains)
    }

    func contains(_ wallet: Names.KnownWallet) -> Bool {
        switch wallet.source {
        case .sealed(_, let identifier): identifiers.contains(identifier)
        case .derived(let origin): contains(origin)
        }
    }

    private func contains(_ origin: WalletOrigin) -> Bool {
        origins.contains(origin) || seedTypes.contains(Array(origin.type.utf8))
    }

    /// One set for each seed type and each single wallet, in a fixed order.
    var singles: [WalletSet] {
        let ofOrigins = origins.sorted { ($0.type, $0.data, $0.strength) < ($1.type, $1.data, $1.strength) }
        return seedTypes.sorted { $0.lexicographicallyPrecedes($1) }.map { WalletSet(seedTypes: [$0]) }
            + identifiers.sorted { $0.lexicographicallyPrecedes($1) }.map { WalletSet(identifiers: [$0]) }
            + ofOrigins.map { WalletSet(origins: [$0]) }
    }
}

extension WalletSet {
    init(_ wallets: NamedWallets) {
        self.init(seedTypes: wallets.seedTypes, identifiers: wallets.identifiers, origins: wallets.origins)
    }
}
