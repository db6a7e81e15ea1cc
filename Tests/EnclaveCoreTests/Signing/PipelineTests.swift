// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Chains
import Contract
import Intent
import Primitives
import Protocol
import Quorum
import Rules
import SecretMemory
import SeedWords
import Testing
import TextFormats

@testable import EnclaveCore

/// An enclave of production with its key, and one caller.
private struct Signer {
    let quorum: KnownQuorum
    let enclave: TestEnclave
    let caller: Member

    init() throws {
        quorum = try KnownQuorum()
        caller = try Member("app")
        enclave = try TestEnclave(EnclavePolicy.development.rehearsingProduction)
        let scene = try quorum.scene(on: enclave, approvals: 2, commitments: quorum.commitments())
        try scene.expectReady([scene.approved(0), scene.approved(1)], of: 2)
    }

    var fingerprint: [UInt8] { quorum.key.publicKey.fingerprint }

    func approvals(of message: [UInt8], by places: [Int]) throws -> JSONValue {
        .array(
            try places.map { quorum.approvers[$0] }.map {
                OperationApproval(memberAlias: $0.alias, signature: try $0.key.sign(message)).json
            })
    }

    /// Loads one rule for all wallets of the type `hot`.
    func load(_ rule: String, version: Int = 1, callerName: String = "app") throws {
        let document = """
            {"format":"renclave/rules/v1","quorum_key":"\(Hex.encode(fingerprint))","namespace":"namespace",
            "version":\(version),"valid_until":"2100-01-01",
            "callers":[{"name":"\(callerName)","public_key":"\(Hex.encode(caller.key.publicKey.signingPoint))"}],
            "rules":[{"name":"only","callers":["\(callerName)"],"seed_types":["hot"],\(rule)}]}
            """
        let message = SigningRules.approvalMessage(forHash: SHA256.digest(Array(document.utf8)))
        let body = JSONValue.fields([
            "document": .string(document), "approvals": try approvals(of: message, by: [0, 1]),
        ])
        _ = try enclave.enclave.loadRules(RulesText(json: body.compact()))
    }

    /// A pipeline that has found the caller of this body.
    func pipeline(_ call: Call, _ body: [UInt8], keepsLog: Bool = true) throws -> SigningPipeline {
        let (target, time) = ("POST \(call.path)", enclave.enclave.wallMilliseconds)
        let signed =
            Array("renclave/call/v1\0".utf8) + fingerprint + UInt16(target.utf8.count).littleEndianBytes + target.utf8
            + time.littleEndianBytes + SHA256.digest(body)
        let header = CallSignature(caller: "app", time: time, signature: try caller.key.sign(signed))
        let context = CallContext(
            authorization: "\(header)", target: target, needsCaller: false, lastEntry: keepsLog ? Receipt.noEntry : nil)
        var pipeline = SigningPipeline(enclave.enclave, context)
        try pipeline.authenticate(call, bodyDigest: SHA256.digest(body))
        return pipeline
    }

    func work(_ call: WalletRequest.Call, _ fields: String, keepsLog: Bool = true) throws -> WalletWork {
        let body = Array(#"{"seed_type":"hot","seed_data":"1",\#(fields)}"#.utf8)
        return try WalletWork(
            WalletCall(call, body.span, digest: SHA256.digest(body), arena: enclave.arena),
            pipeline(call.declaration, body, keepsLog: keepsLog))
    }

    /// The entries about wallets.
    func entries() throws -> [AuditEvent] {
        try enclave.enclave.entries(EntriesRequest(written: nil)).lines.split(separator: 0x0A)
            .compactMap { AuditEntry(line: Array($0))?.event }.filter { $0.decision.caller != nil }
    }
}

extension WalletWork {
    fileprivate func outcome() throws -> CallOutcome<WalletResult> {
        var scratch = try SecretBuffer(count: SeedStretching.scratchBytes)
        return try outcome(scratch: &scratch)
    }

    fileprivate func finish() throws -> WalletResult { try outcome().product() }
}

@Suite("the way from a request to a signature")
struct PipelineTests {
    private static let messages = #""chain":"ethereum","allows":["message"]"#
    private static let hello = #""chain":"ethereum","message":"hello""#
    private let signer: Signer

