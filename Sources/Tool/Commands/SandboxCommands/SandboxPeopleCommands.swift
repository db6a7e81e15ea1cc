// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave sandbox approve`
struct SandboxApproveCommand: SandboxOnlyCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve", abstract: "Approve a waiting payment or list as the sandbox's members.",
        examples: ["renclave sandbox approve T-2"])

    @OptionGroup var payment: SandboxPaymentOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        try await payment.decide(rejectingFor: nil, in: session)
        try session.output.lines(["Approved \(payment.id.quoted) in the sandbox."])
        return .done
    }
}

/// `renclave sandbox reject`
struct SandboxRejectCommand: SandboxOnlyCommand {
    static let configuration = CommandConfiguration(
        commandName: "reject", abstract: "Reject a waiting payment or list as one of the sandbox's members.",
        examples: ["renclave sandbox reject T-2"])

    @OptionGroup var payment: SandboxPaymentOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        try await payment.decide(rejectingFor: "Rejected in the sandbox", in: session)
        try session.output.lines(["Rejected \(payment.id.quoted) in the sandbox."])
        return .done
    }
}

/// `renclave sandbox fund`
struct SandboxFundCommand: SandboxOnlyCommand {
    static let configuration = CommandConfiguration(
        commandName: "fund", abstract: "Send test money to any address.",
        examples: ["renclave sandbox fund 0x52908400098527886E0F7030069857D2E4169EE7 100 USDC"])

    @Argument(help: "The address that receives it.")
    var address: String

    @Argument(help: "The amount, such as 100 USDC or 0.5 ETH. A plain number means USDC.")
    var amount: [String]

    func validate() throws { _ = try TestMoney(amount) }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let money = try TestMoney(amount)
        try await Faucet(in: session).send(money.quantity, money.symbol, to: address)
        try session.output.lines(["Sent \(money.text) to \(address) in the sandbox."])
        return .done
    }
}

/// The payment that the sandbox's members decide on.
struct SandboxPaymentOptions: ParsableArguments {
    @Argument(help: "The payment's ID, its request ID in the inbox, or the name of a list.")
    var id: String

    /// - Parameter reason: nil to approve.
    func decide(rejectingFor reason: String?, in session: CommandSession) async throws {
        guard let manifest = try QuorumOptions.parse([]).savedManifest(in: session) else { throw QuorumOptions.missing }
        let address = try GatewayOptions.parse([]).address(in: session)
        try await GatewayClient.withClients(of: [address], in: session) { gateways in
            var waiting = try await waitingRequests(
                at: gateways[0], wanting: reason == nil ? [.approved, .signed] : [.rejected])
            for member in manifest.manifestSet.set.members where !waiting.isEmpty {
                let key = try SandboxCeremony.key(of: member.alias, under: manifest, in: session)
                let outcome = try await gateways[0].decide(all: waiting, as: key, rejectingFor: reason)
                if let refusal = outcome.refusals.first { throw CommandFailure.failed(refusal.message) }
                waiting = zip(waiting, outcome.states).filter { $1 == .waiting }.map(\.0)
            }
            guard waiting.isEmpty else {
                throw CommandFailure.failed("The rules require an approval by someone who isn't a member.")
            }
        }
    }

    /// Empty if an earlier command has already had the wanted effect.
    private func waitingRequests(
        at gateway: GatewayClient, wanting states: [InboxEntry.State]
    ) async throws -> [InboxEntry] {
        let entries = try await gateway.inbox().filter { [$0.text.paymentID, $0.name, $0.list].contains(id) }
        let waiting = entries.filter { $0.state == .waiting }
        guard waiting.isEmpty, !entries.contains(where: { states.contains($0.state) }) else { return waiting }
        throw CommandFailure.failed(
            "No payment or list named \(id.quoted) is waiting for approval in the sandbox.",
            hint: "To see the payments, run: renclave payments")
    }
}
