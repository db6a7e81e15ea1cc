// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Foundation
import Intent
import Networks
import Primitives
import TextFormats
import VectorKit

/// A request, as the reader of its chain has read it. Documents are generated around these.
struct Specimen: Sendable, CustomStringConvertible {
    let description: String
    let use: WalletUse
    /// The multisig wallet that it spends from.
    var descriptor: String?

    init(_ name: String, _ body: [UInt8]) throws {
        description = name
        use = try WalletOperation(JSONNode(parsing: body)).use
    }

    /// The same request, with what only the enclave knows of it.
    init(_ other: Specimen, _ remark: String, knowing add: (inout WalletUse) -> Void) {
        var use = other.use
        add(&use)
        description = "\(other.description), \(remark)"
        self.use = use
    }

    /// The same request for another wallet.
    init(_ other: Specimen, origin: WalletOrigin?, walletID: [UInt8]?, hasPassphrase: Bool = false) {
        var use = WalletUse(origin: origin, walletID: walletID, other.use.act)
        use.hasPassphrase = hasPassphrase
        let wallet = origin.map { "\($0.type) \($0.data)" } ?? "a sealed wallet"
        description = "\(other.description), from \(wallet)\(hasPassphrase ? " with a passphrase" : "")"
        self.use = use
    }
}

// The frozen verdicts depend on these lists, and on their order.
extension Specimen {
    static let fixtures = Vectors.ownFolder.deletingLastPathComponent().appending(path: "Fixtures")

    // swift-format-ignore: NeverUseForceTry
    static let all = try! ofFixtures() + ofDeeds() + ofSafes() + ofPermits() + others()

    private static let fixtureNames = [
        "aptos": "batch-of-coins fungible-asset rotate-key script transfer",
        "bitcoin": "dogecoin-30-million multisig-second-signature rule-op-return rule-regtest walletcreatefundedpsbt",
        "cosmos": "nested-grant osmosis-multi-send-with-fee-in-a-token send-with-memo staking vote",
        "evm": "access-list authorization message-personal-sign-hash rule-chain-in-salt type-4 unlimited-allowance "
            + "typed-data-extra-field-seaport typed-data-undeclared-chain-is-not-judged",
        "solana": "rule-multisig-signer-is-no-reference rule-new-account rule-token-2022-with-fee v1",
        "stellar": "offer-claim-and-signer soroban testnet-new-account token-to-muxed-with-id "
            + "trust-line-and-path-payment",
        "sui": "address-alias other-commands payment two-receivers",
        "tron": "digest lend-energy-with-permission node-json-with-note permission-update trc10 usdt",
        "xrp": "batch partial-payment-with-paths signer-list tag-and-memo trust-line-without-key",
    ]

    private static let wallet = #"{"seed_type":"hot","seed_data":"1","#

    private static func ofFixtures() throws -> [Specimen] {
        let paths = fixtureNames.flatMap { family, names in names.split(separator: " ").map { "\(family)/\($0)" } }
        return try paths.sorted().map { path in
            let text = try Data(contentsOf: fixtures.appending(path: "chains/\(path).json"))
            let fields = try JSONNode(parsing: Array(text)).object()
            var specimen = try Specimen(path, Array(wallet.utf8) + fields.required("request").written.dropFirst())
            specimen.descriptor = try fields["rules"]?.elements(atMost: 16).first?.object()["descriptor"]?.string()
            return specimen
        }
    }

    /// A file of `Fixtures/requests`.
    static func request(_ name: String) throws -> Specimen {
        let text = try Data(contentsOf: fixtures.appending(path: "requests/\(name).json"))
        let body = try JSONNode(parsing: Array(text)).object().required("request").written
        return try Specimen(name, Array(wallet.utf8) + body.dropFirst())
    }

