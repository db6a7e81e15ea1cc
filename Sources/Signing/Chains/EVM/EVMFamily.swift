// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import TextFormats
import Wallets

/// Ethereum, and every chain with its transactions.
struct EVMFamily: ChainFamily {
    func address(of key: ExtendedKey) throws -> Address { try EthereumAddress(of: key).neutral }

    func address(in node: JSONNode) throws(RequestError) -> Address {
        guard try node.utf8().isAlphanumeric() else {
            throw node.refusal(
                .badEncoding,
                "is not a valid address: it contains a space, a prefix such as eth:, or a dot as in an ENS name",
                hint: "use only 0x followed by 40 hex digits")
        }
        return try EthereumAddress(node).neutral
    }

    func address(inWord word: [UInt8]) -> Address? {
        word.prefix(12).allSatisfy { $0 == 0 } ? (try? EthereumAddress(word.suffix(20)))?.neutral : nil
    }

    func read(_ request: SigningRequest) throws -> any Signable {
        switch request.kind {
        case .transaction: return try SignableEthereumTransaction(request)
        case .typedData: return try SignableTypedData(request)
        case .authorization: return try SignableAuthorization(request)
        case .message:
            return try SignableMessage(request, signer: Self.sign)
        case .digest: throw request.unsupported
        }
    }

    private static func sign(_ message: [UInt8], with key: ExtendedKey) throws -> String {
        try key.signAsEIP191(message.asEthereumMessage)
    }
}

extension [UInt8] {
    /// What is hashed to sign these bytes as a message (EIP-191).
    package var asEthereumMessage: [UInt8] { Array("\u{19}Ethereum Signed Message:\n\(count)".utf8) + self }
}

extension ExtendedKey {
    /// r ‖ s ‖ v, with v as 27 or 28.
    func signAsEIP191(_ bytes: [UInt8]) throws -> String {
        var signature = try sign(ChainHash.keccak256(bytes))
        signature[64] += 27
        return Hex.encode(signature)
    }
}
