// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Chains
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Intent
import Members
import Protocol
import Quorum
import QuotedText
import RuleAnalysis
import Rules
import Session
import TextFormats
import Wallets

/// `renclave rules check`
struct RulesCheckCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Check rules for mistakes, or see which rule would apply to a request.",
        discussion:
            "Works offline. The exit status is 1 if a rule is unreachable, or if no rule permits the request.",
        examples: ["renclave rules check rules.json", "renclave rules check rules.json request.json --caller payouts"])

    @Argument(help: ArgumentHelp("The rules.", valueName: "file"), completion: .file())
    var file: String

    @Argument(
        help: ArgumentHelp(
            """
            A request body for POST /sign or /wallets/export. Identify a sealed wallet by "wallet_name" or \
            "wallet_id".
            """,
            valueName: "request"),
        completion: .file())
    var request: String?

    @Option(help: ArgumentHelp("Check the request as this caller. (default: each caller in turn)", valueName: "name"))
    var caller: String?

    @OptionGroup var own: QuorumOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let file = try await RulesFile(draft: file, under: own.manifest(in: session), in: session)
        guard let request else {
            try session.output.lines(LabelledLines(file.rules.page).lines)
            file.rules.remarkOnGrant(under: try own.savedManifest(in: session), to: session.output)
            guard file.remarkOnOrder(to: session.output) else { return .failed }
            session.output.suggest("If this looks right, run: renclave rules propose \(self.file.shellWord)")
            return .done
        }
        let body = try file.rules.resolvingWallet(in: MemberFiles.read(request, "request", in: session))
        let node = try JSONNode(file: body, "request")
        var use = try CommandFailure.explaining { try WalletOperation(node).use }
        use.judgedAt = .now
        // Rules ask only whether the field is there.
        if try node.object()[WalletCalls.request.flexible.name] != nil { use.flexible = ("", .zero) }
        if use.intent == nil, use.walletID != nil, try node.object()[WalletCalls.source.passphrase.name] != nil {
            throw CommandFailure.failed(
                """
                Exports are checked against the ID that the wallet has without its passphrase, and this request \
                doesn't include that ID.
                """,
                hint: "Remove \"passphrase\", and set \"wallet_id\" to that ID. To find it, use renclave wallet "
                    + "account --wallet-id any.")
        }
        if let passphrase = try node.object()[WalletCalls.source.passphrase.name] {
            use.hasPassphrase = try CommandFailure.explaining { try !passphrase.utf8().isEmpty }
        }
        if let named = try node.object()[WalletCalls.request.toWallet.name] {
            use.ownRecipient = try file.rules.assumedRecipient(named, of: use)
            session.output.remark(
                """
                Note: This check assumes that the first recipient's address belongs to to_wallet. The enclave \
                verifies that.
                """)
        }
        return try explain(use, under: file.rules, in: session)
    }

    /// Shows the request, and what each rule says about it for each caller.
    private func explain(
        _ use: WalletUse, under rules: SigningRules, in session: CommandSession
    ) throws
        -> CommandStatus
    {
        let screen = rules.screen(of: use, isWhole: true)
        var rows = Screen.forDisplay(screen, of: rules.explained(use), names: rules.names)
        var isPermitted = false
        for name in caller.map({ [$0] }) ?? rules.callers.map(\.name) {
            let deciding = rules.rule(for: use, by: name)
            let verdict = deciding.map { rule in
                var words = "permitted"
                if rule.approvals > 0 {
                    words += " with \(ApprovalText.words(forApprovals: rule.approvals))"
                }
                return rule.budgets.isEmpty ? words : words + " as long as its budgets have enough left"
            }
            rows.append(("Caller", "\(name): \(verdict ?? "not permitted")"))
            let barrier = rules.barrier(to: use, by: name)
            rows += rules.rules.map { rule in
                let failure = rule === barrier?.rule ? barrier?.failure : rule.firstFailure(for: use, by: name)
                guard let failure else {
                    return ("  \(rule.name)", rule.name == deciding?.name ? "decides" : "matches, but comes later")
                }
                return ("  \(rule.name)", rules.explanation(of: failure, in: rule, for: use))
            }
            isPermitted = isPermitted || deciding != nil
        }
        try session.output.lines(LabelledLines(screen: rows).lines)
        return isPermitted ? .done : .failed
    }
}

