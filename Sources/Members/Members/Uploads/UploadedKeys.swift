// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CRecovery
import Chains
package import GatewayAPI
package import GatewayAccess
package import Intent
package import Networks
import Primitives
package import Quorum
package import Rules
package import Session
package import TextFormats
import Wallets

// The contents of uploads. What people compare is always computed from the part that is used.

/// The public key of a person who has run `renclave join`.
package struct JoinedMember: Sendable {
    package let name: String
    /// The name of the quorum that they have joined.
    package let quorum: String
    package let key: QuorumPublicKey

    package init(name: String, quorum: String, key: QuorumPublicKey) {
        self.name = name
        self.quorum = quorum
        self.key = key
    }

    /// Reads an upload.
    package init(_ upload: Upload) throws(CommandFailure) {
        self = try upload.read("public key") { json in
            let quorum = try json.required("quorum").text()
            guard KeyName(upload.name) != nil, KeyName(quorum) != nil else { return nil }
            let key = try QuorumPublicKey(json.required("public_key").hexBytes())
            return JoinedMember(name: upload.name, quorum: quorum, key: key)
        }
    }

    /// The content of its upload.
    package var content: String { JSONValue.fields(["quorum": .string(quorum), "public_key": .hex(key.bytes)]).line }
}

/// The public key of a paying program.
package struct JoinedCaller: Sendable {
    package let name: String
    /// On P-256, compressed.
    private let key: [UInt8]

    /// - Parameter point: uncompressed.
    package init(name: String, point: [UInt8]) {
        self.name = name
        key = P256.compressed(point)
    }

    /// Reads an upload.
    package init(_ upload: Upload) throws(CommandFailure) {
        self = try upload.read("caller's key") { json in
            guard upload.name.isPlainName else { return nil }
            return try P256.uncompressed(json.required("public_key").hexBytes()).map {
                JoinedCaller(name: upload.name, point: $0)
            }
        }
    }

    /// The entry for `callers` in the rules, and the content of its upload.
    package var entry: JSONValue { .fields(["name": .string(name), "public_key": .hex(key)]) }

    /// Whether a caller in the rules has this key.
    package func hasKey(of caller: KnownCaller) -> Bool { P256.compressed(caller.point) == key }

    /// A plain hash is enough, as for a passkey: the program chooses the key, so a forger must match 88 given bits.
    package var words: SpokenWords {
        SpokenWords(digest: SHA256.digest(Array("renclave/caller-words/v1\0\(name)\0".utf8) + key))
    }
}

/// A sealed wallet on its way into the rules. When the enclave loads them, it checks that the wallet has its ID.
package struct UploadedWallet: Sendable {
    package let name: String
    private let sealed: String
    private let identifier: [UInt8]
    /// Of an imported key: 65 bytes on secp256k1, 32 on Ed25519.
    private let point: [UInt8]?
    /// The address of an imported key, which the ID stands for; nil for any other wallet.
    package let address: String?

    /// nil unless the parts belong together.
    package init?(name: String, sealed: String, identifier: [UInt8], point: [UInt8]?) {
        guard Names.KnownWallet.isName(name), WalletSeal.isSealed(sealed) else { return nil }
        self.name = name
        self.sealed = sealed
        self.identifier = identifier
        self.point = point
        guard let point else {
            address = nil
            return
        }
        guard let network = WalletSeal.network(ofKey: sealed), let key = Self.key(point, on: network),
            WalletNames(publicKey: key.publicKey, on: network).identifier == identifier
        else { return nil }
        address = key.address
    }

    /// Reads an upload.
    package init(_ upload: Upload) throws(CommandFailure) {
        self = try upload.read("wallet") { try UploadedWallet(name: upload.name, $0) }
    }

    /// Reads a wallet's file, or the content of its upload; nil unless the parts belong together.
    package init?(name: String, _ json: JSONValue) throws {
        self.init(
            name: name, sealed: try json.required("wallet").text(),
            identifier: try json.required("wallet_id").hexBytes(count: SHA256.byteCount),
            point: try json.optional("public_key")?.hexBytes())
    }

    private static func key(_ point: [UInt8], on network: Network) -> (publicKey: [UInt8], address: String)? {
        if network.family.curve == .ed25519 { return point.count == 32 ? (point, Base58.usual.encode(point)) : nil }
        guard point.count == 65 else { return nil }
        // The ID covers only x and the parity of y, but the address covers all of y.
        let compressed = [2 + point[64] % 2] + point[1...32]
        var onCurve = [UInt8](repeating: 0, count: 65)
        // The arrays have the 33 and 65 bytes that the function requires.
        guard unsafe renclave_uncompress_key(compressed, &onCurve), onCurve == point else { return nil }
        let account = EthereumAddress(ofPoint: Array(point[1...]))
        let text = network.name == "tron" ? Base58.usual.checked([0x41] + account.neutral.bytes) : "\(account)"
        return (compressed, text)
    }

    /// The content of its upload.
    package var content: String {
        JSONValue.fields([
            "wallet": .string(sealed), "wallet_id": .hex(identifier), "public_key": point.map { .hex($0) },
        ]).line
    }

    /// For `wallets` in the rules.
    package var known: Names.KnownWallet { Names.KnownWallet(name, .sealed(text: sealed, identifier: identifier)) }

    /// The network of an imported key.
    package var network: Network? { known.onlyNetwork }

    /// What people compare if there is no address. A phrase has many, and none follows from the ID.
    package var words: SpokenWords { SpokenWords(digest: identifier) }
}

extension SigningRules {
    /// What a member compares with its owner: a line for each caller and sealed wallet that earlier rules don't have.
    ///
    /// - Parameter uploads: they can tell the address of an imported key.
    package func comparisons(since old: SigningRules?, uploads: [Upload]) -> [Statement] {
        let newCallers = callers.filter { new in old?.callers.contains { $0.point == new.point } != true }
        var rows: [Statement] = newCallers.map {
            ("Caller \($0.name)", JoinedCaller(name: $0.name, point: $0.point).words.text)
        }
        let uploaded = uploads.filter { $0.kind == .wallet }.compactMap { try? UploadedWallet($0) }
        for wallet in names.wallets where old?.names.wallets.contains(where: wallet.isSameWallet) != true {
            guard case .sealed(_, let identifier) = wallet.source else { continue }
            let address = uploaded.filter { wallet.isSameWallet(as: $0.known) }.compactMap(\.address).first
            rows.append(("Wallet \(wallet.name)", address ?? SpokenWords(digest: identifier).text))
        }
        return rows
    }
}

extension Uploads {
    /// The callers that have last joined with another key than these.
    package func callers(differingFrom known: [KnownCaller]) -> [JoinedCaller] {
        known.compactMap { caller in
            let joined = upload(.callerKey, named: caller.name).flatMap { try? JoinedCaller($0) }
            return joined?.hasKey(of: caller) == false ? joined : nil
        }
    }
}

extension RulesMemory {
    /// Leaves out the keys that earlier rules had, which members have replaced on purpose.
    package func unlisted(_ callers: [JoinedCaller]) throws(CommandFailure) -> [JoinedCaller] {
        guard !callers.isEmpty else { return [] }
        let earlier = try documents(since: 0).filter { [active = try highestInForce] in $0.rules.version < active }
        return callers.filter { joined in !earlier.contains { $0.rules.callers.contains(where: joined.hasKey) } }
    }
}
