// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import Wallets

/// What typed data does.
struct SignableTypedData: Signable {
    let intent: Intent
    let payload: [UInt8]
    let hint: String?
    private let path: DerivationPath

    init(_ request: SigningRequest) throws {
        let data = try TypedData(request.content.unwrapped())
        let meaning = try TypedMeaning(data)
        var message = data.message
        message.batch = meaning.batch
        message.end = meaning.end
        let shown = meaning.batch?.isPayroll == true ? message.fields.filter { $0.name != "data" } : message.fields
        let fields = [NamedValue("domain", .tuple(message.domain)), NamedValue("message", .tuple(shown))]
        let verifier: Wording = message.contract.map { "\($0)" } ?? "any contract"
        let title = Detail("Typed data", "\(message.primaryType), for \(verifier)")
        intent = Intent(
            network: request.network, chainID: data.chainID.map(ChainID.number), path: "\(request.path)",
            payer: meaning.payer,
            subject: .typedData(message), actions: meaning.actions, features: [], order: [],
            details: [Detail("Type", text: Array(data.typeText.utf8))] + fields.flatMap(\.details) + [title]
                + meaning.details)
        payload = data.encoded
        hint =
            data.undeclared.isEmpty
            ? nil
            : "these fields weren't signed because no type declares them: \(data.undeclared.joined(separator: ", "))"
        path = request.path
    }

    func key(in keys: Keychain) throws -> ExtendedKey { try keys.key(at: path) }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> SignedTexts {
        let key = try key(in: keys)
        return SignedTexts(signature: try key.signAsEIP191(payload))
    }

    func isAnswered(by answer: SignedTexts) -> Bool { answer.isOnlySignature }
}
