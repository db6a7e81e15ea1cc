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
        // BIP48's fourth step is 2' for P2WSH, the one kind of them that the enclave signs.
        let isP2WSH = path.purpose == 48 && path.steps.dropFirst(3) == [2 | DerivationPath.hardened]
        let isSigned = !isMultisig || isP2WSH && family.hasDescriptors
        return signs(at: path) && path.hasRoomForAddresses && isSigned ? nil : warning(for: path)
    }

    private func signs(at path: DerivationPath) -> Bool { path.coinType == coinType }

    private func warning(for path: DerivationPath) -> String {
        "the enclave can't sign for the path \(path) on \(name); to spend funds sent there, you must export the phrase"
    }
}

/// The ways in which all networks write addresses.
package struct ChainAddresses: AddressFormats {
    package init() {}

    /// Asks the network's family.
    package func address(in node: JSONNode, on network: Network) throws -> Address {
        try network.code.address(in: node)
    }

    /// Asks the network's family.
    package func taggedAddress(in node: JSONNode, on network: Network) throws -> TaggedAddress? {
        try network.code.taggedAddress(in: node)
    }

    /// Asks the network's family.
    package func receiver(in node: JSONNode, on network: Network) throws -> Address {
        try network.code.receiver(in: node)
    }

    /// Asks the network's family.
    package func token(in node: JSONNode, on network: Network) throws -> Address { try network.code.token(in: node) }

    /// Asks the network's family.
    package func address(inWord word: [UInt8], on network: Network) -> Address? { network.code.address(inWord: word) }

    /// Only Bitcoin's family has descriptors.
    package func sharedWallet(in node: JSONNode, on network: Network) throws -> SharedWallet {
        guard case .bitcoin(let format) = network.family else {
            throw node.refusal(.badRules, "does not apply to this chain")
        }
        return try MultisigDescriptor(node, format: format).neutral
    }
}
