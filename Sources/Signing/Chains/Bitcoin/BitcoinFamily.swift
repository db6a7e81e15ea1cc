// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import TextFormats
import Wallets

/// Bitcoin, and the networks with its scripts.
struct BitcoinFamily: ChainFamily {
    let format: BitcoinFormat
    let network: String

    func address(of key: ExtendedKey) throws -> Address {
        guard let script = format.scriptKind(at: key.path).script(for: try key.publicKey()) else {
            throw PrimitiveError.failed
        }
        return format.neutral(script)
    }

    func address(in node: JSONNode) throws(RequestError) -> Address {
        guard let script = format.script(of: try node.string()) else {
            throw node.refusal(.badEncoding, "is not a valid \(network) address")
        }
        return format.neutral(script)
    }

    func read(_ request: SigningRequest) throws -> any Signable {
        switch request.kind {
        case .transaction: try SignablePSBT(request, format: format)
        case .message: try SignableMessage(request, check: { _ = try Self.header(for: $1) }, signer: Self.sign)
        case .digest: try SignableDigest(request)
        case .typedData, .authorization: throw request.unsupported
        }
    }

    /// BIP137: the first byte says which kind of address signs.
    private static func header(for key: ExtendedKey) throws -> UInt8 {
        let headers: [ScriptKind: UInt8] = [.p2pkh: 31, .nestedP2WPKH: 35, .p2wpkh: 39]
        guard let header = headers[ScriptKind(key.path)] else {
            throw RequestError(
                .notSupported, "path", "points to a Taproot address, which cannot sign messages (BIP137)",
                hint: "use a path that begins with m/84', m/49' or m/44'")
        }
        return header
    }

    private static func sign(_ message: [UInt8], with key: ExtendedKey) throws -> String {
        let header = try header(for: key)
        let signature = try key.sign(ChainHash.hash256(Array("Bitcoin Signed Message:\n".utf8).sized + message.sized))
        return Base64.encode([header + signature[64]] + signature.prefix(64))
    }
}
