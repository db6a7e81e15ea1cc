// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import Testing
import TextFormats

@testable import ChainNaming
@testable import PaymentEngine
@testable import Signer
@testable import SignerAPI

@Suite("the judgement of a recipient")
struct RecipientTests {
    private let acme = "0x52908400098527886E0F7030069857D2E4169EE7"
    private let wallet = "8vaBrG8f6JDhr8FNpEZkYniJ7im6wFw5JKN95n4aq4BT"
    private let closedTokenAccount = "GsKYD9sR79DZpzdjywKYdiqXe7PZowjFTHwvCWzaWWZF"
    private let mint = [UInt8](repeating: 9, count: 32)

    @Test("a name for one chain is paid only there, by name and by address, and a name without chains everywhere")
    func chains() throws {
        let onBase = try entry(acme, on: "base", chainIDs: [.number(Amount(8453))])
        for text in ["Acme", acme] {
            #expect(try judge(text, on: "base", [onBase]).name == "Acme")
            #expect(reason { try judge(text, on: "bsc", [onBase]) } == .outOfRange)
            #expect(try judge(text, on: "bsc", [entry(acme, on: "base")]).name == "Acme")
        }
    }

    @Test("an address that has a memo in the rules is never paid without it")
    func memos() throws {
        let exchange = try entry(wallet, on: "solana", memo: [0x31])
        for text in ["Acme", wallet] { #expect(reason { try judge(text, on: "solana", [exchange]) } == .notSupported) }
    }

    @Test("a Solana address in lower case is refused")
    func lowerCase() throws {
        #expect(reason { try judge(wallet.lowercased(), on: "solana", []) } == .outOfRange)
        #expect(try judge(wallet, on: "solana", []).address.description == wallet)
    }

    @Test("matches count at both ends, as in the pair reported from DMM's loss")
    func bothEnds() {
        let pair = ["1B6rJ6ZKfZmkqMyBGe5KR27oWkEbQdNM7P", "1B6rJRfjTXwEy36SCs5zofGMmdv2kdZw7P"].map(plain)
        #expect(LookAlikes(among: [pair[0]]).first(like: pair[1]) == pair[0])
    }

    @Test(
        "fewer than one in 1,000 random addresses resembles one of 1,024 names",
        arguments: [
            ("0x", "0123456789abcdef"), ("bc1q", "qpzry9x8gf2tvdw0s3jn54khce6mua7l"),
            ("T", "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"),
        ])
    func falseAlarms(start: String, alphabet: String) {
        var dice = Dice(seed: 1)
        let letters = Array(alphabet.utf8)
        func random() -> Address {
            plain(
                start
                    + String(decoding: (0..<33).map { _ in letters[dice.number(0...letters.count - 1)] }, as: UTF8.self)
            )
        }
        let known = LookAlikes(among: (0..<1024).map { _ in random() })
        #expect((0..<20_000).count { _ in known.first(like: random()) != nil } < 20)
    }

    @Test("on Solana, new wallets and existing vaults are paid, and other accounts only if the rules have them")
    func solanaAccounts() throws {
        let keyless = try address(closedTokenAccount, on: "solana").bytes
        let ofVault = try #require(SolanaProgram.token2022.associatedAccount(of: keyless, mint: mint))
        #expect(reason { try payOnSolana(wallet, [:]) } == nil)
        #expect(reason { try payOnSolana(closedTokenAccount, [keyless: account(of: SolanaProgram.system.key)]) } == nil)
        let tokens = account(of: SolanaProgram.token2022.key, [UInt8](repeating: 0, count: 165))
        #expect(reason { try payOnSolana(closedTokenAccount, [ofVault: tokens]) } == nil)
        let others = [nil, account(of: [7], [1]), account(of: SolanaProgram.system.key, [1])]
        for accounts in others.map({ $0.map { [keyless: $0] } ?? [:] }) {
            #expect(reason { try payOnSolana(closedTokenAccount, accounts) } == .outOfRange)
            #expect(reason { try payOnSolana(closedTokenAccount, accounts, isInRules: true) } == nil)
        }
    }

    @Test(
        "a token is refused while its transfer fee is active or announced",
        arguments: [(0, 0, 4, false), (0, 50, 4, true), (50, 0, 4, true), (50, 0, 5, false)]
            as [(UInt8, UInt8, UInt64, Bool)])
    func transferFees(older: UInt8, newer: UInt8, epoch: UInt64, isRefused: Bool) {
        func zeros(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }
        func fee(from epoch: UInt8, _ points: UInt8) -> [UInt8] {
            Array([[epoch], zeros(7), [9], zeros(7), [points, 0]].joined())
        }
        let parts = [
            zeros(165), [1], [3, 0, 32, 0], zeros(32), [1, 0, 108, 0], zeros(72), fee(from: 0, older),
            fee(from: 5, newer),
        ]
        let accounts = [mint: account(of: SolanaProgram.token2022.key, Array(parts.joined()))]
        #expect(reason { try payOnSolana(wallet, accounts, epoch: epoch) } == (isRefused ? .outOfRange : nil))
    }

    @Test("an amount is refused unless the chain's decimals give the units that would move")
    func decimals() {
        let (summary, units) = (PaymentSummary(amount: "2500.5 USDC"), Amount(2_500_500_000))
        for decimals in [0, 6, 18] {
            let found = reason { try TokenDecimals.require(summary, toBe: units, decimals: decimals) }
            #expect(found == (decimals == 6 ? nil : .outOfRange))
        }
    }

    private func plain(_ text: String) -> Address { Address(bytes: Array(text.utf8), text: text) }

    private func address(_ text: String, on chain: String) throws -> Address {
        try #require(ChainName(chain)?.address(written: text))
    }

    private func entry(
        _ text: String, on chain: String, memo: [UInt8]? = nil, chainIDs: Set<ChainID>? = nil
    ) throws -> Names.KnownAddress {
        let network = try #require(ChainName(chain)).network
        return Names.KnownAddress(
            "Acme", on: network, address: try address(text, on: chain), memo: memo, chainIDs: chainIDs)
    }

    private func judge(_ text: String, on chain: String, _ entries: [Names.KnownAddress]) throws -> Recipient {
        let names = ChainNames(Names(assets: [], addresses: entries), on: try #require(ChainName(chain)))
        return try names.recipients.judge(WrittenJSON.text(text).node(named: "to"))
    }

    private func account(of owner: [UInt8], _ data: [UInt8] = []) -> SolanaAccountState {
        SolanaAccountState(lamports: 1, owner: owner, isExecutable: false, data: data)
    }

    private func payOnSolana(
        _ text: String, _ accounts: SolanaService.Accounts, isInRules: Bool = false, epoch: UInt64 = 0
    ) throws -> SolanaTransfer {
        let chain = try #require(ChainName("solana"))
        let named = NamedTransfer(
            chain: chain, recipient: try address(text, on: "solana"), name: nil, amount: Amount(5),
            asset: Currency(symbol: "USD", decimals: 6, contract: chain.address(mint)), isInRules: isInRules)
        let plainMint = [mint: account(of: SolanaProgram.token2022.key, [UInt8](repeating: 0, count: 82))]
        return try SolanaService.transfer(
            named, from: mint, accounts.merging(plainMint) { given, _ in given }, epoch: epoch)
    }

    private func reason(of work: () throws -> some Any) -> Reason? {
        do {
            _ = try work()
            return nil
        } catch {
            return (error as? RequestError)?.reason ?? .internal
        }
    }
}
