// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Protocol
import Wallets

/// Stellar.
struct StellarFamily: ChainFamily {
    let passphrase: String

    func address(of key: ExtendedKey) throws -> Address { .stellar(try key.publicKey()) }

    func address(in node: JSONNode) throws(RequestError) -> Address {
        guard let address = Address(stellar: try node.string()) else {
            throw node.refusal(
                .badEncoding, "is not a valid Stellar address", hint: "Stellar addresses start with G, M or C")
        }
        return address
    }

    /// Reads `USDC:GIssuer` (SEP-11).
    func token(in node: JSONNode) throws(RequestError) -> Address {
        let parts = try node.string().split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2, let issuer = Address(stellar: String(parts[1])), issuer.bytes.count == 32,
            let token = Address(stellarCode: Array(parts[0].utf8), of: issuer)
        else {
            throw node.refusal(
                .badEncoding, "is not a valid Stellar token", hint: "specify the asset code and issuer, such as USDC:G…"
            )
        }
        return token
    }

    func read(_ request: SigningRequest) throws -> any Signable {
        func transaction(for signer: Address?) throws -> StellarTransaction {
            try StellarTransaction(bytes: request.content.base64Transaction(), passphrase: passphrase, signer: signer)
        }
        guard request.kind == .transaction else {
            return try request.transactionOrDigest { _ in try transaction(for: nil) }
        }
        let ofSource = try transaction(for: nil)
        let sourceHasSigned = ofSource.isSigned(by: ofSource.source)
        guard let actor = ofSource.soleActor, actor != ofSource.source, !ofSource.isSigned(by: actor) else {
            if sourceHasSigned { throw RequestError.alreadySigned() }
            return try request.transactionOrDigest { _ in ofSource }
        }
        let forActor = try request.transactionOrDigest { _ in try transaction(for: actor) }
        if sourceHasSigned { return forActor }
        return StellarChannelTransaction(
            forActor: forActor, forChannel: try request.transactionOrDigest { _ in ofSource },
            channel: ofSource.source, path: request.path)
    }
}

extension Address {
    private static let stellarAlphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".utf8)

    /// A key, or a key and the 8 bytes of a muxed account's id.
    static func stellar(_ bytes: [UInt8]) -> Address {
        Address(bytes: bytes, text: stellarText([bytes.count == 32 ? 0x30 : 0x60] + bytes))
    }

    /// Its bytes keep their version, so that it never equals the account with the same 32 bytes.
    static func stellar(contract identifier: [UInt8]) -> Address {
        let versioned = [0x10] + identifier
        return Address(bytes: versioned, text: stellarText(versioned))
    }

    /// With a CRC-16/XMODEM (SEP-23).
    private static func stellarText(_ versioned: [UInt8]) -> String {
        var check: UInt16 = 0
        for byte in versioned {
            check ^= UInt16(byte) << 8
            for _ in 0..<8 { check = check << 1 ^ (check >> 15) * 0x1021 }
        }
        return Base32.text(Base32.regrouped(versioned + check.littleEndianBytes), stellarAlphabet)
    }

    fileprivate init?(stellar text: String) {
        let content = Array(Base32.bytes(in: text.utf8.prefix(69), Self.stellarAlphabet).dropFirst().dropLast(2))
        self = text.hasPrefix("C") && content.count == 32 ? .stellar(contract: content) : .stellar(content)
        guard [32, 40].contains(content.count), description == text else { return nil }
    }

    init?(stellarCode code: [UInt8], of issuer: Address) {
        guard (1...12).contains(code.count), code.isAlphanumeric() else { return nil }
        let text = "\(String(decoding: code, as: UTF8.self)):\(issuer)"
        self.init(bytes: Array(text.utf8), text: text)
    }
}
