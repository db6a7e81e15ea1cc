// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import Intent
import Networks
import Primitives
import Protocol
import Quorum
import SecretMemory
import Testing
import TextFormats
import VectorKit

@testable import Chains
@testable import Wallets

@Suite("published vectors of wallets", .enabled(if: Vectors.areAvailable, Vectors.need))
struct PublishedTests {
    @Test("BIP32: every extended public key is the published one", .needsConvertedVectors)
    func bip32() throws {
        for sample in try Vector("bip32/bip32.json").valid.list {
            let wallet = try Wallet.of(seed: sample.seed.hex)
            for row in sample.chains.list {
                #expect(try wallet.xpub(at: row.path.string, on: .bitcoin) == row.xpub.string)
            }
        }
    }

    @Test("SLIP-10: every key is the published one", .needsConvertedVectors, arguments: Curve.allCases)
    func slip10(curve: Curve) throws {
        let samples = try Vector("bip32/slip10.json").vectors.list.filter { $0.curve.string == curve.rawValue }
        #expect(samples.count == 2)
        for sample in samples {
            for row in sample.chains.list {
                let key = try Wallet.of(seed: sample.seed.hex).key(at: DerivationPath(row.path.string), on: curve)
                #expect(try key.publicKey() == row.public.hex.suffix(curve == .ed25519 ? 32 : 33))
                #expect(key.chainCode == row.chain_code.hex)
            }
        }
    }

