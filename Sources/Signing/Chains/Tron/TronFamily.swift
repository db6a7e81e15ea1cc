// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Wallets

/// Tron. Its keys, contracts and tokens are those of Ethereum, in other transactions.
struct TronFamily: ChainFamily {
    /// Stands before the 20 bytes of an address.
    static let prefix: UInt8 = 0x41

    func address(of key: ExtendedKey) throws -> Address { .tron(try EthereumAddress(of: key).bytes) }

    func address(in node: JSONNode) throws(RequestError) -> Address {
        guard let address = Base58.usual.decodeChecked(try node.string()).flatMap(Address.init(tron:)) else {
            throw node.refusal(.badEncoding, "is not a valid Tron address", hint: "Tron addresses start with T")
        }
        return address
    }

    /// Some libraries leave the prefix in an argument. Tron's contracts ignore it.
    func address(inWord word: [UInt8]) -> Address? {
        guard word.prefix(11).allSatisfy({ $0 == 0 }), word[11] == 0 || word[11] == Self.prefix else { return nil }
        return .tron(word.suffix(20))
    }

    func read(_ request: SigningRequest) throws -> any Signable {
        guard request.kind == .message else { return try request.transactionOrDigest(TronTransaction.init) }
        // TIP-191.
        return try SignableMessage(request) { message, key in
            try key.signAsEIP191(Array("\u{19}TRON Signed Message:\n\(message.count)".utf8) + message)
        }
    }
}

extension Address {
    /// Of 20 bytes.
    fileprivate static func tron(_ bytes: [UInt8]) -> Address {
        Address(bytes: bytes, text: Base58.usual.checked([TronFamily.prefix] + bytes))
    }

    /// Reads the prefix and 20 bytes.
    init?(tron bytes: [UInt8]) {
        guard bytes.count == 21, bytes[0] == TronFamily.prefix else { return nil }
        self = .tron(Array(bytes.dropFirst()))
    }
}
