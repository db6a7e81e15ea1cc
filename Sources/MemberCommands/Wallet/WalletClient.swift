// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Chains
import Contract
import Networks
import Primitives
import Protocol
import Quorum
import TextFormats
import Wallets

/// How a wallet command reaches the enclave, and checks its answers.
struct WalletClientOptions: ParsableArguments {
    @OptionGroup var own: QuorumOptions
    @OptionGroup var caller: CallerOptions
    @OptionGroup var accepted: AttestationOptions

    @Flag(help: "Believe the gateway: nothing is verified. For experiments only.")
    var insecureDevelopment = false

    @Flag(help: "Print the answer as one line of JSON.")
    var json = false

    @OptionGroup var gateway: GatewayOptions

    /// Provides a client.
    ///
    /// - Parameter needsProof: false for signatures, which a gateway cannot forge.
    func withClient<Result>(
        needsProof: Bool = true, in session: CommandSession, _ body: (WalletClient) async throws -> Result
    ) async throws -> Result {
        let trust = needsProof ? try trust(in: session) : nil
        let signer = try caller.signer(under: trust?.manifest ?? own.manifest(in: session), in: session)
        let address = try gateway.address(sending: "wallets and passphrases", in: session)
        return try await GatewayClient.withClients(of: [address], in: session) { clients in
            try await body(WalletClient(gateway: clients[0], trust: trust, signer: signer))
        }
    }

    private func trust(in session: CommandSession) throws(CommandFailure) -> EnclaveTrust? {
        guard !insecureDevelopment else {
            session.output.remark("Warning: Nothing is verified. The gateway may have made up the answer.")
            return nil
        }
        let manifests = try own.manifests(in: session)
        guard let manifest = manifests.last else { throw QuorumOptions.missing }
        let release = try ReleaseTrust(of: manifest, accepted, in: session).remarked(on: session.output)
        return EnclaveTrust(release.vouching, manifest: manifest, confirmed: manifests)
    }
}

/// Makes wallet calls, and checks their proofs.
struct WalletClient {
    /// A request as it was sent, and its answer.
    struct Exchange {
        let call: WalletRequest.Call
        let request: [UInt8]
        let answer: GatewayAnswer
        fileprivate let address: GatewayAddress

        /// A field of the answer; throws if the call was refused.
        subscript<Content: Form>(field: Field<Content>) -> Content.Value {
            get throws(CommandFailure) {
                try answer.read(call.declaration, from: address) { body throws(RequestError) in try body[field] }
            }
        }
    }

    /// Behind a load balancer, the next request may reach another enclave.
    static let attempts = 16

    let gateway: GatewayClient
    /// nil if nothing is verified.
    let trust: EnclaveTrust?
    let signer: CallerOptions.Signer?

    func ask(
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
    func check(_ text: String, of exchange: Exchange) async throws {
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
    func account(of source: WalletSource, on chain: Network, at path: DerivationPath) async throws -> ExtendedPublicKey
    {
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
    func names(of source: WalletSource) async throws -> WalletNames {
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

    static var forged: Self {
        .failed(
            "The answer is not proven to be the enclave's, so it is not shown. The gateway may have changed it.",
            hint: "If the enclave has just restarted, try again. Otherwise do not trust this gateway.")
    }
}
