// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import Protocol
import Quorum
import SecretMemory
import Wallets

/// A wallet call, as read from the client's JSON by the declarations in `WalletCalls`.
struct WalletCall: Sendable {
    /// What to do with the wallet.
    enum Task: Sendable {
        case create(label: String?)
        case export(to: QuorumPublicKey)
        case addresses(Network, DerivationPath, count: Int?, curve: String?)
        case account(Network, DerivationPath)
        /// The content is read later, because that can take long.
        case sign(SigningRequest)
        case stop(StopOrder)
    }

    let source: WalletSource
    /// Whether the source is that of a batch.
    let sharesSource: Bool
    let task: Task
    let approvals: BroughtApprovals
    let note: String?
    let paymentID: String?
    let list: String?
    /// The wallet that `to_wallet` names.
    let recipient: WalletSource?
    let flexible: JSONBody?
    let isDryRun: Bool
    /// Whether the dry run may enter the inbox.
    let opensRequest: Bool
    /// The rules that the client expects to be in force.
    let rulesHash: [UInt8]?
    /// SHA-256 of the client's JSON, which the proof covers.
    let digest: [UInt8]

    /// - Parameters:
    ///   - arena: receives the secrets; nil if the text is not in locked memory, and so must not have any.
    ///   - names: those of the rules in force.
    ///   - shared: the source of a batch, for a request that has no field of a source.
    init(
        _ call: WalletRequest.Call, _ text: Span<UInt8>, digest: [UInt8], arena: SecretArena?,
        names: Names = .none, shared: WalletSource? = nil
    ) throws {
        let body = try JSONBody(locked: text, call.declaration.request)
        if let shared, !WalletSource.isNamed(in: body) {
            source = shared
            sharesSource = true
        } else {
            source = try WalletSource(body, in: text, arena: arena, names: names, mayBeNew: call == .create)
            sharesSource = false
        }
        if call == .namedAddress { _ = try body[WalletCalls.source.name.required()] }
        if let network = source.networkOfKey { try Self.requireFitForKey(call, body, on: network) }
        task = try Self.task(call, of: body, networkOfKey: source.networkOfKey)
        rulesHash = try body[WalletCalls.request.rulesHash]
        approvals = try BroughtApprovals(body)
        note = try body[WalletCalls.request.note]
        paymentID = try body[WalletCalls.request.paymentID]
        list = try body[WalletCalls.request.list]
        recipient = try body[WalletCalls.request.toWallet].map { try WalletSource(recipient: $0, names: names) }
        flexible = try body[WalletCalls.request.flexible]
        opensRequest = try body[WalletCalls.request.opensRequest] ?? false
        isDryRun = try body[WalletCalls.request.dryRun] == true || opensRequest
        self.digest = digest
    }

    /// Whether rules decide on it, perhaps in a dry run.
    var isJudged: Bool {
        switch task {
        case .sign, .export, .stop: true
        case .create, .addresses, .account: false
        }
    }

    /// An imported key has one address, on one network.
    private static func requireFitForKey(_ call: WalletRequest.Call, _ body: JSONBody, on network: Network) throws {
        let keys = WalletCalls.request
        guard call != .account else {
            throw RequestError(
                .notSupported, "wallet", "is an imported key, which has no extended public key",
                hint: "request its address instead")
        }
        if let asked = try body[keys.chain], asked != network {
            throw RequestError(
                .notSupported, keys.chain.name,
                "must be \(network.name), the only chain that this imported key works on")
        }
        if body.has(keys.path) { throw RequestError.notForKey(keys.path.name) }
        if let count = try body[keys.count], count > 1 { throw RequestError.notForKey(keys.count.name) }
    }

    private static func task(_ call: WalletRequest.Call, of body: JSONBody, networkOfKey: Network?) throws -> Task {
        let keys = WalletCalls.request
        _ = try body[keys.nonce]
        switch call {
        case .create: return .create(label: try body[keys.label])
        case .export: return .export(to: try body.recipient())
        case .account:
            let path = try DerivationPath(in: body)
            let network = try Network(in: body, path: path)
            return .account(network, path ?? network.defaultPath.account)
        case .address, .namedAddress:
            let path = try DerivationPath(in: body)
            let network = try networkOfKey ?? Network(in: body, path: path)
            let curve = try body[keys.curve]
            if let curve { try network.require(curve: curve) }
            return .addresses(network, path ?? network.defaultPath, count: try body[keys.count], curve: curve)
        case .sign: return .sign(try SigningRequest(body))
        case .stop: return .stop(try StopOrder(body))
        }
    }
}
