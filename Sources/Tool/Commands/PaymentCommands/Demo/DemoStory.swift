// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import GatewayAccess
import Members
import Session

/// The steps of the demo. Each is done by the commands that it shows.
struct DemoStory {
    private static let members = ["alice", "bob", "carol"]
    /// How the status of a payment that needs approvals begins.
    private static let waits = "Waiting for approval: "

    let shell: DemoShell
    let screen: DemoScreen
    let gateway: DemoGateway
    /// nil without a terminal.
    let visitor: DemoVisitor?

    func tell() async throws {
        try screen.opening()
        try screen.heading("1. Three members create a key in the enclave. Any two of them can unlock it.")
        try await startInstance()
        try await holdCeremony()
        try screen.heading("2. They approve rules: the program \"payouts\" may pay 20,000 USDC a day.")
        try await writeRules()
        try screen.heading("3. The program pays an invoice. The enclave reads the transaction, and signs it.")
        try await sign(.invoice, showing: ["Pay ", "Signed."])
        try screen.heading("4. A thief has the program's key, and tries to empty the wallet. The daily limit holds.")
        try await stopThief()
        try screen.heading("5. A large payment waits until two people have approved it.")
        let passkey = try await payLargeAmount()
        try screen.heading("6. The thief could still take what's left of the budget. Any one member can stop that.")
        try await shell.renclave("freeze --as carol --yes", showing: ["Frozen"])
        try await sign(.smallTheft, refusedWith: "reason: frozen", showing: ["Pay ", "Error: "])
        try screen.heading("7. The enclave has signed a log of all this.")
        try await shell.renclave(
            "audit verify audit.jsonl --head", showing: ["All ", "Signatures", "Rejections", "Refusals"])
        guard passkey != nil else { return }
        try screen.paragraph("The demo's passkey for localhost is still on your device. You can delete it.")
    }

    private func startInstance() async throws {
        let socket = Directory.path(of: "enclave.sock", in: shell.folder)
        try shell.export(["ENCLAVE_SOCKET": socket, GatewayAddress.variable: gateway.address.text])
        try shell.serve(shell.programs.enclave)
        try await shell.wait(for: "the enclave") { MemberFiles.exists(socket) }
        try shell.serve(shell.programs.gateway, ["--host-port", String(gateway.port), "--audit-file", "audit.jsonl"])
        try await shell.wait(for: "the gateway") { await gateway.isReady() }
    }

    private func holdCeremony() async throws {
        try await shell.renclave(forEach: Self.members) { ["join", "demo", "--name", $0, "--no-passphrase"] }
        let page = try await shell.renclave("ceremony start demo --need 2 --trial alice.pub bob.pub carol.pub")
        let row = page.first { $0.hasPrefix("Words ") } ?? ""
        let words = row.split(separator: " ").dropFirst().joined(separator: " ")
        try await shell.renclave(forEach: ["alice", "bob"]) {
            ["approve", "demo.quorum", "--as", $0, "--words", words]
        }
        try await shell.renclave(forEach: ["alice", "bob"], showing: ["The key is loaded"]) {
            ["unlock", "demo.quorum", "--as", $0]
        }
    }

    private func writeRules() async throws {
        try shell.export(["RENCLAVE_QUORUM": "demo.quorum"])
        try await shell.renclave("wallet new hot.wallet")
        try await shell.renclave(
            "rules new --chain base --token USDC --daily 20000 --wallet hot.wallet",
            showing: ["Limit ", "Anything else "])
        try await shell.renclave("rules add receiver Northwind", DemoPayment.supplier)
        try await approveRules()
    }

    private func approveRules() async throws {
        let proposed = try await shell.renclave("rules propose rules.json --as alice --approve")
        let proposal = try Self.identifier(after: "renclave inbox approve ", in: proposed)
        try await shell.renclave("inbox approve \(proposal) --as bob --yes", showing: ["The new rules "])
    }

    private func stopThief() async throws {
        let request = try await askForApprovals(of: .theft)
        try await shell.renclave(
            "inbox reject \(request) --as alice --yes --reason", "Not ours", showing: ["Rejected"])
    }

    /// - Returns: the visitor's passkey, if they have created one.
    private func payLargeAmount() async throws -> NamedPasskey? {
        // The rules get the passkey first, because a request says how many passkeys count for it.
        let passkey = try await visitor?.createPasskey(at: gateway)
        if let passkey { try await addApprover(passkey) }
        // A visitor who has chosen a member's name approves in that name, and a person counts once.
        let others = Self.members.filter { $0 != passkey?.name }
        let request = try await askForApprovals(of: .large)
        if visitor == nil {
            try screen.comment("Two members approve. In an interactive terminal, you would approve with a passkey.")
        }
        try await approve(request, as: others[0])
        let decided = try await visitor?.decide(request, hasPasskey: passkey != nil, at: gateway)
        switch decided?.state {
        case .rejected:
            try screen.comment("You rejected the payment in the console, so the program doesn't get a signature.")
            try await sign(.large, refusedWith: "rejected", showing: ["Error: "])
            return passkey
        case .approved: try screen.comment("You approved the payment in the console. The program retries.")
        default: try await approve(request, as: others[1])
        }
        try await sign(.large, showing: ["Signed."])
        return passkey
    }

    private func addApprover(_ passkey: NamedPasskey) async throws {
        try screen.comment("The members add your passkey to the rules. The page shows the same eight words.")
        // A name that begins with a dash must not be taken for an option.
        if passkey.name.hasPrefix("-") {
            try await shell.renclave("rules add approver --words", passkey.words.text, "--", passkey.name)
        } else {
            try await shell.renclave("rules add approver", passkey.name, "--words", passkey.words.text)
        }
        try await approveRules()
    }

    private func approve(_ request: String, as member: String) async throws {
        try await shell.renclave("inbox approve \(request) --as \(member) --yes", showing: ["Approved "])
    }

    /// - Returns: the id of the request in the inbox.
    private func askForApprovals(of payment: DemoPayment) async throws -> String {
        let lines = try await sign(payment, refusedWith: Self.waits, showing: ["Pay ", "The budget ", Self.waits])
        return try Self.identifier(after: "renclave inbox approve ", in: lines)
    }

    @discardableResult
    private func sign(
        _ payment: DemoPayment, refusedWith refusal: String? = nil, showing shown: [String]
    ) async throws -> [String] {
        try await shell.renclave(
            "wallet sign hot --chain ethereum --caller payouts.pem --yes --transaction", payment.file,
            refusedWith: refusal, showing: shown)
    }

    private static func identifier(after words: String, in lines: [String]) throws(CommandFailure) -> String {
        for line in lines {
            if let range = line.firstRange(of: words) {
                return String(line[range.upperBound...].prefix { $0.isHexDigit })
            }
        }
        throw .failed("The last command didn't print an ID.")
    }
}
