// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import RuleAnalysis
import Rules
import Synchronization
import Testing

private struct PlainNames: AddressFormats {
    func address(in node: JSONNode, on network: Network) throws -> Address { .named(try node.string()) }
    func taggedAddress(in node: JSONNode, on network: Network) throws -> TaggedAddress? { nil }
    func token(in node: JSONNode, on network: Network) throws -> Address { .named(try node.string()) }
    func address(inWord word: [UInt8], on network: Network) -> Address? { Address(bytes: word.suffix(20), text: "?") }

    func sharedWallet(in node: JSONNode, on network: Network) throws -> SharedWallet {
        SharedWallet(text: try node.string(), threshold: 1, keyCount: 1) { _ in false }
    }
}

/// These tests build intents by hand, and read addresses as plain names: rules know no chain.
@Suite("each condition of a rule")
struct ConditionTests {
    private static func rules(_ rule: RuleDraft) throws -> SigningRules {
        let subjects: RuleDraft = ["callers": ["payouts"], "seed_types": ["hot"]]
        return try SigningRules(Array(World.document([subjects.merging(rule) { $1 }]).utf8), addresses: PlainNames())
    }

    private static func use(
        _ actions: [Action], on network: String, chainID: UInt64? = nil, fee: UInt64 = 5,
        lifetime: Intent.Lifetime = .untilUsed, subject: Intent.Subject? = nil, seedType: String = "hot"
    ) -> WalletUse {
        let intent = Intent(
            network: Network.all.filter { $0.name == network }[0], chainID: chainID.map { .number(Amount($0)) },
            path: nil,
            payer: nil,
            subject: subject ?? .transaction(Fee(Amount(fee), isExact: true, remark: ""), lifetime, .none),
            actions: actions,
            features: [], order: [], details: [])
        return WalletUse(origin: WalletOrigin(type: seedType, data: "", strength: 256), walletID: nil, .sign(intent))
    }

    private func failure(_ rule: RuleDraft, _ use: WalletUse, by caller: String = "payouts") throws -> String? {
        try Self.rules(rule).rules[0].firstFailure(for: use, by: caller)?.condition
    }

    private static let coins: RuleDraft = ["chain": ["bitcoin"], "to": ["shop"], "max_value": ["10"], "max_fee": ["5"]]
    private static let tokens: RuleDraft = [
        "chain": ["ethereum"], "chain_ids": ["1"], "contract": ["dollar"], "method": ["transfer(address,uint256)"],
        "to": ["shop"], "max_amount": ["10"], "max_fee": ["5"],
    ]

    @Test("caller, wallet, kind and network must be the rule's")
    func subjects() throws {
        let payment = [Action.pay(10, to: "shop")]
        #expect(try failure(Self.coins, Self.use(payment, on: "bitcoin")) == nil)
        #expect(try failure(Self.coins, Self.use(payment, on: "bitcoin"), by: "refunds") == "callers")
        #expect(try failure(Self.coins, Self.use(payment, on: "bitcoin", seedType: "Hot")) == "seed_types or wallets")
        #expect(try failure(Self.coins, Self.use([], on: "bitcoin", subject: .message)) == "allows")
        #expect(try failure(Self.coins, Self.use(payment, on: "bitcoin_regtest")) == "chain")
    }

    @Test("limits hold for the sum of all payments, every receiver is judged, and change is free")
    func limits() throws {
        func failure(_ actions: [Action], fee: UInt64 = 5) throws -> String? {
            try self.failure(Self.coins, Self.use(actions, on: "bitcoin", fee: fee))
        }
        #expect(try failure([.pay(4, to: "shop"), .pay(6, to: "shop"), .change(Transfer(99, to: "own"))]) == nil)
        #expect(try failure([.pay(5, to: "shop"), .pay(6, to: "shop")]) == "max_value")
        #expect(try failure([.pay(1, to: "shop"), .pay(0, to: "thief")]) == "to")
        #expect(try failure([], fee: 6) == "max_fee")
        #expect(try failure([.pay(1, token: "dollar", to: "shop")]) == "contract")
    }

