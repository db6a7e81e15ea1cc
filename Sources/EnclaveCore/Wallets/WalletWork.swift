// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Rules
import Primitives
import Protocol
import Quorum
import SecretMemory
import SeedWords
import TextFormats
import Wallets

/// One wallet call that the enclave has admitted. Its functions throw ``WalletRefusal`` and failures of the machine.
final class WalletWork: Sendable {
    let enclave: Enclave
    let order: WalletOrder
    /// nil only for a plain phrase in development.
    let key: ProvisionedKey?
    /// nil only in development, without a manifest.
    let liveKey: QuorumKeyPair?
    private let name: WalletCache.Name?
    private let watch: CallGuard

    init(_ order: WalletOrder, _ watch: CallGuard, in enclave: Enclave) throws {
        let rules = enclave.identity.policy.rules
        var needsKey = true
        if case .phrase = order.source {
            guard !rules.sealsSeeds else {
                throw WalletRefusal(
                    .sealedSeedRequired, "seed_phrase",
                    "is not accepted in production, because the gateway can read it",
                    hint: "use renclave wallet import, with a phrase that no gateway has seen")
            }
            if case .create = order.task {} else { needsKey = false }
        }
        (key, liveKey) = try enclave.read { state throws(EnclaveError) in
            if needsKey { try state.machine.admit(.deriveSeed) }
            return (state.holdings.key, state.holdings.bootKeys?.live)
        }
        self.watch = watch
        self.enclave = enclave
        self.order = order
        name = key?.wallets.name(of: order)
    }

    /// The answer, if it takes only microseconds: one signature or one address of a wallet that is open.
    func quickResult() throws -> WalletResult? {
        switch order.task {
        case .sign, .addresses(_, _, count: nil, _): try keptWallet.map { try result(answer(with: $0)) }
        default: nil
        }
    }

    /// The answer; only on a worker.
    func result(scratch: inout SecretBuffer) throws -> WalletResult {
        switch order.task {
        case .create(let label): try result(create(label: label, &scratch))
        case .export(let recipient): try result(export(to: recipient, &scratch))
        default: try result(answer(with: keptWallet ?? open(seedOrder(), &scratch)))
        }
    }

    private func result(_ answer: JSONValue) -> WalletResult {
        let isPlain = if case .phrase = order.source { true } else { false }
        return WalletResult(answer: answer.compact(), usesKey: !isPlain, watch.decision)
    }

    private var keptWallet: Wallet? { name.flatMap { key?.wallets[$0] } }

    private func open(_ seed: SeedOrder, _ scratch: inout SecretBuffer) throws -> Wallet {
        let wallet = try wallet(of: seed, passphrase: order.passphrase, &scratch)
        if let name { key?.wallets.keep(wallet, as: name) }
        return wallet
    }

    private func wallet(of seed: SeedOrder, passphrase: LentSecret?, _ scratch: inout SecretBuffer) throws -> Wallet {
        let memory = SecretSupply.arena(enclave.arena)
        let list = enclave.library[seed.language]
        let stretched = try SeedStretching.seed(
            phrase: enclave.mnemonic(seed).phrase(in: list, separator: [0x20], arena: enclave.arena),
            passphrase: (passphrase ?? LentSecret(memory.take(0))).withBytes { try memory.copy($0) },
            scratch: &scratch, arena: enclave.arena)
        return try stretched.withBytes { try Wallet(seed: $0, memory: memory) }
    }

    /// Every passphrase gives a valid wallet, so only the id shows a wrong one.
    private func requireExpected(_ wallet: Wallet) throws {
        guard let expected = order.expectedWallet, expected != wallet.names.identifier else { return }
        throw WalletRefusal(
            .badWallet, "wallet_id", "is not the id of this wallet",
            hint: order.passphrase == nil ? "send the wallet's passphrase" : "check the passphrase")
    }

    private func permit(
        _ action: WalletOperation.Action, with wallet: Wallet
    ) throws -> (WalletOperation, approvers: [String]) {
        let seed = order.origin.map { ($0.type, $0.data, order.strength.rawValue) }
        let operation = WalletOperation(seed: seed, walletID: wallet.names.identifier, action)
        return (operation, try watch.permit(operation, approvals: order.approvals, validUntil: order.validUntil))
    }

    // MARK: Answers

