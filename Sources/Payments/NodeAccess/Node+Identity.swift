// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
package import Contract
import Intent
import SignerAPI
import TextFormats

// Which chain a node is on.
extension Node {
    private static let genesisHashes = [
        "5eykt4UsFv8P8NJdTREpY1vzqKqZKvdpKuc147dw2N9d": "solana",
        "EtWTRABZaYq6iMfeYKouRu166VU2xqa1wcaWoxPkrZBG": "solana-devnet",
        "4uhcVJyU9pJkvQyS88uRDiswHXSCkY3zQawwpjk2NsNY": "solana-testnet",
    ]
    private static let genesisBlocks = [
        "00000000000000001ebf88508a03865c71d452e25f4d51194196a1d22b6653dc": "tron",
        "0000000000000000d698d4192c56cb6be724a558448e2684802de4d6cd8690dc": "tron-nile",
        "0000000000000000de1aa88295e1fcf982742f773e0419c5a9c134c994a9059e": "tron-shasta",
    ]

    /// Any cluster but the public ones counts as local.
    func solanaCluster() async throws(SignerError) -> ChainName? {
        let method = "getGenesisHash"
        return try parsed(await call(method, .list([])), of: method) { result in
            let hash = Base58.usual.encode(try result.base58(count: 32))
            return ChainName(Self.genesisHashes[hash] ?? "solana-local")
        }
    }

    /// Any network but the public ones counts as local; nil if the node has no first block.
    func tronNetwork() async throws(SignerError) -> ChainName? {
        let path = "walletsolidity/getblock"
        let body = try await post(["id_or_num": "0", "detail": false], to: path)
        return try parsed(try? JSONNode(parsing: body), of: path) { result in
            let block = try result.unlessError.object()
            guard !block.names.isEmpty else { return nil }
            let id = try block.required("blockID").hex(count: 32)
            return ChainName(Self.genesisBlocks[Hex.encode(id)] ?? "tron-local")
        }
    }

    /// nil if the node doesn't have the first block, or doesn't give its hash.
    func evmGenesisHash() async throws(SignerError) -> [UInt8]? {
        let method = "eth_getBlockByNumber"
        let found: JSONNode?
        do {
            found = try await call(method, .list([.quantity(.zero), WrittenJSON(.bool(false))]))
        } catch {
            guard error.isOfNode, error.nodeMessage.map(NodeReply.lacksBlock) == true else { throw error }
            return nil
        }
        guard let found else { return nil }
        return try parsed(found, of: method) { block in
            let fields = try block.members(["hash"])
            return try? fields["hash"]?.hex(count: 32)
        }
    }
}

extension JSONNode {
    /// Exactly `count` bytes.
    package func base58(count: Int) throws(RequestError) -> [UInt8] {
        guard let bytes = Base58.usual.decode(try string()), bytes.count == count else {
            throw refusal(.badEncoding, "must be \(count) bytes in base58")
        }
        return bytes
    }

    /// Otherwise an error would read as an object whose fields all have their defaults.
    package var unlessError: JSONNode {
        get throws {
            guard try members(["Error"])["Error"] == nil else { throw refusal(.badEncoding, "is an error") }
            return self
        }
    }
}
