// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Protocol
import TextFormats

/// The curves of wallets' keys.
package enum Curve: String, CaseIterable, Sendable {
    case secp256k1, ed25519
}

extension Chain {
    /// The number of SLIP-44.
    var coinType: UInt32 {
        switch self {
        case .bitcoin: 0
        case .bitcoinTestnet: 1
        case .litecoin: 2
        case .dogecoin: 3
        case .ethereum: 60
        case .cosmos, .osmosis: 118
        case .xrp: 144
        case .stellar: 148
        case .tron: 195
        case .solana: 501
        case .aptos: 637
        case .sui: 784
        }
    }

    package var curve: Curve { [.solana, .stellar, .aptos, .sui].contains(self) ? .ed25519 : .secp256k1 }

    /// The path of the first address in the chain's usual wallet apps.
    package var firstPath: DerivationPath {
        switch self {
        case .bitcoin, .bitcoinTestnet, .litecoin: DerivationPath(hardened: [84, coinType, 0], then: [0, 0])
        case .dogecoin, .ethereum, .tron, .xrp, .cosmos, .osmosis:
            DerivationPath(hardened: [44, coinType, 0], then: [0, 0])
        case .stellar: DerivationPath(hardened: [44, coinType, 0])
        case .solana: DerivationPath(hardened: [44, coinType, 0, 0])
        case .aptos, .sui: DerivationPath(hardened: [44, coinType, 0, 0, 0])
        }
    }

    /// The chain with this name; without a name, the first one with the path's coin type.
    package init(named name: String?, path: DerivationPath? = nil, field: String = "chain") throws(WalletRefusal) {
        guard
            let chain = name.map(Chain.init(rawValue:)) ?? Self.allCases.first(where: { $0.coinType == path?.coinType })
        else {
            let hint = "the chains are \(Self.allCases.map(\.rawValue).joined(separator: ", "))"
            throw name == nil
                ? WalletRefusal(.missingField, field, "is required", hint: hint)
                : WalletRefusal(
                    .unknownChain, field, "names no known chain", hint: hint + "; all EVM chains are ethereum")
        }
        self = chain
    }

    /// Refuses the name of another curve. `CURVE_ED25519` is read like `ed25519`.
    package func demand(curve name: String) throws(WalletRefusal) {
        guard name != curve.rawValue, name != "CURVE_\(curve.rawValue.uppercased())" else { return }
        throw WalletRefusal(.badCurve, "curve", "must be \(curve.rawValue) for \(rawValue)")
    }

    /// Refuses a path of another chain. Otherwise a signature for a test network could spend real money.
    func demandOwn(_ path: DerivationPath, field: @autoclosure () -> String = "path") throws(WalletRefusal) {
        guard path.coinType != coinType else { return }
        throw WalletRefusal(
            .wrongCoinType, field(), "leads to a key of another chain",
            hint: "the second step of a path for \(rawValue) is \(coinType)', as in \(firstPath)")
    }

    /// The other chains that have the same keys. A signature does not say for which of them it is.
    package var relatives: String? {
        switch self {
        case .cosmos: "osmosis and every other chain with coin type 118"
        case .osmosis: "cosmos and every other chain with coin type 118"
        case .bitcoinTestnet: "every test network with coin type 1"
        case .bitcoin, .litecoin, .dogecoin, .ethereum, .tron, .xrp, .solana, .stellar, .aptos, .sui: nil
        }
    }

    private func signs(at path: DerivationPath) -> Bool {
        let needsSchnorr = self == .litecoin && path.purpose == 86
        return path.coinType == coinType && !signs.isEmpty && !needsSchnorr
    }

    /// A warning if the enclave would not sign for one of these addresses.
    package func warning(forAddressesAt paths: [DerivationPath]) -> String? {
        paths.first { !signs(at: $0) }.map(warning(for:))
    }

    /// A warning if the enclave would not sign for the addresses that wallet apps make of an account's key.
    package func warning(forAccountAt path: DerivationPath) -> String? {
        // BIP45, BIP48 and BIP87 name the keys of multisig wallets.
        let isMultisig = [45, 48, 87].contains(path.purpose)
        return signs(at: path) && path.hasRoomForAddresses && !isMultisig ? nil : warning(for: path)
    }

    private func warning(for path: DerivationPath) -> String {
        "the enclave cannot sign for the path \(path) on \(rawValue): to spend its money, you must export the phrase"
    }

    /// The address of a key on the chain's curve.
    func address(of key: ExtendedKey) throws -> String {
        let point = try key.publicKey()
        switch self {
        case .bitcoin, .bitcoinTestnet, .litecoin, .dogecoin:
            let kind = self == .dogecoin ? .p2pkh : ScriptKind(key.path)
            guard let address = kind.script(for: point).flatMap(BitcoinNetwork(self).address) else {
                throw PrimitiveError.failed
            }
            return address
        case .ethereum: return try EthereumAddress(of: key).description
        case .tron: return Base58.usual.checked([0x41] + (try EthereumAddress(of: key).bytes))
        case .cosmos: return Base32.bech32("cosmos", ChainHash.hash160(point))
        case .osmosis: return Base32.bech32("osmo", ChainHash.hash160(point))
        case .xrp: return Base58.ripple.checked([0] + ChainHash.hash160(point))
        case .solana: return Base58.usual.encode(point)
        case .stellar: return Base32.stellar(point)
        // The zero stands for Ed25519.
        case .aptos: return "0x" + Hex.encode(ChainHash.sha3(point + [0]))
        case .sui: return "0x" + Hex.encode(ChainHash.blake2b([0] + point))
        }
    }
}