    @Test("a rule for tokens permits its method of its contract on its chains, and no coins")
    func tokens() throws {
        func failure(
            _ method: TokenMethod = .transfer, of token: String = "dollar", _ amount: UInt64 = 10, value: UInt64 = 0,
            chainID: UInt64? = 1
        ) throws -> String? {
            let call = ContractCall(
                contract: .named(token), data: [], value: Amount(value), method: method.rawValue, arguments: [])
            let actions = [Action.call(call), .pay(amount, token: token, to: "shop")]
            return try self.failure(Self.tokens, Self.use(actions, on: "ethereum", chainID: chainID))
        }
        #expect(try failure() == nil)
        #expect(try failure(.approve) == "method")
        #expect(try failure(of: "euro") == "contract")
        #expect(try failure(.transfer, 11) == "max_amount")
        #expect(try failure(value: 1) == "max_value")
        #expect(try [failure(chainID: 5), failure(chainID: nil)] == ["chain_ids", "chain_ids"])
        #expect(
            try self.failure(Self.tokens, Self.use([.pay(0, to: "dollar")], on: "ethereum", chainID: 1)) == "method")
    }

    @Test("what is not read matches no rule, not even one with approvals and without limits")
    func unread() throws {
        let unknown = ContractCall(contract: .named("a"), data: [1], value: .zero, method: nil, arguments: [])
        let unread = Unread(Detail("X", "y"), reach: .everything, why: "z")
        let failures = try [Action.unread(unread), .call(unknown), .deploy(code: [1], value: .zero)].map { action in
            try failure(["chain": ["ethereum"], "approvals": ["2"]], Self.use([action], on: "ethereum", chainID: 1))
        }
        #expect(failures == ["its limits", "method", "allows"])
    }

    @Test("members are not asked for a transaction that expires")
    func expiring() throws {
        let use = Self.use([.pay(1, to: "shop")], on: "solana", lifetime: .aboutAMinute)
        #expect(try failure(["chain": ["solana"], "approvals": ["2"]], use) == "approvals")
        #expect(try failure(["chain": ["solana"], "max_value": ["1"], "max_fee": ["5"]], use) == nil)
    }

    @Test("typed data needs its type and its contract, and limits apply to what it does")
    func typedData() throws {
        let rule: RuleDraft = [
            "chain": ["ethereum"], "allows": ["typed_data"], "chain_ids": ["1"], "contract": ["dollar"],
            "primary_type": ["Permit"],
        ]
        func use(_ type: String = "Permit", _ contract: String? = "dollar", does actions: [Action] = []) -> WalletUse {
            Self.use(
                actions, on: "ethereum", chainID: 1,
                subject: .typedData(
                    TypedMessage(primaryType: type, contract: contract.map(Address.named), domain: [], fields: [])))
        }
        #expect(try failure(rule, use()) == nil)
        #expect(try failure(rule, use("Order")) == "primary_type")
        #expect(
            try [failure(rule, use("Permit", "euro")), failure(rule, use("Permit", nil))] == ["contract", "contract"])
        let both = Self.tokens.merging(["allows": ["typed_data", "transaction"], "primary_type": ["Permit"]]) { $1 }
        #expect(try failure(both, use(does: [.pay(10, token: "dollar", to: "shop")])) == nil)
        #expect(try failure(both, use(does: [.pay(11, token: "dollar", to: "shop")])) == "max_amount")
        #expect(try failure(both, use(does: [.pay(1, token: "euro", to: "shop")])) == "max_amount")
        #expect(try failure(both, use(does: [.pay(1, token: "dollar", to: "thief")])) == "to")
        let unread = Action.unread(Unread(Detail("X", "y"), reach: .everything, why: "z"))
        #expect(try [failure(both, use(does: [unread])), failure(rule, use(does: [unread]))] == ["its limits", nil])
    }

    @Test("an owner stands for its token account, which is derived once, and the cost is known before")
    func ownedAccounts() throws {
        let derivations = Atomic(0)
        let accounts = OwnedAccounts(name: [1]) { owner in
            derivations.add(1, ordering: .relaxed)
            return Array("account of \(owner)".utf8)
        }
        func use(_ receiver: String) -> WalletUse {
            let money = Money(Amount(1), .token(contract: .named("dollar"), decimals: 0))
            let transfer = Transfer(money, to: Receiver(.named(receiver), among: accounts), place: nil, remark: "")
            return Self.use(Array(repeating: .pay(transfer), count: 55), on: "solana")
        }
        let owners = (0..<100).map { "\($0)" }
        let rules = try Self.rules(["chain": ["solana"], "to": owners, "max_amount": ["55"], "max_fee": ["5"]])
        let intent = try #require(use("account of 99").intent)
        #expect(rules.cost(of: intent) == 100)
        #expect(rules.rule(for: use("account of 99"), by: "payouts") != nil)
        #expect(rules.rule(for: use("account of 100"), by: "payouts") == nil)
        #expect(rules.cost(of: intent) == 0)
        let count = derivations.load(ordering: .relaxed)
        #expect(count == 100)
    }

    @Test(
        "a limit is shown in the coin of its network", arguments: [("bitcoin", "BTC"), ("bitcoin_testnet", "test BTC")])
    func shown(network: String, symbol: String) throws {
        let rule = try Self.rules(Self.coins.merging(["chain": [network]]) { $1 }).rules[0]
        #expect(rule.statements.contains { $0 == ("value", "at most 0.0000001 \(symbol)") })
    }
}

extension Address {
    fileprivate static func named(_ name: String) -> Address { Address(bytes: Array(name.utf8), text: name) }
}

extension Transfer {
    fileprivate init(_ amount: UInt64, token: String? = nil, to receiver: String) {
        let asset = token.map { Asset.token(contract: .named($0), decimals: nil) } ?? .coin
        self.init(Money(Amount(amount), asset), to: Receiver(.named(receiver), among: nil), place: nil, remark: "")
    }
}

extension Action {
    fileprivate static func pay(_ amount: UInt64, token: String? = nil, to receiver: String) -> Action {
        .pay(Transfer(amount, token: token, to: receiver))
    }
}