extension SigningRules {
    /// The wallet of `to_wallet` as the first recipient, because only the enclave can derive its address.
    fileprivate func assumedRecipient(_ named: JSONNode, of use: WalletUse) throws -> OwnRecipient? {
        let wallet = try JSONNode(file: resolvingWallet(in: named.written), "to_wallet")
        let (origin, identifier) = try CommandFailure.explaining {
            let fields = try wallet.object()
            let identifier = try fields["wallet_id"]?.hex()
            guard identifier == nil else { return (WalletOrigin?.none, identifier) }
            let (type, data) = try (fields.required("seed_type").string(), fields.required("seed_data").string())
            return (WalletOrigin(type: type, data: data, strength: 256), nil)
        }
        guard let intent = use.intent, let paid = intent.transfers.first(where: { !$0.isFee }) else { return nil }
        return OwnRecipient(origin: origin, walletID: identifier ?? [], address: paid.receiver.address, paidBy: intent)
    }
}

/// `renclave rules load`
struct RulesLoadCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "load", abstract: "Send approved rules to the enclave.",
        discussion: "Sends FILE and FILE.approvals. Instances that list this one in PEERS fetch the rules from it.")

    @Argument(help: ArgumentHelp("The rules.", valueName: "file"), completion: .file())
    var file: String

    @OptionGroup var resuming: ResumingOptions
    @OptionGroup var unread: UnreadLogOptions
    @OptionGroup var accepted: AttestationOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Print the gateway's response as one line of JSON.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let (file, manifest, address) = try await (
            RulesFile(file, in: session), own.manifest(in: session), gateway.address(in: session)
        )
        let (answer, approved, members) = try await GatewayClient.withClients(of: [address], in: session) { clients in
            let members = try await clients[0].manifest(unless: manifest)
            try file.check(against: members, in: session)
            let approvals = file.rules.valid(try file.approvals(in: session), under: members)
            guard approvals.count >= members.manifestSet.threshold else {
                throw CommandFailure.failed(
                    "\(file.approvalsPath) has \(approvals.count) of \(members.manifestSet.threshold) "
                        + "approvals. Nothing was sent.",
                    hint: try file.changedLineEnds(under: members, in: session)
                        ?? "Ask the members to run renclave rules approve \(self.file.shellWord). Any change to "
                        + "that file invalidates its approvals."
                )
            }
            let approved = ApprovedRules(file.rules, approvals: approvals)
            let resumptions = try file.resumptions(under: members, in: session)
            try await check(approved, resumes: !resumptions.isEmpty, under: members, with: clients[0], in: session)
            return (try await clients[0].call(RulesCalls.load, approved.json(beside: resumptions)), approved, members)
        }
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        let delivery = try await RulesDelivery(
            of: file.rules, resumptions: file.resumptions(under: members, in: session), at: address, under: members,
            in: session)
        try json ? session.output.json(answer.json ?? "") : session.output.lines([delivery.words])
        delivery.remarkOnFreeze(to: session.output)
        session.warnIfRulesEnd(at: file.rules.validUntil)
        session.output.suggest(
            "Callers can now sign with renclave wallet sign. To check the installation, run: renclave doctor")
        // A damaged record is reported last, so that the new rules don't stay without their grant.
        let recording = Result {
            guard manifest != nil else { return }
            try RulesMemory(quorumKey: file.rules.quorumKey, in: session).rememberInForce(approved)
        }
        if !file.rules.budgets.isEmpty {
            let exchange = GrantExchange(address: address, manifest: members, among: nil, session: session)
            let approvals = try file.grantOffers(under: members, in: session).compactMap(\.approval)
            session.output.remark(exchange.words(try await exchange.deliver(approvals, rules: approved)))
        }
        try recording.get()
        return .done
    }

    /// A file can be old, and its members may have signed it without a connection.
    ///
    /// - Parameter resumes: whether its approvals come with consents to end a freeze.
    private func check(
        _ approved: ApprovedRules, resumes: Bool, under members: CheckedManifest, with client: GatewayClient,
        in session: CommandSession
    ) async throws {
        let saved = try own.savedManifests(in: session)
        try await Restore(under: saved.isEmpty ? [members] : saved, at: client.address, accepted, in: session)
            .requireLatest(approved, allowingUnreadLog: unread.allowUnreadLog)
        guard try await EnclaveStanding.ask(client).isFrozen else { return }
        // Any higher version ends a freeze in the released form.
        let freezes = await FleetProof(at: client.address, under: members, in: session).freezes
        guard resumes || freezes.openVoidedVersion != nil else { return }
        try await resuming.requireNone(
            of: WaitingRemovals(
                resumingUnder: approved.rules, at: client.address, under: members,
                file: own.savedFile(in: session)?.file, in: session))
    }
}

