// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import QuotedText
import Session

/// The steps of the demo. Each is done by the commands that it shows.
struct DemoStory {
    private struct Payment {
        let id: String
        let dollars: Int
        let recipient: String

        var command: String { "send \(dollars) USDC --to \(recipient) --id \(id) --yes" }
    }

    /// The addresses are examples from EIP-55.
    private static let supplier = "0x52908400098527886E0F7030069857D2E4169EE7"
    private static let thief = "0x8617E340B3D01FA5F11F306F4090FD50E238070D"
    private static let invoice = Payment(id: "INV-1", dollars: 1200, recipient: "Contoso")
    private static let largeInvoice = Payment(id: "INV-2", dollars: 125_000, recipient: "Contoso")
    private static let theft = Payment(id: "X-1", dollars: 150_000, recipient: thief)
    /// It would fit into the budget.
    private static let smallTheft = Payment(id: "X-2", dollars: 9000, recipient: thief)

    let sandbox: Sandbox
    let screen: DemoScreen
    /// nil without a terminal.
    let visitor: DemoVisitor?

    func tell() async throws {
        try screen.heading(
            "1. Three members have a key in the enclave. Their rules let a program pay 20,000 USDC a day.")
        try screen.command(["export", "\(SandboxFolder.variable)=\(sandbox.workspace.folder.path.shellWord)"])
        try await showBalance()
        try screen.heading("2. They add a supplier to the rules. Any change takes two of them.")
        try await renclave("rules add recipient Contoso \(Self.supplier) --no-rule")
        try await approveRules()
        try screen.heading("3. The program pays an invoice. A retry with the same ID pays nothing more.")
        try await send(Self.invoice)
        try await send(Self.invoice)
        try await showBalance()
        try screen.heading("4. A thief has the program's key, and tries to take 150,000 USDC. The daily limit holds.")
        let request = try await askForApprovals(of: Self.theft)
        try await renclave("inbox reject \(request) --as alice --yes --reason", "Not ours", showing: ["Rejected"])
        try screen.heading("5. A large payment waits until two people have approved it.")
        let passkey = try await payLargeInvoice()
        try screen.heading("6. The thief could still take what's left of the budget. Any one member can stop that.")
        try await renclave("freeze --as carol --yes", showing: ["Payments are frozen"])
        try await sendWithoutWaiting(Self.smallTheft)
        try screen.heading("7. The enclave has signed a log of all this.")
        try await renclave("audit verify audit.jsonl --head", showing: ["All ", "Signatures", "Rejections"])
        guard passkey != nil else { return }
        try screen.paragraph("The demo's passkey for localhost is still on your device. You can delete it.")
    }

    private func showBalance() async throws {
        try await renclave("balance", showing: ["WALLET", SandboxRules.wallet])
    }

    private func approveRules() async throws {
        try await renclave("rules propose --as alice --approve")
        let proposal = try await sandbox.gateway.waitingProposal()
        try await renclave("inbox approve \(proposal) --as bob --yes", showing: ["The new rules "])
    }

    /// - Returns: the visitor's passkey, if they have created one.
    private func payLargeInvoice() async throws -> NamedPasskey? {
        // The rules get the passkey first, because a request says how many passkeys count for it.
        let passkey = try await visitor?.createPasskey()
        if let passkey { try await addApprover(passkey) }
        // A visitor who has chosen a member's name approves in that name, and a person counts once.
        let others = SandboxCeremony.members.filter { $0 != passkey?.name }
        let request = try await askForApprovals(of: Self.largeInvoice)
        if visitor == nil {
            try screen.comment("Two members approve. In an interactive terminal, you would approve with a passkey.")
        }
        try await approve(request, as: others[0])
        switch try await visitor?.decide(request, hasPasskey: passkey != nil)?.state {
        case .rejected:
            try screen.comment("You rejected the payment in the console, so it isn't paid.")
            return passkey
        case .approved, .signed: try screen.comment("You approved the payment in the console.")
        case .waiting, .stale, nil: try await approve(request, as: others[1])
        }
        try await send(Self.largeInvoice)
        return passkey
    }

    private func addApprover(_ passkey: NamedPasskey) async throws {
        try screen.comment("The members add your passkey to the rules. The page shows the same eight words.")
        // A name that begins with a dash must not be taken for an option.
        if passkey.name.hasPrefix("-") {
            try await renclave("rules add approver --words", passkey.words.text, "--", passkey.name)
        } else {
            try await renclave("rules add approver", passkey.name, "--words", passkey.words.text)
        }
        try await approveRules()
    }

    private func approve(_ request: String, as member: String) async throws {
        try await renclave("inbox approve \(request) --as \(member) --yes", showing: ["Approved "])
    }

    /// - Returns: the ID of the request in the inbox.
    private func askForApprovals(of payment: Payment) async throws -> String {
        try await sendWithoutWaiting(payment)
        return try await sandbox.workspace.wait(for: "the payment to reach the inbox") {
            try await sandbox.gateway.inbox().first { $0.text.paymentID == payment.id }?.name
        }
    }

    private func send(_ payment: Payment) async throws {
        try await renclave(payment.command, showing: ["\(payment.id.quoted) was mined", "Already paid"])
    }

    private func sendWithoutWaiting(_ payment: Payment) async throws {
        try await renclave(
            "\(payment.command) --timeout 0", expecting: .failed, showing: ["Will wait", payment.id.quoted])
    }

    /// - Parameters:
    ///   - words: arguments, separated by spaces.
    ///   - last: further arguments, which may contain spaces.
    ///   - shown: the beginnings of the lines to show.
    private func renclave(
        _ words: String, _ last: String..., expecting status: CommandStatus = .done, showing shown: [String] = []
    ) async throws {
        let arguments = words.split(separator: " ").map(String.init) + last
        try screen.command(["renclave"] + arguments.map(\.shellWord))
        try screen.result(await sandbox.tool.run(arguments, expecting: status), showing: shown)
    }
}