    init() throws {
        signer = try Signer()
    }

    private func reason(_ body: () throws -> Any) -> Reason? {
        do {
            _ = try body()
            return nil
        } catch {
            return Reason(of: error)
        }
    }

    @Test("a signature has an entry with its caller, rule and operation, and the answer has that entry's receipt")
    func recorded() throws {
        try signer.load(Self.messages)
        let decision = try #require(try signer.work(.sign, Self.hello).finish().decision)
        let entries = try signer.entries()
        #expect(entries.map(\.kind) == [.signature] && decision.receipt != nil)
        #expect(entries.map { [$0.decision.caller, $0.decision.rule] } == [["app", "only"]])
        #expect(entries.first?.decision.operation == decision.operation && decision.operation != nil)
    }

    @Test("nothing is signed without rules, against them, or without an audit log")
    func refused() throws {
        #expect(reason { try signer.work(.sign, Self.hello).finish() } == .rulesRequired)
        try signer.load(Self.messages)
        #expect(reason { try signer.work(.sign, #""chain":"solana","message":"a""#).finish() } == .notPermitted)
        #expect(reason { try signer.work(.sign, Self.hello, keepsLog: false).finish() } == .auditUnavailable)
        #expect(try signer.entries().map(\.text) == ["was refused: not_permitted"])
    }

