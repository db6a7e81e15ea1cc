// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Contract
package import Networks
import Primitives
package import Protocol
import Quorum
import TextFormats
package import Wallets

/// Makes wallet calls, and checks their proofs.
package struct WalletClient: Sendable {
    /// A request as it was sent, and its answer.
    package struct Exchange: Sendable {
        package let call: WalletRequest.Call
        package let request: [UInt8]
        package let answer: GatewayAnswer
        fileprivate let address: GatewayAddress

        /// A field of the answer; throws if the call was refused.
        package subscript<Content: Form>(field: Field<Content>) -> Content.Value {
            get throws(CommandFailure) {
                try answer.read(call.declaration, from: address) { body throws(RequestError) in try body[field] }
            }
        }
    }

    /// Behind a load balancer, the next request may reach another enclave.
    package static let attempts = 16

    package let gateway: GatewayClient
    /// nil if nothing is verified.
    package let trust: EnclaveTrust?
    package let signer: CallerKey.Signer?

    package init(gateway: GatewayClient, trust: EnclaveTrust?, signer: CallerKey.Signer?) {
        self.gateway = gateway
        self.trust = trust
        self.signer = signer
    }

    /// Makes a call for a wallet. `fields` writes the rest of its body.
    package func ask(
        _ call: WalletRequest.Call, _ source: WalletSource, _ fields: (inout JSONObject) -> Void
    ) async throws -> Exchange {
        var object = JSONObject(capacity: 16_384)
        fields(&object)
        source.write(to: &object)
        let body = object.finished()
        let answer = try await gateway.call(call.declaration, body, signer: signer)
        if source.expected != nil, let refusal = GatewayRefusal(answer),
            refusal.field == WalletCalls.source.expected.name
        {
            guard refusal.reason == Reason.unknownField.rawValue else { throw CommandFailure.otherWallet(source) }
            // An earlier enclave does not compare the id.
            var unchecked = source
            unchecked.expected = nil
            guard try await names(of: unchecked).identifier == source.expected else {
                throw CommandFailure.otherWallet(source)
            }
            return try await ask(call, unchecked, fields)
        }
        return Exchange(call: call, request: body, answer: answer, address: gateway.address)
    }

    /// Checks that an attested enclave gave this text as its answer to this request.
    package func check(_ text: String, of exchange: Exchange) async throws {
        guard let trust else { return }
        let message = AnswerProof.message(requestDigest: SHA256.digest(exchange.request), text: text)
        if let proof = try exchange[WalletCalls.answer.proof] {
            for _ in 0..<Self.attempts {
                let live = try await trust.liveKey(from: gateway)
                if (try? live.key.verify(proof, of: message)) != nil { return }
            }
        }
        throw CommandFailure.forged
    }

    /// The key of an account, proven.
    package func account(
        of source: WalletSource, on chain: Network, at path: DerivationPath
    ) async throws -> ExtendedPublicKey {
        let exchange = try await ask(.account, source) {
            $0.write(WalletCalls.request.chain, chain)
            $0.write(WalletCalls.request.path, "\(path)")
        }
        let text = try exchange[WalletCalls.answer.xpub]
        try await check(text, of: exchange)
        guard let key = ExtendedPublicKey(text, at: path, on: chain) else { throw CommandFailure.forged }
        return key
    }

    /// The names of a wallet. No proof covers them, so they are computed from its proven master key.
    package func names(of source: WalletSource) async throws -> WalletNames {
        // Every network on secp256k1 has the same master key.
        WalletNames(masterKey: try await account(of: source, on: Network.all[0], at: DerivationPath("m")).publicKey)
    }
}

extension CommandFailure {
    fileprivate static func otherWallet(_ source: WalletSource) -> Self {
        .failed(
            "\(source.passphrase == nil ? "Without a passphrase" : "With this passphrase"), this is another wallet "
                + "than its wallet_id says.",
            hint: "Give the right passphrase with --passphrase-prompt. To use another one on purpose, add "
                + "--wallet-id any.")
    }

    /// An answer without a valid proof.
    package static var forged: Self {
        .failed(
            "The answer is not proven to be the enclave's, so it is not shown. The gateway may have changed it.",
            hint: "If the enclave has just restarted, try again. Otherwise do not trust this gateway.")
    }
}
