// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import TextFormats
import Wallets

/// What an Ethereum transaction does.
struct SignableEthereumTransaction: Signable {
    let intent: Intent
    let payload: [UInt8]
    private let transaction: EthereumTransaction
    private let path: DerivationPath

    init(_ request: SigningRequest) throws {
        let transaction = try EthereumTransaction(request.content)
        intent = Intent(
            network: request.network, chainID: .number(transaction.chainID), path: "\(request.path)",
            payer: transaction.sender?.neutral,
            subject: .transaction(transaction.fee, .untilUsed, .nonce(transaction.nonce)),
            actions: transaction.actions, features: transaction.features,
            order: [Detail(.nonce, "\(transaction.nonce)")], details: transaction.details)
        payload = transaction.encoded()
        self.transaction = transaction
        path = request.path
    }

    var fixedBytes: [UInt8]? { transaction.fixedBytes }

    func key(in keys: Keychain) throws -> ExtendedKey {
        let key = try keys.key(at: path)
        guard let sender = transaction.sender, try sender != EthereumAddress(of: key) else { return key }
        throw RequestError(.foreignKey, "transaction.from", "doesn't match this wallet's address at this path")
    }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> SignedTexts {
        let key = try key(in: keys)
        return texts(with: try key.sign(ChainHash.keccak256(payload)))
    }

    func isAnswered(by answer: SignedTexts) -> Bool {
        guard let signature = answer.signature.flatMap(Hex.decode), signature.count == 65 else { return false }
        return answer == texts(with: signature)
    }

    private func texts(with signature: [UInt8]) -> SignedTexts {
        let signed = transaction.encoded(signature: signature)
        return SignedTexts(
            signature: Hex.encode(signature), transaction: "0x" + Hex.encode(signed),
            identifier: "0x" + Hex.encode(ChainHash.keccak256(signed)))
    }
}

extension EthereumTransaction {
    private static let gasPerBlob: UInt64 = 131_072
    /// Addresses and storage keys together, which is about a kilobyte.
    private static let mostPlainAccesses = 32

    /// A rollup charges for each byte, whatever the price of gas. A deployment may have code of any size anyway.
    private var hasLargeAccessList: Bool {
        to != nil && accessList.reduce(0) { $0 + 1 + $1.keys.count } > Self.mostPlainAccesses
    }

    fileprivate var actions: [Action] {
        guard let to else { return [.deploy(code: data, value: value)] }
        return .ofCall(to: to.neutral, value: value, data: data)
    }

    fileprivate var fee: Fee {
        let forGas = price.times(gas.low)
        guard case .blobs(let price, let hashes) = extra else { return Fee(forGas, isExact: false, remark: "") }
        return Fee(
            forGas + price.times(Self.gasPerBlob * UInt64(hashes.count)), isExact: false,
            remark: ", including blob fees")
    }

    /// The authorizations in a transaction are signed already, so sending them hands over nothing more.
    fileprivate var features: Set<Feature> {
        let ofList: Set<Feature> = hasLargeAccessList ? [.largeAccessLists] : []
        return switch extra {
        case .none: ofList
        case .blobs: ofList.union([.blobs])
        case .authorizations: ofList.union([.authorizations])
        }
    }

    fileprivate var details: [Detail] {
        let accesses = accessList.flatMap { access in
            [Detail("Accesses", "\(access.address)")] + access.keys.map { Detail("  key", data: $0) }
        }
        let tip: Wording = type >= 2 ? ", including a tip of \(priorityFee)" : ""
        return accesses + extra.details + [Detail(ofFee: .gas, "\(gas) at \(price) wei\(tip); type \(type)")]
    }
}

extension EthereumTransaction.Extra {
    fileprivate var details: [Detail] {
        switch self {
        case .none: []
        case .blobs(let price, let hashes):
            hashes.map { Detail("Blob", data: $0) } + [
                Detail(ofFee: .blobs, "\(hashes.count), at \(price) wei per blob gas")
            ]
        case .authorizations(let list):
            list.flatMap { signed in
                let what = signed.authorization
                let words: Wording =
                    "a delegation to \(what.address.neutral), on chain \(what.chainID), nonce \(what.nonce)"
                return [
                    Detail("Carries", words),
                    Detail("  signature", data: signed.r.word + signed.s.word + [signed.parity]),
                ]
            }
        }
    }
}
