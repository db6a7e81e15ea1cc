// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import GatewayAPI
import GatewayAccess
import Intent
import Networks
import PaymentEngine
import Protocol
import Session
import SignerAPI
import TextFormats
import Wallets

/// An address of one of the signer's wallets, which the enclave has proven.
struct Payer: Sendable {
    let address: Address
    let network: Network
    let wallet: WalletSource
    /// nil for an imported key.
    let path: DerivationPath?
    var role = Role.own

    /// The first address of each wallet that has keys for the network.
    static func all(of wallets: [WalletSource], on network: Network, client: WalletClient) async throws -> [Payer] {
        var payers: [Payer] = []
        for wallet in wallets where wallet.hasKeys(for: network) {
            let text = try await client.addresses(of: wallet, on: network, at: [network.defaultPath])[0]
            guard let address = try? network.address(in: WrittenJSON.text(text).node(named: "address")) else {
                throw CommandFailure.forged
            }
            guard !payers.contains(where: { $0.address == address }) else { continue }
            let path = wallet.isImportedKey ? nil : network.defaultPath
            payers.append(Payer(address: address, network: network, wallet: wallet, path: path))
        }
        return payers
    }

    /// The body of a wallet call for this address.
    func body(_ fields: (inout JSONObject) -> Void) -> [UInt8] {
        var object = JSONObject(capacity: 2048)
        wallet.write(to: &object)
        object.write(WalletCalls.request.chain, network)
        object.write(WalletCalls.request.path, path?.description)
        fields(&object)
        return object.finished()
    }
}

/// What the enclave is told beside a transaction.
struct SignatureLabels: Sendable {
    var identifier: String?
    var note: String?
    var flexible: FlexibleTerms?
    var toWallet: OwnWallet?
    var requiresApprovals = false
    var opensRequest = false
    var list: String?

    func write(to object: inout JSONObject) {
        object.write(WalletCalls.request.paymentID, identifier)
        object.write(WalletCalls.request.note, note)
        object.write(WalletCalls.request.requiresApprovals, requiresApprovals ? true : nil)
        object.write(WalletCalls.request.opensRequest, opensRequest ? true : nil)
        object.write(WalletCalls.request.list, list)
        flexible?.write(to: &object)
        toWallet?.write(to: &object)
    }
}

extension SignatureOrder {
    /// Payments without an id share one name, and differ by their bytes. So a retry finds its entry in the inbox, also
    /// at another signer. The enclave signs one nonce for each approval.
    var labels: SignatureLabels {
        let flexible = maxFee.map { FlexibleTerms(identifier: id ?? "eth_sendTransaction", maxFee: $0) }
        return SignatureLabels(
            identifier: id, note: note, flexible: flexible, toWallet: toWallet, requiresApprovals: requiresApprovals,
            opensRequest: opensRequest, list: list)
    }

    func claim(of payer: Payer, on chain: ChainName) -> LogClaim? {
        positions.map { LogClaim(of: payer, on: chain, positions: $0) }
    }
}

extension LogClaim {
    /// Leaves out what a gateway has sent in place of a position.
    init(of payer: Payer, on chain: ChainName, positions: [String]) {
        let valid = positions.filter { Self.gateway(of: $0) != nil }
        self.init(chain: chain.id, address: "\(payer.address)", positions: valid)
    }
}

extension WalletClient {
    /// The caller must verify it.
    func signature(
        of transaction: JSONNode, by payer: Payer, labels: SignatureLabels, claim: LogClaim?
    ) async throws -> (bytes: [UInt8], rejections: Rejections, position: String?) {
        let request = payer.body {
            $0.write(WalletCalls.request.content(.transaction), transaction)
            labels.write(to: &$0)
        }
        let answer = try await granted(.sign, request, claim: claim)
        guard let signature = try answer[WalletCalls.answer.signature].flatMap(Hex.decode) else {
            throw SignerError.forged
        }
        let requests = try answer[PaymentRequest.list]?.map(PaymentRequest.init) ?? []
        let rejections = Rejections(among: requests, ofList: try answer[ListRejection.field].map(ListRejection.init))
        return (signature, rejections, try answer[WalletCalls.answer.position])
    }

