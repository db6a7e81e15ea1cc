// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Primitives
package import Protocol
import TextFormats

/// One fact about something to sign, for a person.
package typealias Statement = (label: String, text: String)

/// Something to sign, and with which key of a wallet. The enclave and the tool read it with this same code.
package struct SigningOrder: Sendable {
    /// The fields of `POST /sign` that hold what is signed.
    package enum Kind: String, CaseIterable, Sendable {
        case transaction, message
        case typedData = "typed_data"
        case digest
    }

    /// What is signed.
    package indirect enum Content: Sendable {
        case ethereum(EthereumTransaction)
        case bitcoin(BitcoinSpending)
        case solana(SolanaMessage)
        case typedData(TypedData)
        case message([UInt8])
        case digest([UInt8])
    }

    package let kind: Kind
    package let chain: Chain
    /// A PSBT does not use it, because each input has its own.
    package let path: DerivationPath
    package let content: Content

    /// - Throws: ``WalletRefusal``.
    package init(_ kind: Kind, _ node: JSONNode, on chain: Chain, path: DerivationPath?) throws {
        (self.kind, self.chain, self.path) = (kind, chain, path ?? chain.firstPath)
        guard chain.signs.contains(kind) else {
            let kinds = chain.signs.map { "\"\($0.rawValue)\"" }.joined(separator: " or ")
            throw node.refusal(
                .notSupported, "cannot be signed for \(chain.rawValue)",
                hint: kinds.isEmpty ? "this chain has addresses only" : "send \(kinds)")
        }
        try chain.demandOwn(self.path)
        content =
            switch (kind, chain) {
            case (.transaction, .ethereum): .ethereum(try EthereumTransaction(node))
            case (.transaction, .solana): .solana(try SolanaMessage(node.base64()))
            case (.transaction, _): .bitcoin(try BitcoinSpending(PSBT(node.base64()), on: chain))
            case (.typedData, _): .typedData(try TypedData(node))
            case (.message, _):
                .message(try node.kind == .object ? node.object(["hex"]).required("hex").hex() : node.utf8())
            case (.digest, _): .digest(try node.hex(count: 32))
            }
    }

    /// The bytes of what is signed, however the client wrote it.
    package var payload: [UInt8] {
        switch content {
        case .ethereum(let transaction): transaction.encoded()
        case .bitcoin(let spending): spending.psbt.encoded
        case .solana(let message): message.bytes
        case .typedData(let data): data.encoded
        case .message(let bytes), .digest(let bytes): bytes
        }
    }

    /// What a person must know before they sign. The texts can contain any characters.
    package var words: [Statement] {
        let head: [Statement] = [("Chain", chain.shown), ("Path", "\(path)")]
        return switch content {
        case .ethereum(let transaction): head + transaction.words
        case .bitcoin(let spending): [head[0]] + spending.words
        case .solana(let message): head + message.words
        case .typedData(let data): head + data.words
        case .message(let bytes): head + [("Message", bytes.shown)]
        case .digest(let bytes):
            head + [("Digest", Hex.encode(bytes)), ("Warning", "a digest can stand for any payment")]
        }
    }

    /// Signs.
    ///
    /// - Throws: ``WalletRefusal`` if the content is not for this wallet, or a failure of the machine.
    package func sign(with wallet: Wallet, entropy: EntropySource) throws -> Signed {
        func key() throws -> ExtendedKey { try wallet.key(at: path, on: chain.curve) }
        return switch content {
        case .ethereum(let transaction): try transaction.sign(with: key())
        case .bitcoin(let spending): try spending.sign(with: wallet, entropy: entropy)
        case .solana(let message): try message.sign(with: key())
        case .typedData(let data): try key().signForEthereum(data.encoded)
        case .digest(let bytes): try key().signed(bytes)
        case .message(let bytes) where chain == .ethereum:
            try key().signForEthereum(Array("\u{19}Ethereum Signed Message:\n\(bytes.count)".utf8) + bytes)
        case .message(let bytes) where chain == .solana: try key().signForSolana(message: bytes)
        case .message(let bytes): try key().signForBitcoin(message: bytes)
        }
    }
}

