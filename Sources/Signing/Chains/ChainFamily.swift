// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks
package import Primitives
package import Wallets

/// The code of a family of networks.
protocol ChainFamily: Sendable {
    /// The address of a key on the family's curve.
    func address(of key: ExtendedKey) throws -> Address
    /// Reads an address that a rule names.
    func address(in node: JSONNode) throws(RequestError) -> Address
    /// As ``AddressFormats/taggedAddress(in:on:)``.
    func taggedAddress(in node: JSONNode) throws(RequestError) -> TaggedAddress?

    /// The same where it may be of another chain than the network's own.
    func receiver(in node: JSONNode) throws(RequestError) -> Address
    /// Reads a token that a rule names.
    func token(in node: JSONNode) throws(RequestError) -> Address

    /// The address in the 32 bytes of a method's argument; nil if they hold more than that.
    func address(inWord word: [UInt8]) -> Address?

    /// Reads what is to be signed. The network's row permits its kind, and its path has the network's coin type.
    func read(_ request: SigningRequest) throws -> any Signable
}

extension ChainFamily {
    /// By default, no address has room for a tag.
    func taggedAddress(in node: JSONNode) throws(RequestError) -> TaggedAddress? { nil }

    /// By default, all chains write addresses alike.
    func receiver(in node: JSONNode) throws(RequestError) -> Address { try address(in: node) }

    /// By default, a token has an address like any other.
    func token(in node: JSONNode) throws(RequestError) -> Address { try address(in: node) }

    /// By default, there are no methods with such arguments.
    func address(inWord word: [UInt8]) -> Address? { nil }
}

extension Network {
    /// The only place that chooses a family's code.
    var code: any ChainFamily {
        switch family {
        case .bitcoin(let format): BitcoinFamily(format: format, network: name)
        case .evm: EVMFamily()
        case .solana: SolanaFamily()
        case .tron: TronFamily()
        case .cosmos(let prefix, let denom): CosmosFamily(prefix: prefix, denom: denom)
        case .xrp: XRPFamily()
        case .stellar(let passphrase): StellarFamily(passphrase: passphrase)
        case .aptos: AptosFamily()
        case .sui: SuiFamily()
        }
    }
}

/// Something that a family has read, and can sign. It is read without the wallet, so that a member's tool gets the same
/// intent as the enclave.
package protocol Signable: Sendable {
    /// What the signature does.
    var intent: Intent { get }
    /// The bytes of what is signed, however the client wrote it. Approvals cover them.
    var payload: [UInt8] { get }
    /// The payload without its order, and without what sets its fee; nil if those cannot be left open. Transactions
    /// with the same fixed bytes do the same.
    var fixedBytes: [UInt8]? { get }
    /// A warning if the client may mean something else.
    var hint: String? { get }
    /// What members get instead of the client's text, if they could not make the same intent of that.
    var contentForMembers: String? { get }
    /// About how many keys are derived or used.
    var keyCount: Int { get }

    /// The intent, with all that only the address of the signing key tells.
    func intent(signedBy address: Address) -> Intent

    /// The address for which the key signs.
    func address(of key: ExtendedKey) throws -> Address

    /// Refuses what is not for this wallet, and signs nothing.
    ///
    /// - Returns: the key that would sign; for a PSBT, that of its first input.
    func key(in keys: Keychain) throws -> ExtendedKey

    /// Signs, with the checks of ``key(in:)``.
    ///
    /// - Throws: ``RequestError`` if it is not for this wallet, or a failure of the machine.
    func sign(with keys: Keychain, entropy: EntropySource) throws -> SignedTexts

    /// Whether an answer has this very transaction and its id. A gateway could answer with another that it has seen.
    func isAnswered(by answer: SignedTexts) -> Bool
}

extension Signable {
    /// By default, nothing can be left open.
    package var fixedBytes: [UInt8]? { nil }
    /// By default, there is no doubt.
    package var hint: String? { nil }
    /// By default, one key signs.
    package var keyCount: Int { 1 }
    /// By default, members read the client's text.
    package var contentForMembers: String? { nil }
    /// By default, a key signs for its own address.
    package func address(of key: ExtendedKey) throws -> Address { try intent.network.address(of: key) }

    /// By default, the address only tells who pays.
    package func intent(signedBy address: Address) -> Intent { intent.signed(by: address) }
}

/// A signature, in the texts that its chain uses.
package struct SignedTexts: Equatable, Sendable {
    package let signature: String?
    package let psbt: String?
    package let transaction: String?
    package let identifier: String?

    package init(signature: String? = nil, psbt: String? = nil, transaction: String? = nil, identifier: String? = nil) {
        self.signature = signature
        self.psbt = psbt
        self.transaction = transaction
        self.identifier = identifier
    }
}
