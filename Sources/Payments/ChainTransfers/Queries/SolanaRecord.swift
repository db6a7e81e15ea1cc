// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
import TextFormats

/// The result of `getTransaction`, reduced to the balances around it. They are net of Token-2022's fees.
package struct SolanaRecord: Sendable {
    /// The balance of one account around the transaction.
    package struct Change: Sendable {
        package let key: String
        package var before = Amount.zero
        package var after = Amount.zero
    }

    /// The change of a token account.
    package struct TokenChange: Sendable {
        package let mint: String
        /// Old transactions don't name it.
        package let owner: String?
        package var change: Change
    }

    package let block: BlockMark
    package let succeeded: Bool
    package let fee: Amount
    /// The first of ``coins`` have signed.
    package let signerCount: Int
    /// In lamports, for each account of the transaction. The first pays the fee.
    package let coins: [Change]
    /// Nodes leave them out of a transaction without a token program, which can't change them.
    package let tokens: [TokenChange]

    /// Throws unless the node has reported all balances.
    package init(_ node: JSONNode) throws {
        let result = try node.object()
        let meta = try result.required("meta").object()
        let (keys, signers) = try Self.keys(of: result, meta)
        block = try BlockMark(
            number: result.required("slot").whole(), time: 1000 * result.required("blockTime").whole())
        succeeded = meta["err"] == nil
        fee = try meta.required("fee").amount()
        signerCount = signers
        coins = try Self.coins(in: meta, keys: keys)
        tokens = try Self.tokens(in: meta, keys: keys)
    }

    /// The message's own keys, then those from lookup tables. The signers come first.
    ///
    /// The node parses the message, because a stranger's need not fit the limits of what the enclave signs.
    private static func keys(of result: JSONBody, _ meta: JSONBody) throws -> ([String], signers: Int) {
        let message = try result.required("transaction").object().required("message").object()
        var keys = try message.required("accountKeys").list().map { try $0.string() }
        guard !keys.isEmpty else { throw message.node.refusal(.outOfRange, "has no fee payer") }
        let signers = try message.required("header").object().required("numRequiredSignatures")
            .number(in: 1...keys.count)
        for kind in ["writable", "readonly"] {
            keys += try meta["loadedAddresses"]?.object()[kind]?.list().map { try $0.string() } ?? []
        }
        return (keys, signers)
    }

    private static func coins(in meta: JSONBody, keys: [String]) throws -> [Change] {
        let (before, after) = try (meta.required("preBalances").list(), meta.required("postBalances").list())
        guard before.count == keys.count, after.count == keys.count else {
            throw meta.node.refusal(.outOfRange, "has different numbers of balances and accounts")
        }
        return try keys.indices.map {
            try Change(key: keys[$0], before: before[$0].amount(), after: after[$0].amount())
        }
    }

    private static func tokens(in meta: JSONBody, keys: [String]) throws -> [TokenChange] {
        var changes: [Int: TokenChange] = [:]
        for (field, side) in [("preTokenBalances", \Change.before), ("postTokenBalances", \Change.after)] {
            for entry in try meta.required(field).list().map({ try $0.object() }) {
                let place = try entry.required("accountIndex").number(in: 0...keys.count - 1)
                var token =
                    try changes[place]
                    ?? TokenChange(
                        mint: entry.required("mint").string(), owner: entry["owner"]?.string(),
                        change: Change(key: keys[place]))
                token.change[keyPath: side] = try entry.required("uiTokenAmount").object().required("amount").amount()
                changes[place] = token
            }
        }
        return changes.sorted { $0.key < $1.key }.map(\.value)
    }
}