extension SigningOrder {
    /// The id of a signed transaction from an answer; nil unless it is this very transaction. On Solana the id has no
    /// meaning before the payer of the fee has signed.
    package func identifier(ofSigned text: String, signature: [UInt8]) -> String? {
        switch content {
        case .ethereum(let transaction) where signature.count == 65:
            let signed = transaction.encoded(signature: signature)
            return Hex.decode(text) == signed ? "0x" + Hex.encode(ChainHash.keccak256(signed)) : nil
        case .bitcoin(let spending):
            guard var signed = try? BitcoinTransaction(Hex.decode(text) ?? [], mayHaveWitnesses: true) else {
                return nil
            }
            let hash = signed.hash
            for index in signed.inputs.indices { signed.inputs[index].script = [] }
            return signed.hash == spending.psbt.transaction.hash ? Hex.encode(hash.reversed()) : nil
        case .solana(let message):
            let digits = Array(text.utf8)
            guard let signed = Base64.decode(digits.span),
                signed.dropFirst(1 + 64 * Int(signed.first ?? 0)) == message.bytes[...]
            else { return nil }
            return Base58.usual.encode(Array(signed.dropFirst().prefix(64)))
        default: return nil
        }
    }

    /// Whether a PSBT from an answer has this very transaction.
    package func isThat(ofPSBT text: String) -> Bool {
        guard case .bitcoin(let spending) = content, case let digits = Array(text.utf8) else { return false }
        return (try? PSBT(Base64.decode(digits.span) ?? []))?.transaction.hash == spending.psbt.transaction.hash
    }
}

/// A signature, in the texts that its chain uses.
package struct Signed {
    /// For a PSBT, the key of its first input.
    package let key: ExtendedKey
    package var signature: String?
    package var psbt: String?
    package var transaction: String?
    package var identifier: String?
}

extension Chain {
    /// The name for a person who decides about signatures.
    package var shown: String { rawValue + (relatives.map { "; the same key signs for \($0)" } ?? "") }

    /// What can be signed. A digest could hide anything, so it is refused where the enclave reads transactions.
    package var signs: [SigningOrder.Kind] {
        switch self {
        case .ethereum: [.transaction, .message, .typedData]
        case .bitcoin, .bitcoinTestnet, .solana: [.transaction, .message]
        case .litecoin, .dogecoin, .tron, .cosmos, .osmosis, .xrp, .stellar, .sui: [.digest]
        case .aptos: []
        }
    }
}

extension ExtendedKey {
    fileprivate func signed(_ bytes: [UInt8]) throws -> Signed {
        Signed(key: self, signature: Hex.encode(try sign(bytes)))
    }

    /// EIP-191.
    fileprivate func signForEthereum(_ bytes: [UInt8]) throws -> Signed {
        var signature = try sign(ChainHash.keccak256(bytes))
        signature[64] += 27
        return Signed(key: self, signature: Hex.encode(signature))
    }

    /// BIP137: the first byte says which kind of address signs.
    fileprivate func signForBitcoin(message: [UInt8]) throws -> Signed {
        let headers: [ScriptKind: UInt8] = [.p2pkh: 31, .nestedP2WPKH: 35, .p2wpkh: 39]
        guard let header = headers[ScriptKind(path)] else {
            throw WalletRefusal(
                .notSupported, "path", "leads to a Taproot address, which cannot sign messages (BIP137)",
                hint: "use a path that begins with m/84', m/49' or m/44'")
        }
        let signature = try sign(ChainHash.hash256(Array("Bitcoin Signed Message:\n".utf8).sized + message.sized))
        return Signed(key: self, signature: Base64.encode([header + signature[64]] + signature.prefix(64)))
    }

    /// Solana signs messages and transactions alike. Every format of a transaction contains the keys of its signers.
    fileprivate func signForSolana(message: [UInt8]) throws -> Signed {
        let own = try publicKey()
        let hasKey = message.indices.contains { message[$0] == own[0] && message[$0...].starts(with: own) }
        guard !hasKey || message.starts(with: [0xFF] + Array("solana offchain".utf8)) else {
            throw WalletRefusal(
                .messageIsTransaction, "message", "contains the signing key, so it could be a transaction",
                hint: "send a transaction in \"transaction\", or use Solana's format for off-chain messages")
        }
        return try signed(message)
    }
}

extension [UInt8] {
    /// Text as a JSON string, and other bytes in hexadecimal digits.
    var shown: String {
        guard let text = String(validating: self, as: UTF8.self) else { return "0x" + Hex.encode(self) }
        return String(decoding: JSONValue.string(text).compact(), as: UTF8.self)
    }
}
