// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import TextFormats
import Wallets

/// Solana.
struct SolanaFamily: ChainFamily {
    func address(of key: ExtendedKey) throws -> Address { SolanaAccount.key(try key.publicKey()).neutral }

    func address(in node: JSONNode) throws(RequestError) -> Address {
        let text = try node.string()
        guard let bytes = Base58.usual.decode(text), bytes.count == 32 else {
            throw node.refusal(.badEncoding, "is not a valid Solana address")
        }
        return Address(bytes: bytes, text: text)
    }

    func read(_ request: SigningRequest) throws -> any Signable {
        switch request.kind {
        case .transaction: try SignableSolanaTransaction(request)
        case .message: try SignableMessage(request, check: Self.check) { Hex.encode(try $1.sign($0)) }
        case .typedData, .digest, .authorization: throw request.unsupported
        }
    }

    /// Solana signs messages and transactions alike. Every format of a transaction contains the keys of its signers.
    private static func check(_ message: [UInt8], for key: ExtendedKey) throws {
        let own = try key.publicKey()
        let hasKey = message.indices.contains { message[$0] == own[0] && message[$0...].starts(with: own) }
        guard !hasKey || message.starts(with: [0xFF] + Array("solana offchain".utf8)) else {
            throw RequestError(
                .messageIsTransaction, "message", "contains the signing key, so it could be a transaction",
                hint: "send a transaction in \"transaction\", or use Solana's format for off-chain messages")
        }
    }
}