    @Test("BIP49, 84 and 86: the purpose decides the address and the form of the account's key", .needsConvertedVectors)
    func purposes() throws {
        for scheme in try Vector("bitcoin/addresses.json").schemes.list {
            let wallet = try Wallet.of(scheme.mnemonic.string)
            let chain: Network = scheme.network.string == "testnet" ? .bitcoinTestnet : .bitcoin
            #expect(
                try wallet.xpub(at: scheme.account.path.string, on: chain)
                    == scheme.account.public.string)
            for row in scheme.keys.list {
                #expect(
                    try chain.address(of: wallet.key(at: DerivationPath(row.path.string), on: .secp256k1)).description
                        == row.address.string)
            }
        }
    }

    @Test("BIP143: digests and signatures of the type ALL are the published ones", .needsConvertedVectors)
    func segwit() throws {
        for example in try Vector("bitcoin/bip143.json").examples.list {
            let hashes = SignatureHashes(try BitcoinTransaction(example.unsigned_transaction.hex), spent: [])
            for row in example.signatures.list where row.sighash_type.number == 1 {
                let digest = hashes.segwit(
                    row.input_index.number, script: row.script_code.hex, amount: UInt64(row.amount.number))
                #expect(digest == row.sighash.hex)
                guard row.private_key.exists, case let key = row.private_key.hex else { continue }
                let signature = try Secp256k1.sign(digest: digest, scalar: key.span)
                #expect(signature.asDER + [1] == row.signature.hex)
            }
        }
    }

    @Test(
        "BIP174 and 371: valid PSBTs are written back unchanged, and invalid ones refused", .needsConvertedVectors,
        arguments: ["psbt", "psbt_taproot"])
    func psbts(name: String) throws {
        let file = try Vector("bitcoin/\(name).json")
        for row in file.valid.list { #expect(try PSBT(row.psbt.base64).encoded == row.psbt.base64) }
        for row in file.invalid.list { #expect(refusal { try PSBT(row.psbt.base64) } != nil, "\(row.reason.string)") }
        for row in name == "psbt" ? file.signer_must_refuse.list : [] {
            #expect(
                refusal {
                    try SigningRequest(
                        .transaction, JSONNode(parsing: JSONValue.string(row.psbt.string).compact()),
                        on: .bitcoinTestnet, path: nil
                    ).read()
                } != nil)
        }
    }

    @Test("BIP340: signatures of 32 bytes are the published ones")
    func schnorr() throws {
        let rows = try String(contentsOf: Vectors.url("bitcoin/bip340.csv"), encoding: .utf8).split(
            whereSeparator: \.isNewline
        )
        .map { $0.split(separator: ",", omittingEmptySubsequences: false).map { Hex.decode(String($0)) ?? [] } }
        .filter { $0[1].count == 32 && $0[4].count == 32 }
        #expect(rows.count == 4)
        for row in rows {
            let key = row[1]
            let signature = try Secp256k1.schnorr(
                digest: row[4], scalar: key.span, tweak: Amount.zero.word, randomness: row[3])
            #expect(signature == row[5])
        }
    }

    @Test("BIP341: addresses, digests and signatures of the key path are the published ones")
    func taproot() throws {
        let file = try Vector("bitcoin/bip341.json")
        let format = try #require(Network.bitcoin.code as? BitcoinFamily).format
        for row in file.scriptPubKey.list {
            let tree = row.intermediary.merkleRoot
            let script = ScriptKind.p2tr.script(for: row.given.internalPubkey.hex, tree: tree.exists ? tree.hex : [])
            #expect(script.flatMap(format.address) == row.expected.bip350Address.string)
        }
        let spending = file.keyPathSpending.list[0]
        let spent = try spending.given.utxosSpent.list.map {
            var reader = TransactionReader($0.amountSats.number.littleEndianBytes + $0.scriptPubKey.hex.sized)
            return try BitcoinTransaction.Output(&reader)
        }
        let hashes = SignatureHashes(try BitcoinTransaction(spending.given.rawUnsignedTx.hex), spent: spent)
        for row in spending.inputSpending.list where row.given.hashType.number <= 1 {
            let key = row.given.internalPrivkey.hex
            let signature = try Secp256k1.schnorr(
                digest: hashes.taproot(row.given.txinIndex.number, type: UInt8(row.given.hashType.number)),
                scalar: key.span,
                tweak: row.intermediary.tweak.hex, randomness: Amount.zero.word)
            #expect(row.expected.witness.list[0].hex.starts(with: signature))
        }
    }

    @Test("EIP-55, 155 and 712: checksums and the worked examples are the published ones", .needsConvertedVectors)
    func ethereum() throws {
        for row in try Vector("ethereum/addresses.json").addresses.list {
            #expect(try EthereumAddress(row.lower_case.hex).description == row.address.string)
        }
        let (example, mail) = (try Vector("ethereum/eip155.json"), try Vector("ethereum/eip712.json"))
        let (bytes, key) = (
            try read(.transaction, example.transaction.json, on: .ethereum).payload, example.private_key.hex
        )
        let signature = try Secp256k1.sign(digest: ChainHash.keccak256(bytes), scalar: key.span)
        #expect(try EthereumTransaction(bytes: bytes).encoded(signature: signature) == example.raw_transaction.hex)
        #expect(
            ChainHash.keccak256(try read(.typedData, mail.typed_data.json, on: .ethereum).payload)
                == mail.signing_hash.hex)
    }

    @Test("RFC 8032: keys and signatures are the published ones", .needsConvertedVectors)
    func ed25519() throws {
        for row in try Vector("ed25519/rfc8032.json").vectors.list {
            let key = row.secret_key.hex
            let made = try [Ed25519.publicKey(of: key.span), Ed25519.sign(row.message.hex, secret: key.span)]
            #expect(made == [row.public_key.hex, row.signature.hex])
        }
    }

    @Test("Wycheproof: only valid signatures are accepted, on secp256k1 with the lower s")
    func wycheproof() throws {
        for group in try Vector("wycheproof/ed25519_test.json").testGroups.list {
            for row in group.tests.list {
                #expect(
                    Ed25519.verify(row.sig.hex, of: row.msg.hex, publicKey: group.publicKey.pk.hex)
                        == (row.result.string == "valid"))
            }
        }
        let half = try #require(Hex.decode("7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0"))
        for group in try Vector("wycheproof/ecdsa_secp256k1_sha256_p1363_test.json").testGroups.list {
            let point = group.publicKey.uncompressed.hex
            for row in group.tests.list {
                let isValid = row.result.string == "valid" && !half.lexicographicallyPrecedes(row.sig.hex.suffix(32))
                #expect(Secp256k1.verify(row.sig.hex, digest: SHA256.digest(row.msg.hex), point: point) == isValid)
            }
        }
    }
}