    @Test("a call that waits for a worker is judged by the rules in force when it runs")
    func changedMeanwhile() throws {
        try signer.load(Self.messages)
        let waiting = try (0..<2).map { _ in try signer.work(.sign, Self.hello) }
        try signer.load(#""chain":"solana","allows":["message"]"#, version: 2)
        #expect(reason { try waiting[0].finish() } == .notPermitted)
        try signer.load(Self.messages, version: 3, callerName: "other")
        #expect(reason { try waiting[1].finish() } == .busy)
    }

    @Test("a member counts once, approvals fit one operation, and each gets an entry before the signature's")
    func approvals() throws {
        try signer.load(Self.messages + #","approvals":2"#)
        guard case .needsApprovals(let needed) = try signer.work(.sign, Self.hello).outcome().end else {
            Issue.record("it needs no approvals")
            return
        }
        let message = needed.operation.message(quorumKey: signer.fingerprint, validUntil: needed.validUntil)
        func approved(_ fields: String, by places: [Int]) throws -> WalletResult {
            let list = String(decoding: try signer.approvals(of: message, by: places).compact(), as: UTF8.self)
            return try signer.work(.sign, fields + #","approvals":\#(list),"valid_until_ms":\#(needed.validUntil)"#)
                .finish()
        }
        #expect(reason { try approved(Self.hello, by: [0, 0]) } == .approvalRequired)
        #expect(reason { try approved(#""chain":"ethereum","message":"other""#, by: [0, 1]) } == .badApproval)
        _ = try approved(Self.hello, by: [0, 1])
        #expect(try signer.entries().map(\.kind) == [.wait, .refusal, .approval, .approval, .signature])
    }

    private static func stops(_ identifiers: [String], chainID: Int = 1) -> String {
        let stops = identifiers.map { PaymentStop(.cancel, of: $0, terms: Array(repeating: 7, count: 16)).json }
        let list = String(decoding: JSONValue.array(stops).compact(), as: UTF8.self)
        return #""chain":"ethereum","chain_id":"\#(chainID)","stops":\#(list)"#
    }

    private static let payments = #""chain":"ethereum","chain_ids":[1],"max_value":"1","max_fee":"1""#

    @Test("a thousand stops take few entries, each short enough for a reader, and one more is refused whole")
    func stopped() throws {
        try signer.load(Self.payments)
        let identifiers = (0..<1000).map { "INV-\($0)" }
        #expect(reason { try signer.work(.stop, Self.stops(identifiers + ["more"])) } == .outOfRange)
        let result = try signer.work(.stop, Self.stops(identifiers)).finish()
        #expect(result.decision?.receipt != nil && result.decision?.operation == nil)
        #expect(try signer.entries().map { $0.facts.payer?.text("from") } == [result.payer, result.payer])
        let longest = Array(repeating: String(repeating: "\u{1}", count: 128), count: 100)
        _ = try signer.work(.stop, Self.stops(longest)).finish()
        let entries = try signer.entries()
        #expect(entries.count == 4 && entries.allSatisfy { $0.kind == .stop && $0.fields.lineBytes < 65_536 })
    }

    @Test("a stop counts only from a caller that may pay on that chain, and has no receipt without an audit log")
    func stopRefused() throws {
        #expect(reason { try signer.work(.stop, Self.stops(["a"])).finish() } == .rulesRequired)
        try signer.load(Self.messages)
        #expect(reason { try signer.work(.stop, Self.stops(["a"])).finish() } == .notPermitted)
        try signer.load(Self.payments, version: 2)
        #expect(reason { try signer.work(.stop, Self.stops(["a"], chainID: 2)).finish() } == .notPermitted)
        #expect(try signer.work(.stop, Self.stops(["a"]), keepsLog: false).finish().decision?.receipt == nil)
        #expect(try signer.entries().isEmpty)
    }

    @Test("an event is entered again after three days, or when two generations of others have followed it")
    func recentEvents() {
        var recent = RecentEvents(generationSize: 2)
        let end = Limits.approvalMilliseconds
        #expect([0, end - 1, end].map { recent.admit([0], at: $0) } == [true, false, true])
        #expect([nil, nil].map { recent.admit($0, at: end) } == [true, true])
        let keys: [UInt8] = [1, 2, 3, 0, 4, 0]
        #expect(keys.map { recent.admit([$0], at: end) } == [true, true, true, false, true, true])
    }

    @Test("both exports of a derived phrase are the same operation, and their entries name its wallet")
    func exports() throws {
        let key = Hex.encode(signer.caller.key.publicKey.bytes)
        try signer.load(#""allows":["export"],"recipients":["\#(key)"]"#)
        _ = try signer.work(.export, #""recipient":"\#(key)","passphrase":"any""#).finish()
        var scratch = try SecretBuffer(count: SeedStretching.scratchBytes)
        for data in ["1", "2"] {
            let body = Array(
                #"{"seed_type":"hot","seed_data":"\#(data)","language":"czech","recipient":"\#(key)"}"#.utf8)
            let call = try SealedSeedCall(body.span, arena: signer.enclave.arena)
            _ = try signer.pipeline(GenerateSeed.call, body).generateSeed(call, &scratch).product()
        }
        let entries = try signer.entries()
        #expect(entries.map(\.kind) == [.export, .export, .export])
        #expect(entries[0].decision.operation == entries[1].decision.operation)
        #expect(entries[0].text == entries[1].text && entries[1].text != entries[2].text)
        #expect(entries[0].text.hasPrefix("exported the wallet "))
    }

    @Test("the effort follows the work, not the bytes")
    func effort() throws {
        func key(_ byte: Int) -> [UInt8] { [UInt8(byte)] + repeatElement(1, count: 31) }
        let owners = (0..<100).map { "\"\(Base58.usual.encode(key($0)))\"" }.joined(separator: ",")
        try signer.load(#""chain":"solana","to":[\#(owners)],"max_amount":"1","max_fee":"5000""#)
        let program = try #require(Base58.usual.decode("TokenkegQfeZyiNwAJbNbGKPFXCWuBvf9Ss623VQ5DA"))
        let own = try JSONValue(parsing: signer.work(.address, #""chain":"solana""#).finish().answer)
        let accounts: [UInt8] = try #require(own.member("public_key")?.bytes()) + (201..<204).flatMap(key) + program
        let transfer: [UInt8] = [1, 4, 4, 1, 2, 3, 0, 10, 12, 1, 0, 0, 0, 0, 0, 0, 0, 0]
        let message = Base64.encode([1, 0, 1, 5] + accounts + key(9) + transfer)
        let tokens = try signer.work(.sign, #""chain":"solana","transaction":"\#(message)""#)
        #expect(try tokens.effort() == .large)
        #expect(reason { try tokens.finish() } == .notPermitted)
        #expect(try tokens.effort() == .small)
        for (count, effort) in [(4000, Effort.small), (40_000, .large)] {
            let text = String(repeating: "a", count: count)
            #expect(try signer.work(.sign, #""chain":"solana","message":"\#(text)""#).effort() == effort)
        }
    }
}