    private func proof(of text: String) throws -> JSONValue? {
        try liveKey.map {
            .hex(try $0.sign(AnswerProof.message(requestDigest: order.digest, text: text)))
        }
    }

    private func create(label: String?, _ scratch: inout SecretBuffer) throws -> JSONValue {
        let seed = try seedOrder()
        guard let key, case .known(let entropy) = seed.source else { throw EnclaveError(.internalFailure) }
        let facts = WalletSeal.Facts(
            language: seed.language, createdAt: UInt64(clamping: enclave.wallMilliseconds), label: label ?? "")
        let text = try entropy.withBytes {
            try key.seal.seal(
                $0, facts, salt: enclave.entropy.bytes(WalletSeal.saltBytes), memory: .arena(enclave.arena))
        }
        let wallet = try open(seed, &scratch)
        return .fields([
            "wallet": .string(text), "wallet_id": .hex(wallet.names.identifier),
            "fingerprint": .hex(wallet.names.fingerprint), "label": label.map(JSONValue.string),
            "proof": try proof(of: text),
        ])
    }

    private func export(to recipient: QuorumPublicKey, _ scratch: inout SecretBuffer) throws -> JSONValue {
        let seed = try seedOrder()
        let named = try keptWallet ?? open(seed, &scratch)
        try requireExpected(named)
        // The phrase also opens the wallet without the passphrase, so the rules must permit the export of that one.
        let exported = order.passphrase == nil ? named : try wallet(of: seed, passphrase: nil, &scratch)
        let (operation, approvers) = try permit(.export(to: recipient), with: exported)
        let sealing = SealedSeedOrder(
            strength: seed.strength, language: seed.language, passphrase: order.passphrase, origin: order.origin,
            recipient: recipient, approvals: [], validUntil: nil, digest: order.digest)
        let sealed = try enclave.seal(seed.source, for: sealing, by: liveKey, scratch: &scratch)
        return .fields([
            "sealed_phrase": .hex(sealed.envelope),
            "proof": sealed.proof.map(JSONValue.hex),
            "receipt": try watch.enter(operation, approvedBy: approvers)?.json,
        ])
    }

    private func answer(with wallet: Wallet) throws -> JSONValue {
        try requireExpected(wallet)
        switch order.task {
        case .addresses(let chain, let path, let count, let curve):
            let first = try wallet.key(at: path, on: chain.curve)
            let paths = try path.following(count ?? 1, on: chain.curve)
            let all = try paths.map { try wallet.key(at: $0, on: chain.curve).address(on: chain) }
            return .fields([
                "address": .string(all[0]), "path": .string("\(path)"), "curve": .string(curve ?? chain.curve.rawValue),
                "chain": .string(chain.rawValue), "public_key": .hex(try first.publicKey()),
                "addresses": count.map { _ in .array(all.map(JSONValue.string)) },
                "hint": chain.warning(forAddressesAt: paths).map(JSONValue.string),
                "proof": try proof(of: all.joined(separator: "\n")),
            ])
        case .account(let chain, let path):
            let (xpub, descriptors) = try wallet.account(at: path, on: chain)
            return .fields([
                "xpub": .string(xpub), "path": .string("\(path)"),
                "fingerprint": .hex(wallet.names.fingerprint),
                "descriptor": descriptors.first.map(JSONValue.string),
                "change_descriptor": descriptors.last.map(JSONValue.string),
                "hint": chain.warning(forAccountAt: path).map(JSONValue.string),
                "proof": try proof(of: xpub),
            ])
        case .sign(let kind, let node, let chain, let path):
            let signing = try SigningOrder(kind, node, on: chain, path: path)
            let (operation, approvers) = try permit(.sign(signing, node), with: wallet)
            let signed = try signing.sign(with: wallet, entropy: enclave.entropy)
            return .fields([
                "signature": signed.signature.map(JSONValue.string), "psbt": signed.psbt.map(JSONValue.string),
                "public_key": .hex(try signed.key.publicKey()),
                "address": .string(try signed.key.address(on: chain)),
                "signed_transaction": signed.transaction.map(JSONValue.string),
                "transaction_id": signed.identifier.map(JSONValue.string),
                "receipt": try watch.enter(operation, approvedBy: approvers, transaction: signed.identifier)?.json,
            ])
        case .create, .export: throw EnclaveError(.internalFailure)
        }
    }
}