/// `renclave rules show`
struct RulesShowCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show the rules loaded in the enclave, and who approved them.",
        discussion:
            """
            If you provide your quorum file, the approvals are verified, and any enclave that you unlock later \
            rejects older rules.
            """)

    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Print the gateway's response as one line of JSON.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let (manifest, address) = (try await own.manifest(in: session), try gateway.address(in: session))
        let answer = try await GatewayClient.withClient(of: address, in: session) { try await $0.call(RulesCalls.held) }
        let (document, approvals) = try answer.read(RulesCalls.held, from: address) { body throws(RequestError) in
            (
                try body[RulesCalls.document.optional],
                try (body[RulesCalls.approvals.optional] ?? []).map(RulesApproval.init)
            )
        }
        guard let document else {
            let standing = try await GatewayClient.withClient(of: address, in: session) {
                try await EnclaveStanding.ask($0)
            }
            guard standing.phase == .applicationReady else {
                throw CommandFailure.failed(
                    "The enclave is locked, so it has no rules loaded.", hint: "Ask the members to run: renclave unlock"
                )
            }
            throw CommandFailure.failed("The enclave has no rules loaded.", hint: "Run renclave rules load FILE.")
        }
        let rules = try CommandFailure.explaining { try SigningRules(Array(document.utf8)) }
        let valid = manifest.map { rules.valid(approvals, under: $0) } ?? approvals
        let rows = rules.page + [("Approved by", valid.map(\.memberAlias).joined(separator: ", "))]
        try json ? session.output.json(answer.json ?? "") : session.output.lines(LabelledLines(rows).lines)
        session.warnIfRulesEnd(at: rules.validUntil)
        guard let manifest else {
            session.output.remark("The approvals weren't verified. To verify them, pass --quorum.")
            return .done
        }
        guard rules.quorumKey == manifest.quorumKey.fingerprint, valid.count >= manifest.manifestSet.threshold else {
            throw CommandFailure.failed(
                "Not enough of the current members have approved these rules for your quorum key.",
                hint: "Approve a new version.")
        }
        let memory = RulesMemory(quorumKey: rules.quorumKey, in: session)
        let runs = try? await GatewayClient.withClient(of: address, in: session) { client in
            try await EnclaveStanding.ask(client).isFrozen ? client.runs(of: manifest.quorumKey) : []
        }
        if let runs, !runs.isEmpty {
            let words = TerminalText.printable(runs.map(\.status).freezes.words)
            session.output.remark(
                "Warning: Signing is frozen \(words). To resume, ask the members to run: renclave unfreeze")
            try FreezeMemory(quorumKey: rules.quorumKey, in: session).learn(from: runs)
        }
        let highest = try memory.highest
        if highest > rules.version {
            session.output.remark(
                """
                Warning: You've seen version \(highest) of the rules, but it isn't active on this enclave. Either \
                it hasn't been loaded yet, or the enclave was rolled back. Once it has enough approvals, run: \
                renclave rules load FILE
                """)
        }
        try memory.rememberInForce(ApprovedRules(rules, approvals: valid))
        return .done
    }
}

extension GatewayClient {
    /// The user's own manifest, or else the enclave's.
    fileprivate func manifest(unless own: CheckedManifest?) async throws -> CheckedManifest {
        if let own { return own }
        let hasChanged = try await EnclaveStanding.ask(self).memberChanges > 0
        return try await OfferedManifest.held(by: self, hasChanged ? PresentMembers.call : ManifestKeys.call).checked()
    }
}
