// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// What an Ethereum transaction does.
struct SignableEthereumTransaction: Signable {
    let intent: Intent
    private let transaction: EthereumTransaction
    private let path: DerivationPath

    init(_ request: SigningRequest) throws {
        let transaction = try EthereumTransaction(request.content)
        let fee = Fee(transaction.price.times(transaction.gas.low), isExact: false, remark: "")
        intent = Intent(
            network: request.network, chainID: transaction.chainID, path: "\(request.path)",
            subject: .transaction(fee, .untilUsed), actions: transaction.actions,
            order: [Detail("Nonce", "\(transaction.nonce)")], details: transaction.details)
        self.transaction = transaction
        path = request.path
    }

    var payload: [UInt8] { transaction.encoded() }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> Signed {
        let key = try keys.key(at: path)
        if let sender = transaction.sender, try sender != EthereumAddress(of: key) {
            throw RequestError(.foreignKey, "transaction.from", "is not the address of this wallet at this path")
        }
        return Signed(by: key, texts(with: try key.sign(ChainHash.keccak256(payload))))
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
    fileprivate var actions: [Action] {
        guard let target = to?.neutral else { return [.deploy(code: data, value: value)] }
        guard !data.isEmpty else {
            return [.pay(Transfer(Money(value, .coin), to: Receiver(target, among: nil), remark: ""))]
        }
        let known = TokenCall(data)
        let call = Action.call(ContractCall(contract: target, method: known?.method.rawValue, data: data, value: value))
        guard let known else { return [call] }
        return [call, known.action(token: target)]
    }

    fileprivate var details: [Detail] {
        let accesses = accessList.flatMap { access in
            [Detail("Accesses", "\(access.address)")] + access.keys.map { Detail("  key", data: $0) }
        }
        let prices: Wording =
            type == 2
            ? "\(gas) at \(price) wei, of which \(priorityFee) are the tip; type 2"
            : "\(gas) at \(price) wei; type \(type)"
        return accesses + [Detail("Gas", prices)]
    }
}

/// What typed data does.
struct SignableTypedData: Signable {
    let intent: Intent
    let payload: [UInt8]
    let hint: String?
    private let path: DerivationPath

    init(_ request: SigningRequest) throws {
        let data = try TypedData(request.content.unwrapped())
        let unread = Action.unread(
            Detail("Typed data", "\(data.primaryType), for \(data.contract?.description ?? "any contract")"),
            why: "typed data can authorize payments that no limit covers")
        intent = Intent(
            network: request.network, chainID: data.chainID, path: "\(request.path)",
            subject: .typedData(primaryType: data.primaryType, contract: data.contract?.neutral), actions: [unread],
            order: [], details: data.details)
        payload = data.encoded
        hint =
            data.undeclared.isEmpty
            ? nil : "not signed, because no type declares them: \(data.undeclared.joined(separator: ", "))"
        path = request.path
    }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> Signed {
        let key = try keys.key(at: path)
        return Signed(by: key, SignedTexts(signature: try key.signAsEIP191(payload)))
    }

    func isAnswered(by answer: SignedTexts) -> Bool { answer.isOnlySignature }
}
