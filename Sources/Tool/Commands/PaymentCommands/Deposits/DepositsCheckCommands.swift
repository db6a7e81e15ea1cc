// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Session
import SignerAPI
import TextFormats

/// `renclave deposits check`
struct DepositsCheckCommand: LongCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Compare a customer's deposits with their address's balance now.",
        discussion: """
            The signer does this daily by itself. If they differ, it searches for the missing transfers, and offers \
            the deposits that it finds. The exit status is 1 unless every balance is explained.
            """,
        examples: ["renclave deposits check 42"])

    @OptionGroup var wallet: WatchedWalletOptions

    @Option(help: ArgumentHelp("Check only this chain.", valueName: "chain"))
    var chain: String?

    func run(in session: CommandSession) async throws -> CommandStatus {
        let request = WalletToCheck { ($0.data, $0.chain) = (wallet.number, chain) }
        let checked = try await wallet.signer.withDeposits(in: session) { try await $0.check(request) }
        try wallet.show(checked, in: session)
        return checked.holdings.allSatisfy { $0.state == .explained } ? .done : .failed
    }
}

/// `renclave deposits accept`
struct DepositsAcceptCommand: LongCommand {
    static let configuration = CommandConfiguration(
        commandName: "accept", abstract: "Accept an unexplained balance, so that later deposits are offered.",
        discussion: Self.caution, examples: [#"renclave deposits accept 42 --chain base --remainder="5 USDC""#])

    private static let caution =
        "A deposit that is hidden in the remainder will never be offered to your backend. Look the address up in a "
        + "block explorer first, and credit any such deposit yourself."

    @OptionGroup var wallet: WatchedWalletOptions

    @Option(help: ArgumentHelp("The chain of the balance.", valueName: "chain"))
    var chain: String

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "The remainder that renclave deposits check shows. Any other is refused.", valueName: "amount"))
    var remainder: String

    @Flag(help: "Accept without asking.")
    var yes = false

    private var words: [String] { remainder.split(separator: " ").map(String.init) }

    func validate() throws {
        guard words.count == 2 else { throw ValidationError(#"Write --remainder like "5 USDC" or "-5 USDC"."#) }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let request = RemainderToAccept {
            ($0.data, $0.chain, $0.remainder, $0.symbol) = (wallet.number, chain, words[0], words[1])
        }
        let checked = try await wallet.signer.withDeposits(in: session) { service in
            if !yes { session.output.remark(Self.caution) }
            try Confirmation.ask("Accept this remainder?", isGiven: yes, in: session)
            return try await service.accept(request)
        }
        try wallet.show(checked, in: session)
        return .done
    }
}

/// The watched wallet that a command is about.
struct WatchedWalletOptions: ParsableArguments {
    @Argument(help: "The customer's number, or the seed data of a wallet in --deposits-file.")
    var number: String

    @Flag(help: "Print one JSON object: balances.")
    var json = false

    @OptionGroup var signer: SignerURLOptions

    func validate() throws {
        guard !number.isEmpty else { throw ValidationError("The customer's number can't be empty.") }
    }

    func show(_ wallet: CheckedWallet, in session: CommandSession) throws {
        let pages = wallet.holdings.map { $0.page(of: number, options: signer.repeated) }
        try json ? session.output.json(wallet.json.line) : session.output.lines(Array(pages.joined(separator: [""])))
    }
}
