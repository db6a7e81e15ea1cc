// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import RuleAnalysis
import Rules
import Testing
import TextFormats

@Suite("own wallets as recipients")
struct OwnWalletTests {
    private static let limits = #""chain":"ethereum","chain_ids":[1],"max_value":"10","max_fee":"100000""#
    private static let wallets = """
        "wallets":[{"name":"cold","seed_type":"vault","seed_data":"1"},\
        {"name":"warm","seed_type":"vault","seed_data":"2"}],
        """
    private static let ann = Cast.text(0x21, on: "ethereum")
    private static let own = Cast.text(0x22, on: "ethereum")

    private func rules(_ recipients: String...) throws -> SigningRules {
        try SigningRules.with(rules: recipients.map { "\(Self.limits),\($0)" }, Self.wallets)
    }

    /// - Parameter wallet: the type and the data that the enclave has confirmed for the recipient.
    private func payment(to: String = own, value: Int = 10, wallet: (String, String)? = nil) throws -> WalletUse {
        let request = """
            {"seed_type":"hot","seed_data":"1","chain":"ethereum","transaction":
            {"chainId":1,"nonce":0,"to":"\(to)","value":\(value),"gas":21000,"gasPrice":1}}
            """
        var use = try WalletOperation(JSONNode(parsing: Array(request.utf8))).use
        guard let wallet else { return use }
        let intent = try #require(use.intent)
        use.ownRecipient = OwnRecipient(
            origin: WalletOrigin(type: wallet.0, data: wallet.1, strength: 256), walletID: [],
            address: intent.transfers[0].receiver.address, paidBy: intent)
        return use
    }

    @Test("a rule pays only the own wallets that it lists, within its limits")
    func listed() throws {
        let rules = try rules(#""to_wallets":["cold"]"#, #""to_seed_types":["deposit"],"to":["\#(Self.ann)"]"#)
        func rule(_ use: WalletUse) -> String? { rules.rule(for: use, by: "app")?.name }
        #expect(try rule(payment(wallet: ("vault", "1"))) == "0")
        #expect(try rule(payment(wallet: ("deposit", "77"))) == "1")
        #expect(try rule(payment(to: Self.ann)) == "1")
        #expect(try rule(payment(wallet: ("vault", "2"))) == nil)
        #expect(try rule(payment(value: 11, wallet: ("vault", "1"))) == nil)
        #expect(try rule(payment()) == nil)
    }

    @Test("naming an own wallet gains nothing under a rule that lists none")
    func optIn() throws {
        let use = try payment(wallet: ("vault", "1"))
        #expect(try rules(#""to":["\#(Self.ann)"]"#).rule(for: use, by: "app") == nil)
    }

    @Test(
        "each further own wallet or recipient permits more, and the way back doesn't",
        arguments: [
            #""to_wallets":["cold","warm"]"#, #""to_wallets":["cold"],"to_seed_types":["deposit"]"#,
            #""to_wallets":["cold"],"to":["\#(ann)"]"#, #""allows":["transaction"]"#,
        ])
    func widened(wider: String) throws {
        let (narrow, wide) = try (rules(#""to_wallets":["cold"]"#), rules(wider))
        #expect(wide.permitsMore(than: narrow) && !narrow.permitsMore(than: wide))
    }

    @Test("giving the name to another wallet permits more")
    func renamed() throws {
        let other = try SigningRules.with(
            rules: [Self.limits + #","to_wallets":["cold"]"#],
            #""wallets":[{"name":"cold","seed_type":"vault","seed_data":"9"}],"#)
        #expect(try other.permitsMore(than: rules(#""to_wallets":["cold"]"#)))
    }

    @Test(
        "a rule that can't check own wallets is refused",
        arguments: [
            #""chain":"ethereum","allows":["message"]"#, #""chain":"xrp","max_value":"1","max_fee":"1""#,
            #""chain":"ethereum","contract":"\#(ann)","method":"*","approvals":2"#,
        ])
    func refused(fields: String) throws {
        _ = try SigningRules.with(rules: [fields], Self.wallets)
        let error = #expect(throws: RequestError.self) {
            try SigningRules.with(rules: [fields + #","to_wallets":["cold"]"#], Self.wallets)
        }
        #expect(error?.message.contains("rules[0].to_wallets") == true)
    }
}
