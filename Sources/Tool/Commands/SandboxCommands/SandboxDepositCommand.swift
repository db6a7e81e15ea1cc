// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import QuotedText
import SandboxChain
import Session
import SignerAPI
import SignerClient
import TextFormats

/// `renclave sandbox deposit`
struct SandboxDepositCommand: SandboxOnlyCommand {
    static let configuration = CommandConfiguration(
        commandName: "deposit", abstract: "Make a customer's deposit.",
        discussion: """
            The signer then offers it to your backend, unless it's below \(SandboxRules.minimumDeposit) USDC. With \
            omitted, the node leaves out its event, and the signer finds it a few seconds later. With reorg or \
            fake-token, it's never offered.
            """,
        examples: ["renclave sandbox deposit 42 100 USDC", "renclave sandbox deposit 42 100 USDC --outcome reorg"])

    @Argument(help: "The customer's number.")
    var number: Int64

    @Argument(help: "The amount, such as 100 USDC.")
    var amount: [String]

    @Option(help: "What happens to it.")
    var outcome = FundingOutcome.arrives

    @Flag(help: "Print one JSON object: number, address, transaction_id.")
    var json = false

    func validate() throws {
        guard AddressSelection.numbers.contains(number) else {
            throw ValidationError("The customer's number must be from 1 to \(AddressSelection.numbers.upperBound).")
        }
        let money = try TestMoney(amount)
        guard money.symbol == "USDC" else {
            throw ValidationError("Only USDC counts as a deposit. To send ETH, use renclave sandbox fund.")
        }
        // The node would refuse it only after the signer has begun to watch the number.
        if let refusal = SandboxNetwork.refusal(ofUSDC: money.quantity) { throw ValidationError(refusal) }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let money = try TestMoney(amount)
        let address = try await address(in: session)
        let transaction = try await Faucet(in: session).send(
            money.quantity, money.symbol, to: address, outcome: outcome)
        guard !json else {
            let object = JSONValue.fields([
                "number": .number(number), "address": .string(address), "transaction_id": .string(transaction),
            ])
            try session.output.json(object.line)
            return .done
        }
        let sent = "Sent \(money.text) to customer \(number), at \(address), in the sandbox."
        try session.output.lines([sent] + [outcome.sentence].compactMap(\.self))
        session.output.suggest("To follow it, run: renclave deposits --number \(number)")
        return .done
    }

    /// A customer gets it from the backend, whose request also makes the signer watch it.
    private func address(in session: CommandSession) async throws -> String {
        let variable = "RENCLAVE_SIGNER"
        let signer = try RemoteSigner(url: session.environment(variable) ?? "", from: variable, in: session)
        do {
            return try await signer.address(AddressSelection(number: number, chain: nil)).address
        } catch let refusal as SignerRefusal {
            throw refusal.failure(at: .now)
        }
    }
}

extension FundingOutcome: ExpressibleByArgument {
    fileprivate var sentence: String? {
        switch self {
        case .arrives: nil
        case .omitted: "The node omits its event, so the signer will find it by the balance."
        case .reorg: "A reorg will remove it, so it won't be offered."
        case .fakeToken: "It's in a fake token, so it won't be offered."
        }
    }
}

/// An amount as a user types it.
struct TestMoney {
    let quantity: String
    let symbol: String

    /// A plain number means USDC.
    init(_ arguments: [String]) throws {
        let words = arguments.flatMap { $0.split(separator: " ").map(String.init) }
        guard (1...2).contains(words.count) else { throw ValidationError("Write the amount like 100 USDC.") }
        quantity = words[0]
        symbol = words.dropFirst().first ?? "USDC"
    }

    var text: String { "\(quantity) \(symbol)".withThousands }
}
