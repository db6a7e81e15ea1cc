// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import TextFormats
import Wallets

extension Rule {
    private static let general = ["name", "callers", "seed_types", "wallets", "allows", "approvals"]
    private static let special = [
        "chain", "chain_ids", "contract", "method", "primary_type", "to", "max_value", "max_amount", "max_fee",
        "recipients",
    ]

    /// - Parameter known: the names of all callers.
    init(_ node: JSONNode, callers known: Set<String>) throws {
        let object = try node.object(Self.general + Self.special)
        let written = try object.required("name")
        self.init(name: try written.string())
        guard (1...64).contains(name.unicodeScalars.count), name.unicodeScalars.allSatisfy(\.isVisible) else {
            throw written.refusal(.badRules, "must have 1 to 64 visible characters")
        }
        callers = try object.required("callers").set { caller in
            guard known.contains(try caller.string()) else {
                throw caller.refusal(.badRules, "is not in the list \"callers\"")
            }
            return try caller.string()
        }
        seedTypes = try object["seed_types"]?.set { try $0.utf8() } ?? []
        wallets = try object["wallets"]?.set { try $0.hex(count: 32) } ?? []
        allows = try object["allows"]?.set { try $0.word() } ?? allows
        approvals = try object["approvals"]?.number(in: 1...Limits.members) ?? 0
        chain = try object["chain"].map { try Chain(named: $0.string(), field: $0.path) }
        try demandFitting(object)
        try readConditions(object)
        words = try describe(object)
    }

    /// Refuses a condition that would silently hold, and the lack of one that limits the damage.
    private func demandFitting(_ object: JSONNode.Object) throws {
        var fitting = Set(Self.general)
        for kind in Kind.allCases where allows.contains(kind) {
            if let chain, kind != .export, !chain.signs.contains(where: { $0.rawValue == kind.rawValue }) {
                throw try object.required("chain").refusal(
                    .badRules, "names a chain that cannot sign a \(kind.rawValue)",
                    hint: "say in \"allows\" what may be signed")
            }
            let (required, optional) = conditions(of: kind, object)
            let hint =
                kind == .transaction && approvals == 0 ? "a rule without approvals limits the fee and the amount" : nil
            for name in required { _ = try object.required(name, hint: name.hasPrefix("max") ? hint : nil) }
            fitting.formUnion(required + optional)
        }
        if let name = object.names.first(where: { !fitting.contains($0) }) {
            throw try object.required(name).refusal(
                .badRules, "does not apply to this chain, or to what the rule allows",
                hint: chain == .ethereum ? "a rule for tokens needs \"contract\" and \"method\"" : nil)
        }
    }

    private func conditions(of kind: Kind, _ object: JSONNode.Object) -> (required: [String], optional: [String]) {
        switch kind {
        case .export: return (["recipients"], [])
        case .message, .digest: return (["chain"], [])
        case .typedData: return (["chain", "chain_ids", "contract", "primary_type"], [])
        case .transaction:
            let isCall = chain == .ethereum && object["method"] != nil
            let isForTokens = isCall || chain == .solana && object["contract"] ?? object["max_amount"] != nil
            var (required, optional) = (["chain"], ["to", "max_value", "max_fee"])
            if isCall { required += ["method", "contract"] }
            if approvals == 0 { required += ["max_fee", isForTokens ? "max_amount" : "max_value"] }
            if isForTokens { optional += ["contract", "max_amount"] }
            return (required, chain == .ethereum ? optional + ["chain_ids"] : optional)
        }
    }

    private mutating func readConditions(_ object: JSONNode.Object) throws {
        recipients = try object["recipients"]?.set { try $0.publicKey().bytes }
        chainIDs = try object["chain_ids"]?.set { try $0.amount(bits: 64) }
        primaryType = try object["primary_type"]?.string()
        method = try object["method"]?.word()
        contract = try object["contract"].map(address)
        to = try object["to"]?.set(address)
        (maxValue, maxAmount, maxFee) = try (
            object["max_value"]?.limit(), object["max_amount"]?.limit(), object["max_fee"]?.limit()
        )
    }

