// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Primitives
import Protocol
import Quorum
import Rules
import Synchronization
import Testing
import TextFormats

@testable import EnclaveCore

/// Members, a caller and enclaves of one quorum key, in one time.
final class BudgetWorld {
    static let start: Int64 = 1_800_000_000_000
    static let end: Int64 = 4_102_444_800_000

    let quorum: KnownQuorum
    let caller: Member
    /// May freeze.
    let approver: Member
    let wall = TestClock(start)
    private(set) var runs: [TestEnclave] = []

    init() throws {
        quorum = try KnownQuorum()
        caller = try Member("app")
        approver = try Member("fay")
    }

    var now: Int64 { wall.milliseconds }

    func pass(_ milliseconds: Int64) {
        wall.advance(by: milliseconds)
        for run in runs { run.uptime.advance(by: milliseconds) }
    }

    func unlock() throws -> Enclave {
        let run = try TestEnclave(wall: wall)
        let scene = try quorum.scene(on: run, approvals: 2, commitments: quorum.commitments())
        try scene.expectReady([scene.approved(0), scene.approved(1)], of: 2)
        runs.append(run)
        return run.enclave
    }

    /// Forwards the key, with the rules and their floor. No attestation is checked, as a host can always get one.
    func clone(_ source: Enclave) throws -> Enclave {
        let run = try TestEnclave(wall: wall)
        _ = try run.enclave.shareManifest(quorum.shareRequest())
        guard let setup = try run.enclave.read({ $0.holdings.bootKeys?.setup?.publicKey }) else {
            throw EnclaveError(.noManifest)
        }
        let exported = try source.export(quorum.key, with: source.read { $0.holdings }, to: setup)
        _ = try run.enclave.injectKey(
            InjectKeyRequest(ciphertext: exported.ciphertext, signature: exported.signature, rules: exported.rules))
        runs.append(run)
        return run.enclave
    }

    func kill(_ enclave: Enclave) { runs.removeAll { $0.enclave === enclave } }

    /// One rule for ether and its fees, with a budget of 1000 wei in any window.
    func document(version: Int, window: String) -> String {
        """
        {"format":"renclave/rules/v1","quorum_key":"\(Hex.encode(quorum.key.publicKey.fingerprint))",
        "namespace":"namespace","version":\(version),"valid_until":"2100-01-01",
        "callers":[{"name":"app","public_key":"\(Hex.encode(caller.key.publicKey.signingPoint))"}],
        "approvers":[{"name":"fay","public_key":"\(Hex.encode(approver.key.publicKey.bytes))","may_freeze":true}],
        "assets":[{"symbol":"ETH","chain":"ethereum","chain_id":1}],
        "budgets":[{"name":"small","limit":"0.000000000000001 ETH","window":"\(window)"}],
        "rules":[{"name":"only","callers":["app"],"seed_types":["hot"],"chain":"ethereum","chain_ids":[1],
        "budgets":["small"]}]}
        """
    }

    /// That document, with the approvals of two members.
    func rules(version: Int, window: String = "10s") throws -> RulesText {
        try approved(document(version: version, window: window))
    }

    func approved(_ document: String) throws -> RulesText {
        let message = SigningRules.approvalMessage(forHash: SHA256.digest(Array(document.utf8)))
        let approvals = try quorum.approvers.prefix(2).map {
            OperationApproval(memberAlias: $0.alias, signature: try $0.key.sign(message)).json
        }
        return RulesText(
            json: JSONValue.fields(["document": .string(document), "approvals": .array(approvals)]).compact())
    }

    func status(_ enclave: Enclave) throws -> RunStatus {
        try RunStatus(SignedText(json: enclave.perform(RunRequest(.status, json: [])).answer), by: quorum.key.publicKey)
    }

    func grant(
        _ identifier: [UInt8], _ kind: GrantTerms.Kind, until end: Int64 = end, by count: Int = 2
    ) throws -> RunRequest {
        let text = GrantTerms(grant: identifier, kind, rulesVersion: 1, validUntil: end).text
        var body = JSONObject()
        body.write(
            BudgetCalls.approvals,
            texts: try quorum.approvers.prefix(count).map {
                try TextPurpose.grant.sign(text, as: $0.alias, with: $0.key, for: quorum.key.publicKey)
            })
        return RunRequest(.grant, json: body.finished())
    }

    func grant(
        to enclave: Enclave, spent: GrantTerms.Loss = .none, until end: Int64 = end, by count: Int = 2
    ) throws -> RunRequest {
        try grant(status(enclave).ticket, .new(spent, notBefore: 0, before: Self.end), until: end, by: count)
    }

    func handover(from giver: Enclave, to taker: Enclave) throws -> RunRequest {
        let challenge = try taker.perform(RunRequest(.challenge, json: [])).answer
        return RunRequest(.take, json: try giver.perform(RunRequest(.give, json: challenge)).answer)
    }

    func freeze(version: UInt64, draft: UInt64? = nil) throws -> RunRequest {
        let member = quorum.approvers[0]
        let text = JSONValue.fields(["rules_version": .number(version), "draft_version": draft.map { .number($0) }])
        let order = try TextPurpose.freeze.sign(
            text.compact(), as: member.alias, with: member.key,
            for: quorum.key.publicKey)
        var body = JSONObject()
        body.write(FreezeCalls.order) { order.write(to: &$0) }
        body.write(BudgetCalls.runs, texts: [])
        return RunRequest(.freeze, json: body.finished())
    }

    static func payment(_ wei: Int, nonce: Int) throws -> WalletOperation {
        let address = "0x" + String(repeating: "11", count: 20)
        let request = """
            {"seed_type":"hot","seed_data":"1","chain":"ethereum","transaction":{"chainId":1,"nonce":\(nonce),
            "from":"\(address)","to":"\(address)","value":\(wei),"gas":21000,"gasPrice":0}}
            """
        return try WalletOperation(JSONNode(parsing: Array(request.utf8)))
    }

    /// The pipeline of a caller whose key is stolen, and so always passes the authentication.
    func pipeline(_ enclave: Enclave) throws -> SigningPipeline {
        SigningPipeline(enclave, nil, caller: try enclave.read { $0.holdings.rules?.rules.callers.first })
    }

    /// Takes an operation through the pipeline, up to the step that makes the signature.
    func pay(_ operation: WalletOperation, at enclave: Enclave, signing: () throws -> Void = {}) throws {
        // Without rules, only development signs.
        guard try enclave.read({ $0.holdings.hasHadRules }) else { throw RequestError(.rulesRequired, message: "") }
        try pipeline(enclave).perform(
            operation, walletID: [], approvals: BroughtApprovals(list: [], validUntil: nil), withoutRules: .asPolicySays
        ) { (try signing(), nil) }.product()
    }
}

extension CallOutcome {
    /// - Throws: why the call has no product.
    func product() throws -> Product {
        switch end {
        case .done(let product): return product
        case .needsApprovals: throw RequestError(.approvalRequired, message: "")
        case .refused(let error): throw error
        }
    }
}

extension Enclave {
    /// For the faults that tests plant.
    func tamper<Value: Sendable>(_ work: (inout Custody, Clocks) throws -> Value) throws -> Value? {
        try read { $0.holdings.bootKeys?.custody }?.with(clocks, work)
    }
}
