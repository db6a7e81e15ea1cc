// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Contract
package import GatewayAPI
package import Networks
import Primitives
package import Protocol
import Quorum
package import Session
import Synchronization
import TextFormats
package import Wallets

/// Makes wallet calls, and checks their proofs.
package struct WalletClient: Sendable {
    /// A request as it was sent, and its answer.
    package struct Exchange: Sendable {
        package let call: WalletRequest.Call
        package let request: [UInt8]
        package let answer: GatewayAnswer
        let address: GatewayAddress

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
    package let trust: FollowedTrust?
    package let signer: CallerKey.Signer?
    private let attested = AttestedKeys()

    package init(gateway: GatewayClient, trust: FollowedTrust?, signer: CallerKey.Signer?) {
        self.gateway = gateway
        self.trust = trust
        self.signer = signer
    }

    /// Fails if no caller signs, but the gateway reports rules. If it reports nothing, the call itself has the cause.
    package func requireCallerUnderRules() async throws(CommandFailure) {
        guard signer == nil, let standing = try? await EnclaveStanding.ask(gateway), standing.rulesVersion != nil else {
            return
        }
        throw .failed(
            "The rules require this request to be signed with a caller's key.",
            hint: "Run this command on a machine that has a caller's key, and add --caller NAME.pem.")
    }

    /// Makes a call for a wallet. `fields` writes the rest of its body.
    package func ask(
        _ call: WalletRequest.Call, _ source: WalletSource, _ fields: (inout JSONObject) -> Void
    ) async throws -> Exchange {
        var object = JSONObject(capacity: 16_384)
        fields(&object)
        source.write(to: &object)
        let exchange = try await send(call, object.finished())
        if source.expected != nil, let refusal = GatewayRefusal(exchange.answer),
            refusal.field == WalletCalls.source.expected.name
        {
            throw CommandFailure.otherWallet(source)
        }
        return exchange
    }

    /// Makes a call with exactly this body.
    package func send(
        _ call: WalletRequest.Call, _ body: [UInt8], claim: LogClaim? = nil
    ) async throws(CommandFailure) -> Exchange {
        let answer = try await gateway.call(call.declaration, body, signer: signer, claim: claim)
        return Exchange(call: call, request: body, answer: answer, address: gateway.address)
    }

    /// Checks that an attested enclave gave this text as its answer to this request.
    package func check(_ text: String, of exchange: Exchange) async throws {
        guard let trust else { return }
        let message = AnswerProof.message(requestDigest: SHA256.digest(exchange.request), text: text)
        if let proof = try exchange[WalletCalls.answer.proof] {
            func isProven(by key: QuorumPublicKey) -> Bool { (try? key.verify(proof, of: message)) != nil }
            if attested.all.contains(where: { isProven(by: $0) && trust.removedMachine(behind: $0) == nil }) { return }
            for _ in 0..<Self.attempts {
                let key = try await trust.liveKey(from: gateway).key
                attested.add(key)
                if isProven(by: key) { return }
            }
        }
        throw CommandFailure.forged
    }

    /// Whether an enclave that this process has attested has made the proof. False also for one of an earlier run.
    package func trusts(_ proof: AddressProof) -> Bool {
        attested.all.contains { proof.isSigned(by: $0) && trust?.removedMachine(behind: $0) == nil }
    }

    /// Addresses that follow each other, proven.
    ///
    /// - Parameter paths: from ``DerivationPath/following(_:on:)``. For an imported key, only the chain's first path,
    ///   which stands for its one address.
    package func addresses(
        of source: WalletSource, on chain: Network, at paths: [DerivationPath]
    ) async throws -> [String] {
        let isWithoutPath = source.isImportedKey && paths == [chain.defaultPath]
        let exchange = try await ask(.address, source) {
            $0.write(WalletCalls.request.chain, chain)
            $0.write(WalletCalls.request.path, isWithoutPath ? nil : paths.first?.description)
            $0.write(WalletCalls.request.count, paths.count)
        }
        let addresses = try exchange[WalletCalls.answer.addresses] ?? []
        guard addresses.count == paths.count else { throw CommandFailure.forged }
        try await check(addresses.joined(separator: "\n"), of: exchange)
        return addresses
    }

    /// The key of an account, proven.
    package func account(
        of source: WalletSource, on chain: Network, at path: DerivationPath
    ) async throws -> ExtendedPublicKey {
        guard !source.isImportedKey else {
            throw CommandFailure.failed(
                "An imported key has only a single address, with no account or extended public key.",
                hint: "To see the address, use renclave wallet address.")
        }
        let exchange = try await ask(.account, source) {
            $0.write(WalletCalls.request.chain, chain)
            $0.write(WalletCalls.request.path, "\(path)")
        }
        let text = try exchange[WalletCalls.answer.xpub]
        try await check(text, of: exchange)
        guard let key = ExtendedPublicKey(text, at: path, on: chain) else { throw CommandFailure.forged }
        return key
    }

    /// The names of a wallet with a phrase. No proof covers them, so they are computed from its proven master key.
    package func names(of source: WalletSource) async throws -> WalletNames {
        // Every network on secp256k1 has the same master key.
        WalletNames(masterKey: try await account(of: source, on: Network.all[0], at: DerivationPath("m")).publicKey)
    }
}

/// The live keys of the last runs of enclaves whose attestation was verified.
private final class AttestedKeys: Sendable {
    private let keys = Mutex<[QuorumPublicKey]>([])

    /// The newest first.
    var all: [QuorumPublicKey] { keys.withLock { $0 } }

    func add(_ key: QuorumPublicKey) {
        keys.withLock { $0 = [key] + $0.filter { $0 != key }.prefix(WalletClient.attempts) }
    }
}

extension WalletClient.Exchange {
    /// What an answer of `POST /sign` claims.
    package var signedTexts: SignedTexts {
        get throws(CommandFailure) {
            let keys = WalletCalls.answer
            return try answer.read(call.declaration, from: address) { body throws(RequestError) in
                try SignedTexts(
                    signature: body[keys.signature], psbt: body[keys.psbt], transaction: body[keys.transaction],
                    identifier: body[keys.transactionID])
            }
        }
    }
}

extension CommandFailure {
    fileprivate static func otherWallet(_ source: WalletSource) -> Self {
        guard !source.isImportedKey, source.name == nil else {
            return .failed(
                "This wallet doesn't match its wallet_id.",
                hint: "Check the wallet ID, and that the wallet hasn't been modified.")
        }
        return .failed(
            "\(source.passphrase == nil ? "Without a passphrase" : "With this passphrase"), this wallet "
                + "doesn't match its wallet_id.",
            hint: "Enter the correct passphrase with --passphrase-prompt. To use a different one on purpose, add "
                + "--wallet-id any.")
    }

    /// An answer without a valid proof.
    package static var forged: Self {
        .failed(
            """
            Can't verify that the response came from the enclave, so it isn't shown. The gateway may have modified \
            it.
            """,
            hint: "If the enclave has just restarted, try again. Otherwise do not trust this gateway.")
    }
}
