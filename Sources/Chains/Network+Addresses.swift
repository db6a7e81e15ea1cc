// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
package import Networks
package import Wallets

extension Network {
    /// Reads the field `chain` of a wallet call. Without it, the coin type of the path decides.
    package init(in body: JSONBody, path: DerivationPath?) throws(RequestError) {
        let named = try body[WalletCalls.request.chain]
        guard let network = named ?? Self.all.first(where: { $0.coinType == path?.coinType }) else {
            throw NetworkName.missing
        }
        self = network
    }

    /// Refuses the name of another curve. `CURVE_ED25519` is read like `ed25519`.
    package func require(curve name: String) throws(RequestError) {
        let own = family.curve.rawValue
        guard name != own, name != "CURVE_\(own.uppercased())" else { return }
        throw RequestError(.badCurve, "curve", "must be \(own) for \(self.name)")
    }

    /// The address of a key on the network's curve.
    package func address(of key: ExtendedKey) throws -> Address { try code.address(of: key) }

    // MARK: Addresses whose money could not be spent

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

    private func signs(at path: DerivationPath) -> Bool {
        guard path.coinType == coinType, !signs.isEmpty else { return false }
        // A digest is signed with ECDSA, and Taproot needs Schnorr.
        guard case .bitcoin(let format) = family, format.scriptKind(at: path) == .p2tr else { return true }
        return signs.contains(.transaction)
    }

    private func warning(for path: DerivationPath) -> String {
        "the enclave cannot sign for the path \(path) on \(name): to spend its money, you must export the phrase"
    }
}

extension AddressFormats {
    /// Those of all networks.
    package static let all = AddressFormats(
        read: { node, network in try network.code.address(in: node) },
        ofArgument: { bytes in (try? EthereumAddress(bytes))?.neutral ?? Address(bytes: [], text: "?") })
}