    private func address(_ node: JSONNode) throws -> [UInt8] {
        guard let chain, chain != .ethereum else { return try EthereumAddress(node).bytes }
        let text = try node.string()
        let bytes = chain == .solana ? Base58.usual.decode(text) : BitcoinNetwork(chain).script(of: text)
        guard let bytes, chain != .solana || bytes.count == 32 else {
            throw node.refusal(.badRules, "is not an address on \(chain.rawValue)")
        }
        return bytes
    }

    private func describe(_ object: JSONNode.Object) throws -> [Statement] {
        func coins(_ limit: Amount?) -> String {
            let (decimals, unit) =
                chain == .ethereum ? (18, "ETH, or the chain's coin") : chain == .solana ? (9, "SOL") : (8, "BTC")
            return limit.map { "at most \($0.text(decimals: decimals)) \(unit)" } ?? "ANY amount"
        }
        func list(_ texts: some Sequence<String>) -> String { texts.sorted().joined(separator: ", ") }
        let derived = seedTypes.map { "every wallet of type \(String(decoding: $0, as: UTF8.self).shown)" }
        let pays = allows.contains(.transaction)
        var rows: [(String, String?)] = [
            ("callers", list(callers)), ("wallets", hasWallets ? list(derived + wallets.map(Hex.encode)) : "none"),
            ("allows", list(allows.map(\.shown))),
            ("recipients", try recipients.map { list(try $0.map { Hex.encode(try QuorumPublicKey($0).fingerprint) }) }),
            ("chain", chain?.shown),
            ("chain ids", chainIDs.map { list($0.map(\.description)) } ?? (pays && chain == .ethereum ? "ANY" : nil)),
            ("contract", try object["contract"]?.string() ?? (pays && movesTokens ? "ANY token" : nil)),
            ("method", method?.rawValue),
            (
                "typed data",
                primaryType.map { hasLimits ? "none, because of the limits" : "\($0.shown), with ANY content" }
            ),
        ]
        if pays {
            rows.append(("to", try object["to"].map { list(try $0.set { try $0.string() }) } ?? "ANYONE"))
            rows.append(
                ("tokens", movesTokens ? maxAmount.map { "at most \($0) of the smallest unit" } ?? "ANY amount" : nil))
            rows += [("value", coins(valueLimit)), ("fee", coins(maxFee))]
        }
        rows.append(("approvals", approvals == 0 ? "none" : "\(approvals) for each operation"))
        return rows.compactMap { label, text in text.map { ("  \(label)", $0) } }
    }
}

extension Rule.Kind {
    fileprivate var shown: String {
        switch self {
        case .digest: "digest (ANY payment)"
        case .export: "export of the PHRASE (the same for every passphrase)"
        case .transaction, .message, .typedData: rawValue
        }
    }
}

extension JSONNode {
    fileprivate func set<Element>(_ read: (JSONNode) throws -> Element) throws -> Set<Element> {
        let elements = try elements(atMost: 1024)
        guard !elements.isEmpty else { throw refusal(.badRules, "must not be empty") }
        return Set(try elements.map(read))
    }

    fileprivate func word<Word: RawRepresentable<String> & CaseIterable>() throws -> Word {
        guard let word = Word(rawValue: try string()) else {
            throw refusal(.badRules, "must be one of \(Word.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        return word
    }

    fileprivate func limit() throws -> Amount {
        guard kind == .string, try utf8().allSatisfy({ $0 &- 0x30 < 10 }) else {
            throw refusal(
                .badRules, "must be a string of decimal digits, in the smallest unit",
                hint: "half an ether is \"500000000000000000\", half a bitcoin \"50000000\"")
        }
        return try amount()
    }
}
