// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Primitives
import TextFormats
import Wallets

/// Lets the code at an address act as the signer's account (EIP-7702).
package struct Authorization: Equatable, Sendable {
    static let fields = ["chainId", "address", "contractAddress", "nonce"]

    package let chainID: Amount
    package let address: EthereumAddress
    package let nonce: Amount

    /// Its three fields in RLP.
    var encodedFields: [UInt8] {
        [chainID.bytes, address.bytes, nonce.bytes].reduce(into: []) { $0.append(rlp: $1) }
    }
}

extension Authorization {
    /// viem has called the address `contractAddress`.
    init(_ object: JSONBody) throws {
        chainID = try object.required("chainId").quantity()
        let named = try object.either("address", "contractAddress") { try EthereumAddress($0) }
        address = try named ?? EthereumAddress(object.required("address"))
        nonce = try object.required("nonce").quantity(bits: 64)
    }
}

/// An authorization in a transaction of type 4, with the signature of its account.
package struct SignedAuthorization: Equatable, Sendable {
    package let authorization: Authorization
    package let parity: UInt8
    package let r: Amount
    package let s: Amount

    var encodedFields: [UInt8] {
        [Amount(UInt64(parity)), r, s].reduce(into: authorization.encodedFields) { $0.append(rlp: $1.bytes) }
    }
}

extension SignedAuthorization {
    /// ethers keeps the signature in an object of its own. `v` only repeats `yParity`.
    init(_ node: JSONNode) throws {
        let signatureFields = ["yParity", "v", "r", "s"]
        let object = try node.object(Authorization.fields + signatureFields + ["signature"])
        let signature = try object["signature"]?.object(signatureFields + ["_type", "networkV"]) ?? object
        authorization = try Authorization(object)
        if signature["yParity"] == nil, let v = try signature["v"]?.quantity(bits: 8).low {
            parity = UInt8(v >= 27 ? v - 27 : v)
        } else {
            parity = UInt8(try signature.required("yParity").quantity(bits: 8).low)
        }
        r = try signature.required("r").quantity()
        s = try signature.required("s").quantity()
    }

    init(_ list: inout TransactionReader) throws {
        authorization = Authorization(
            chainID: try list.rlpAmount("authorizationList"), address: try EthereumAddress(list.rlpBytes()),
            nonce: try list.rlpAmount("authorizationList", bits: 64))
        parity = UInt8(try list.rlpAmount("authorizationList", bits: 8).low)
        r = try list.rlpAmount("authorizationList")
        s = try list.rlpAmount("authorizationList")
    }
}

/// An authorization that the wallet's own account signs.
struct SignableAuthorization: Signable {
    let intent: Intent
    let payload: [UInt8]
    private let path: DerivationPath

    init(_ request: SigningRequest) throws {
        let object = try request.content.unwrapped().object(Authorization.fields)
        let authorization = try Authorization(object)
        guard (1...64).contains(authorization.chainID.bitCount) else {
            throw try object.required("chainId").refusal(
                .badChainID, "must be from 1 to 2^64 - 1",
                hint: "chain ID 0 would give away control of the account on every chain")
        }
        let target = authorization.address.neutral
        let clears = target.bytes.allSatisfy { $0 == 0 }
        let words: Wording =
            clears ? "removes the account's delegation" : "lets the code at \(target) act as this account"
        path = request.path
        intent = Intent(
            network: request.network, chainID: .number(authorization.chainID), path: "\(path)", payer: nil,
            subject: .authorization,
            actions: [.delegate(Delegation(to: target, instruction: nil, words))], features: [],
            order: [Detail(.nonce, "\(authorization.nonce)")], details: [])
        var bytes: [UInt8] = [0x05]
        bytes.append(rlpList: authorization.encodedFields)
        payload = bytes
    }

    func key(in keys: Keychain) throws -> ExtendedKey { try keys.key(at: path) }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> SignedTexts {
        let key = try key(in: keys)
        return SignedTexts(signature: Hex.encode(try key.sign(ChainHash.keccak256(payload))))
    }

    func isAnswered(by answer: SignedTexts) -> Bool { answer.isOnlySignature }
}