    /// Its result is only the gateway's word.
    func dryRun(
        _ transaction: JSONNode, by payer: Payer, labels: SignatureLabels, claim: LogClaim?
    ) async throws -> DryRun {
        let request = payer.body {
            $0.write(WalletCalls.request.content(.transaction), transaction)
            $0.write(WalletCalls.request.dryRun, true)
            labels.write(to: &$0)
        }
        let answer = try await granted(.sign, request, claim: claim)
        let cause = try answer[WaitingCause.field].map { try WaitingCause($0) }
        let unmet = try answer[WalletCalls.answer.condition].flatMap {
            PassingCondition(reason: Reason.notPermitted.rawValue, condition: $0)
        }
        var run = try DryRun(
            verdict: Self.verdict(in: answer), requests: answer[PaymentRequest.list]?.map(PaymentRequest.init),
            rule: answer[WalletCalls.answer.rule],
            status: ApprovalStatus(cause: cause?.brief, progress: answer[WalletCalls.answer.progress]),
            passingCondition: cause?.passingCondition ?? unmet,
            listRejection: answer[ListRejection.field].map(ListRejection.init))
        run.isStopped = try answer[StopCall.stopped] != nil
        run.position = try answer[WalletCalls.answer.position]
        return run
    }

    private static func verdict(in answer: Exchange) throws -> DryRun.Verdict {
        let keys = WalletCalls.answer
        let decision = try answer[keys.decision]
        let explanation = try answer[keys.explanation] ?? "The request would be refused."
        if decision == "sign" { return .wouldSign }
        // A later release can have other reasons, and the real request then tells them.
        guard let reason = decision.flatMap(Reason.init(rawValue:)) else { return .needsApprovals(entry: nil) }
        guard reason == .approvalRequired else { return .refused(SignerError(.failed, reason, explanation)) }
        guard let entry = try answer[keys.inboxRequest].map({ Hex.encode($0) }) else {
            return .needsApprovals(entry: nil)
        }
        return .needsApprovals(entry: Refusal(reason: reason.rawValue, explanation: explanation, request: entry))
    }

    /// The gateway's word on those requests that no longer wait for people.
    func hints(about requests: [String]) async throws -> [String: InboxHint] {
        let keys = ListCalls.Progress.keys
        var hints: [String: InboxHint] = [:]
        for start in stride(from: 0, to: requests.count, by: ListCalls.mostRequests) {
            let page = requests[start...].prefix(ListCalls.mostRequests).map(WrittenJSON.text)
            let body = WrittenJSON.object([(ListCalls.requests.name, .list(page))]).bytes
            let answer = try await gateway.call(ListCalls.states, body)
            let fields = try answer.read(ListCalls.states, from: gateway.address) { $0 }
            for entry in try fields[ListCalls.progress] {
                let request = Hex.encode(try entry[keys.request])
                switch try entry[keys.state] {
                case .waiting: break
                case .approved, .signed: hints[request] = .approved
                case .rejected: hints[request] = .rejected
                case .stale, nil: hints[request] = .gone
                }
            }
        }
        return hints
    }

    /// Takes the requests for these payment IDs out of the inbox.
    func withdraw(_ ids: [String]) async throws {
        var body = JSONObject()
        body.write(InboxCalls.paymentIDs, ids)
        let answer = try await gateway.call(InboxCalls.withdraw, body.finished(), signer: signer)
        _ = try answer.read(InboxCalls.withdraw, from: gateway.address) { $0 }
    }

    /// The id of a sealed wallet. If its file has none, the id follows from a proven key.
    func walletID(of payer: Payer) async throws -> [UInt8]? {
        let wallet = payer.wallet
        guard wallet.sealed != nil, wallet.expected == nil else { return wallet.expected }
        guard wallet.isImportedKey else { return try await names(of: wallet).identifier }
        let key =
            payer.network.family.curve == .ed25519 ? payer.address.bytes : try await publicKey(of: payer).compressed
        return WalletNames(publicKey: key, on: payer.network).identifier
    }

    /// For an address on secp256k1. No proof covers the key, so it is compared with the address.
    func publicKey(of payer: Payer) async throws -> EthereumKey {
        let exchange = try await granted(.address, payer.body { _ in })
        guard let key = EthereumKey(try exchange[WalletCalls.answer.publicKey]),
            key.address.bytes == payer.address.bytes
        else { throw SignerError.forged }
        return key
    }
}
