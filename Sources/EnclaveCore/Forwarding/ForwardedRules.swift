// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import Protocol
import Quorum
import Rules
import TextFormats

/// What goes with a forwarded key: the floor, the freezes and the rules.
struct ForwardedRules {
    private enum Keys {
        static let version = Field("version", Whole<UInt64>(), "Of the floor.")
        static let hash = Field("hash", Bytes("a hash", SHA256.byteCount), "Of the floor.")
        static let signature = Field("signature", Bytes("a signature", P256.signatureBytes), "By the quorum key.")
        static let freezes = Field("freezes", Text().optional, "The log of freezes, which the signature covers.")
        static let fields = Fields([version, hash, signature, freezes, RulesCalls.document, RulesCalls.approvals])
    }

    /// nil if the key came without one.
    let floor: RulesFloor?
    var freezes = FreezeLog()
    var rules: HeldRules?
    /// Why this build cannot use the rules.
    var problem: String?

    /// The signature covers the freezes, so no gateway can remove them.
    private static func message(_ floor: RulesFloor, freezes: [UInt8], for setupKey: QuorumPublicKey) -> [UInt8] {
        floor.message(for: setupKey) + (freezes.isEmpty ? [] : SHA256.digest(freezes))
    }

    /// Signs what an enclave holds for one receiver.
    ///
    /// - Returns: nil if the enclave knows no floor, because it must not invent one.
    static func json(of holdings: Holdings, for setupKey: QuorumPublicKey) throws(QuorumError) -> [UInt8]? {
        guard let floor = holdings.floor, let key = holdings.key else { return nil }
        let freezes = holdings.freezes.isEmpty ? [] : holdings.freezes.text
        var members: [(String, JSONValue)] = [
            ("version", .number(floor.version)), ("hash", .hex(floor.hash)),
            ("signature", .hex(try key.pair.sign(message(floor, freezes: freezes, for: setupKey)))),
        ]
        if !freezes.isEmpty { members.append((Keys.freezes.name, .string(String(decoding: freezes, as: UTF8.self)))) }
        let rules = holdings.rules.flatMap { $0.rules.mark == floor.document ? $0.members : nil }
        return JSONValue.object(members.map(JSONMember.init) + (rules ?? [])).compact()
    }
}

extension ForwardedRules {
    /// The quorum key vouches for the rules, so they outlast the members who approved them. Rules that this build
    /// cannot read do not stop the key: their version stays as the floor.
    init(json: [UInt8], from quorumKey: QuorumPublicKey, to setupKey: QuorumPublicKey) throws(EnclaveError) {
        do {
            let body = try JSONBody(answer: json, Keys.fields)
            // A share can raise the floor beyond 63 bits, which the form of the field does not read.
            let floor = try RulesFloor(
                version: body.required(Keys.version.name).amount(bits: 64).low, hash: body[Keys.hash])
            let log = Array((try body[Keys.freezes] ?? "").utf8)
            try quorumKey.verify(body[Keys.signature], of: Self.message(floor, freezes: log, for: setupKey))
            self.init(floor: floor, freezes: log.isEmpty ? FreezeLog() : try FreezeLog(text: log))
            guard let document = try body[RulesCalls.document.name]?.utf8() else { return }
            guard SHA256.digest(document) == floor.hash else { throw EnclaveError(.badSignature) }
            do {
                rules = try HeldRules(body)
            } catch let refusal as RequestError {
                problem = HeldRules.problem(refusal, withVersion: floor.version)
            }
        } catch {
            throw EnclaveError(.badSignature, field: "rules")
        }
    }
}

extension Holdings {
    /// Adds what came with the key.
    mutating func learn(_ forwarded: ForwardedRules) {
        floor = forwarded.floor
        rulesProblem = forwarded.problem
        if let floor { raiseFloor(to: floor) }
        learn(forwarded.freezes)
        if let held = forwarded.rules { restore(held) }
    }
}

extension Enclave {
    /// nil for a development key that has had neither rules nor a freeze.
    func forwardedRules(of holdings: Holdings, to setupKey: QuorumPublicKey) throws(QuorumError) -> [UInt8]? {
        guard !signsEverything(hasHadRules: holdings.hasHadRules) || !holdings.freezes.isEmpty else { return nil }
        return try ForwardedRules.json(of: holdings, for: setupKey)
    }

    /// Reads what ``forwardedRules(of:to:)`` wrote.
    func receivedRules(
        _ json: [UInt8]?, from quorumKey: QuorumPublicKey, to setupKey: QuorumPublicKey
    ) throws(EnclaveError) -> ForwardedRules {
        guard let json else {
            return ForwardedRules(floor: identity.policy.rules.requiresSigningRules ? nil : RulesFloor())
        }
        return try ForwardedRules(json: json, from: quorumKey, to: setupKey)
    }
}