    private static func ofDeeds() throws -> [Specimen] {
        let fee = 200_000
        let deeds = [
            Deed(form: .payment, coins: 100, fee: fee), Deed(form: .payment, coins: 900, fee: 2 * fee),
            Deed(form: .payment, chainID: 5, receivers: [1], coins: 100, fee: fee),
            Deed(form: .payment, coins: 100, fee: fee, feature: "blobs"),
            Deed(form: .transfer, tokens: 100, fee: fee), Deed(form: .transfer, coins: 10, tokens: 50, fee: fee),
            Deed(form: .transfer, chainID: 5, tokens: 1000, fee: fee), Deed(form: .transfer, token: 1, fee: fee),
            Deed(form: .transfer, receivers: [2], tokens: 100, fee: fee, memo: Cast.tag),
            Deed(form: .supply, tokens: 100, fee: fee), Deed(form: .supply, coins: 10, tokens: 300, fee: fee),
            Deed(form: .unknownCall, fee: fee), Deed(form: .deployment, fee: fee),
            Deed(form: .deployment, coins: 100, fee: fee), Deed(form: .authorization),
            Deed(form: .permit, tokens: 100), Deed(form: .permit, chainID: 5, receivers: [1], token: 1, tokens: 100),
            Deed(form: .order, tokens: 100), Deed(form: .safePayment, coins: 100),
            Deed(form: .safePayment, chainID: 5, coins: 100), Deed(form: .safeTransfer, tokens: 100),
            Deed(form: .safeTransfer, chainID: 5, tokens: 100), Deed(form: .safeTransfer, token: 1, tokens: 100),
            Deed(form: .safeTransfer, coins: 10, tokens: 100), Deed(form: .safeTransfer, token: 1),
            Deed(form: .safeTransfer, receivers: [2], tokens: 100, memo: Cast.tag), Deed(form: .safeDelegateCall),
            Deed(form: .bitcoin, receivers: [0, 1], coins: 5000, fee: 900),
            Deed(form: .bitcoin, coins: 5000, fee: 900, feature: "foreign_inputs"),
            Deed(form: .solana, coins: 100, fee: 6000, isDurable: true),
            Deed(form: .solana, tokens: 100, fee: 6000, isDurable: true),
            Deed(form: .solana, receivers: [2], token: 1, coins: 10, tokens: 100, fee: 9000, memo: Cast.tag),
            Deed(form: .solana, coins: 100, fee: 6000, feature: "accounts"),
            Deed(form: .solana, coins: 100, fee: 6000, callsProgram: true, isDurable: true),
        ]
        return try deeds.map { try Specimen("\($0)", $0.request) }
    }

    private static func onEthereum(_ name: String, _ content: String) throws -> Specimen {
        try Specimen(name, Array(#"\#(wallet)"chain":"ethereum",\#(content)}"#.utf8))
    }

    private static func ofSafes() throws -> [Specimen] {
        let (call, paying) = (Deed(form: .supply, tokens: 100), Deed(form: .supply, coins: 10, tokens: 100))
        return try [
            onEthereum("a Safe calls supply", call.safe(to: call.contract, data: call.supplyData)),
            onEthereum("a Safe calls supply with coins", paying.safe(to: call.contract, data: call.supplyData)),
            onEthereum("a Safe calls an unknown method", call.safe(to: call.contract, data: "deadbeef")),
            onEthereum("a Safe calls itself", call.safe(to: Cast.safe, data: "deadbeef")),
        ]
    }

    private static func ofPermits() throws -> [Specimen] {
        func fields(_ text: String) -> String {
            text.split(separator: ",").map { $0.split(separator: " ") }
                .map { #"{"type":"\#($0[0])","name":"\#($0[1])"}"# }.joined(separator: ",")
        }
        return try [0, 1].map { token in
            let deed = Deed(form: .permit, token: token)
            return try onEthereum(
                "Permit2 for the token \(token)",
                """
                "typed_data":{"primaryType":"PermitTransferFrom",
                "domain":{"chainId":1,"verifyingContract":"\(Cast.text(0x66, on: "ethereum"))"},
                "types":{"TokenPermissions":[\(fields("address token,uint256 amount"))],"PermitTransferFrom":
                [\(fields("TokenPermissions permitted,address spender,uint256 nonce,uint256 deadline"))]},
                "message":{"permitted":{"token":"\(deed.contract)","amount":100},"spender":"\(deed.person)",
                "nonce":0,"deadline":0}}
                """)
        }
    }

    /// Enough for a large access list.
    private static let keys = (0..<40).map { #""0x\#(Hex.encode(Amount(UInt64($0)).word))""# }.joined(separator: ",")

    // swift-format-ignore: NeverUseForceTry
    /// Cancellations on three chains and at two prices, and one with a side effect.
    static let cancellations: [Specimen] = try! [
        cancellation(on: 1), cancellation(on: 5), cancellation(on: 137), cancellation(on: 1, price: 3),
        cancellation(on: 1, keys: keys),
    ]

    private static func cancellation(on chain: Int, price: Int = 1, keys: String = "") throws -> Specimen {
        let own = Cast.text(0x77, on: "ethereum")
        return try onEthereum(
            "a cancellation on \(chain) at \(price) wei\(keys.isEmpty ? "" : ", with a large access list")",
            """
            "transaction":{"chainId":\(chain),"nonce":0,"from":"\(own)","to":"\(own)","gas":150000,
            "maxFeePerGas":\(price),"maxPriorityFeePerGas":0,
            "accessList":[{"address":"\(own)","storageKeys":[\(keys)]}]}
            """)
    }

    private static func others() throws -> [Specimen] {
        let person = Deed(form: .payment).person
        return try [
            onEthereum(
                "a large access list",
                """
                "transaction":{"chainId":1,"nonce":0,"to":"\(person)","value":100,"gas":200000,"maxFeePerGas":1,
                "maxPriorityFeePerGas":0,"accessList":[{"address":"\(person)","storageKeys":[\(keys)]}]}
                """),
            Specimen("an export", Array(#"\#(wallet)"recipient":"\#(World.recipients[0])"}"#.utf8)),
        ]
    }
}
