// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import Wallets

/// The chains of the Cosmos SDK.
struct CosmosFamily: ChainFamily {
    let prefix: String
    /// The name of the coin's smallest unit.
    let denom: String

    var validatorPrefix: String { prefix + "valoper" }

    func address(of key: ExtendedKey) throws -> Address {
        Self.named(Base32.bech32(prefix, ChainHash.hash160(try key.publicKey())))
    }

    /// An account or a validator.
    func address(in node: JSONNode) throws(RequestError) -> Address {
        let text = try node.utf8()
        guard let address = Self.address(text, prefix: prefix) ?? Self.address(text, prefix: validatorPrefix) else {
            throw node.refusal(.badEncoding, "must be an address that starts with \(prefix)")
        }
        return address
    }

    /// An address of any chain.
    func receiver(in node: JSONNode) throws(RequestError) -> Address {
        if let address = Self.address(withAnyPrefix: try node.utf8()) { return address }
        return try address(in: node)
    }

    func token(in node: JSONNode) throws(RequestError) -> Address {
        guard let token = asset(try node.utf8())?.contract else {
            throw node.refusal(.badEncoding, "must be a token denom, such as ibc/…")
        }
        return token
    }

    func read(_ request: SigningRequest) throws -> any Signable {
        try request.transactionOrDigest { try CosmosTransaction(bytes: $0.signDocBytes(), in: self) }
    }

    /// The family for the chain of a transaction's owner. A prefix that has a network of its own is signed only there.
    func following(owner text: [UInt8], on chain: ChainID) -> CosmosFamily {
        guard Family.cosmos(prefix: prefix, denom: denom).admitsOtherPrefixes(onChain: chain.description),
            let other = Self.prefix(of: text)
        else { return self }
        let hasNetwork = Network.all.contains { ($0.code as? CosmosFamily)?.prefix == other }
        return hasNetwork ? self : CosmosFamily(prefix: other, denom: denom)
    }

    /// The lower-case letters before the separator of bech32.
    private static func prefix(of text: [UInt8]) -> String? {
        let letters = text.prefix(30).prefix { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0) }
        guard !letters.isEmpty, text.dropFirst(letters.count).first == UInt8(ascii: "1") else { return nil }
        return String(decoding: letters, as: UTF8.self)
    }

    static func address(withAnyPrefix text: [UInt8]) -> Address? {
        prefix(of: text).flatMap { address(text, prefix: $0) }
    }

    /// Reads bech32 in lower case. Contracts and modules have 32 bytes.
    static func address(_ text: [UInt8], prefix: String) -> Address? {
        let bytes = Base32.bytes(in: text.prefix(90).dropFirst(prefix.utf8.count + 1).dropLast(6))
        let written = Base32.bech32(prefix, bytes)
        return [20, 32].contains(bytes.count) && written.utf8.elementsEqual(text) ? named(written) : nil
    }

    /// nil unless the chain permits such a denom.
    func asset(_ name: [UInt8]) -> Asset? {
        guard (3...128).contains(name.count), name.isAlphanumeric(or: "/:._-"), name[0] >= UInt8(ascii: "A") else {
            return nil
        }
        let text = String(decoding: name, as: UTF8.self)
        return text == denom ? .coin : .token(contract: Self.named(text), decimals: nil)
    }

    /// An account and its validator have the same bytes, so the text is what counts.
    private static func named(_ text: String) -> Address { Address(bytes: Array(text.utf8), text: text) }
}
