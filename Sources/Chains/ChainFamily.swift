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
    /// Reads what is to be signed. The network's row permits its kind, and its path has the network's coin type.
    func read(_ request: SigningRequest) throws -> any Signable
}

/// A family whose transactions the enclave cannot read. Its keys sign digests, if a network's row says so.
protocol UnreadFamily: ChainFamily {
    /// The address of a key, as the family's wallet apps write it.
    func text(of key: ExtendedKey) throws -> String
}

extension UnreadFamily {
    func address(of key: ExtendedKey) throws -> Address {
        let text = try text(of: key)
        return Address(bytes: Array(text.utf8), text: text)
    }

    func address(in node: JSONNode) throws(RequestError) -> Address {
        throw node.refusal(.notSupported, "cannot be judged, because the enclave reads no transactions of this chain")
    }

    func read(_ request: SigningRequest) throws -> any Signable {
        guard request.kind == .digest else { throw request.unsupported }
        return try SignableDigest(request)
    }
}

extension Network {
    /// The only place that chooses a family's code.
    var code: any ChainFamily {
        switch family {
        case .bitcoin(let format): BitcoinFamily(format: format, network: name)
        case .evm: EVMFamily()
        case .solana: SolanaFamily()
        case .tron: TronFamily()
        case .cosmos(let prefix): CosmosFamily(prefix: prefix)
        case .xrp: XRPFamily()
        case .stellar: StellarFamily()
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
    /// A warning if the client may mean something else.
    var hint: String? { get }
    /// What members get instead of the client's text, if they could not make the same intent of that.
    var contentForMembers: String? { get }
    /// About how many keys are derived or used.
    var keyCount: Int { get }

    /// The intent, with all that only the address of the signing key tells.
    func intent(signedBy address: Address) -> Intent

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
    /// By default, there is no doubt.
    package var hint: String? { nil }
    /// By default, one key signs.
    package var keyCount: Int { 1 }
    /// By default, members read the client's text.
    package var contentForMembers: String? { nil }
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
