// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
import CommandKit
import GatewayAccess
import Intent
import Members
import Networks
import Operations
import QuotedText
import Rules
import Session
import SignerClient

/// `renclave service`
struct ServiceCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "service", abstract: "Run your caller's signer as a systemd service, or change its settings.",
        discussion: """
            Run it with sudo, as the user who ran renclave join. It checks the enclave and the nodes, starts the \
            service, and waits until that is ready. Your send, payments and status commands then use the service.

            URLs often contain secrets, so the command asks for them. In a script, pass them on standard input, one \
            on each line: first the nodes in their order, then the webhook.

            Run it again to change settings, or to pass on a new token, key, quorum file or wallet. It keeps the \
            settings that you don't name, the journal, and the URL for your programs.
            """,
        examples: [
            "sudo renclave service --node base --webhook",
            #"sudo renclave service --deposits-since 2027-02-01 --sweep-at "500 USDC""#,
            "sudo renclave service --without webhook",
        ])

    @OptionGroup var options: ServiceOptions

    @Option(help: ArgumentHelp("The user who ran renclave join. (default: the one who runs sudo)", valueName: "name"))
    var user: String?

    @Option(help: ArgumentHelp("That user's profile, if they have several.", valueName: "name"))
    var profile: String?

    @Flag(help: "Take over a service that was set up by hand. It gets the profile's key, gateway and quorum file.")
    var adopt = false

    /// What the profile's owner has read and checked.
    private struct Plan {
        var settings: SignerSettings
        let inputs: ServiceInputs
        let endpoint: ServiceEndpoint
        let gateway: Invitation
        let quorum: QuorumFile
        let addresses: [String: [String]]
        let journal: EarlierJournal?
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try SignerUnit.requireControl()
        let owner = try SystemUser(named: user, in: session)
        let caller = try await owner.acting { try ServiceCaller(of: owner, profile: profile, in: session) }
        let unit = try SignerUnit(caller: caller.key.name)
        let files = unit.files
        let earlier = try earlierSettings(in: files, session)
        let quorum = try Self.quorumFile(in: earlier, of: files, session)
        var plan = try await owner.acting { try await makePlan(for: caller, files, after: earlier, quorum) }
        try unit.requireFree(plan.endpoint.port)

        var change = try ServiceChange(of: unit, in: session)
        try change.add(caller.key, plan.gateway, to: &plan.settings)
        try change.add(plan.quorum, to: &plan.settings)
        for wallet in plan.inputs.wallets { try change.add(wallet: wallet) }
        for (name, bytes) in plan.inputs.headers { try change.add(secret: bytes, named: name) }
        let token = try change.add(plan.settings)
        if earlier == nil, !ServiceChange.hasJournal(files), let journal = plan.journal {
            let copy = try await owner.acting { try journal.copy() }
            defer { copy.close() }
            try ServiceChange.start(files, withJournal: copy.descriptor)
            session.output.remark("Note: The service continues with the payments that you have sent so far.")
        }
        session.output.remark("Starting \(files.unit).")
        try await change.apply(listeningOn: plan.endpoint.port) { [origin = plan.endpoint.origin] in
            await RemoteSigner.isWaiting(at: origin)
        }
        let url = plan.endpoint.localOrigin.map { "\($0)/\(token)/" }
        try await owner.acting { try caller.link.write(url) }
        try show(plan, of: files, link: url == nil ? nil : caller.link.path, for: owner, in: session)
        return .done
    }

    /// nil for a new service.
    private func earlierSettings(in files: SignerFiles, _ session: CommandSession) throws -> SignerSettings? {
        guard MemberFiles.exists(files.settings) else { return nil }
        let settings = try SignerSettings(text: MemberFiles.readText(files.settings, "file", in: session))
        guard adopt || !settings.isHandMade else {
            throw CommandFailure.failed(
                "\(files.unit) was set up by hand. Nothing was changed.",
                hint: "Keep editing \(files.settings), or add --adopt. The service then gets the profile's key, "
                    + "gateway and quorum file, and keeps its other settings, its journal and its URL.")
        }
        return settings
    }

    private static func quorumFile(
        in settings: SignerSettings?, of files: SignerFiles, _ session: CommandSession
    ) throws -> QuorumFile? {
        guard let settings else { return nil }
        let named = (settings.values(of: "--quorum") + settings.values(of: "--manifest")).last
        guard let path = (named ?? settings["RENCLAVE_QUORUM"]).map(files.path(of:)), MemberFiles.exists(path) else {
            return nil
        }
        return try QuorumFile(MemberFiles.read(path, "service's quorum file", in: session))
    }

    private func makePlan(
        for caller: ServiceCaller, _ files: SignerFiles, after earlier: SignerSettings?, _ keptQuorum: QuorumFile?
    ) async throws -> Plan {
        let session = caller.session
        _ = try caller.quorumFile(orKept: keptQuorum)
        let gateway = caller.gateway(of: earlier)
        let access = try caller.access(to: gateway, with: earlier, of: files)
        let rules = try await caller.rules(through: access)
        let inputs = try ServiceInputs(options, in: session)
        let settings = try inputs.request.applied(to: earlier, of: files, permitted: caller.wallets(in: rules))
        let endpoint = try ServiceEndpoint(checking: settings, in: session)
        let names = settings.wallets.filter { Names.KnownWallet.isName($0) && !MemberFiles.exists(files.path(of: $0)) }
        let chains = ServiceRequest.nodes(in: settings).map(ServiceRequest.chain(of:))
        if options.depositsSince != nil { try caller.requireDepositRule(on: chains, in: rules) }
        let addresses = try await caller.addresses(
            of: names, on: chains.map { $0?.network ?? .ethereum }, in: rules, through: access)
        var journal: EarlierJournal?
        if !caller.link.exists {
            journal = try await EarlierJournal(with: ServedPayments(under: settings, addresses: addresses), in: session)
            try journal?.requireNoOpenPayments()
        }
        try await inputs.checkNodes(in: session)
        return Plan(
            settings: settings, inputs: inputs, endpoint: endpoint, gateway: gateway,
            quorum: try caller.quorumFile(orKept: keptQuorum), addresses: addresses, journal: journal)
    }

    /// It shows no secret, because a script's output ends up in logs.
    private func show(
        _ plan: Plan, of files: SignerFiles, link: String?, for owner: SystemUser, in session: CommandSession
    ) throws {
        let settings = plan.settings
        var rows = LabelledLines()
        rows.add("Service", "\(files.unit) is ready, and starts with this machine")
        rows.add("Gateway", plan.gateway.address.text)
        rows.add(
            "Wallets", all: settings.wallets.map { ([$0] + plan.addresses[$0, default: []]).joined(separator: " ") })
        rows.add("Nodes", all: ServiceRequest.nodes(in: settings).map(ServiceInputs.shown))
        let webhook = settings.values(of: "--webhook").last ?? settings[ServiceRequest.webhookVariable]
        rows.add("Webhook", webhook.map(ServiceInputs.shown) ?? "none")
        if webhook != nil, let secret = settings.values(of: "--webhook-secret-file").last {
            rows.addBelow("Verify its events with the secret in \(files.path(of: secret))")
        }
        rows.add(
            "Deposits", settings.values(of: "--deposits-since").last.map { "watched since \($0)" } ?? "not watched")
        let others = ServiceOptions.plainOptions.flatMap { name in
            settings.values(of: name).map { "\(name) \($0.shellWord)" }
        }
        rows.add("Options", all: others + settings.arguments.filter { $0 == "--bump" })
        rows.add("Log", files.logsCommand)
        try session.output.lines(rows.lines + [""] + Self.waysToConnect(plan.endpoint, files, link, owner))
    }

    private static func waysToConnect(
        _ endpoint: ServiceEndpoint, _ files: SignerFiles, _ link: String?, _ owner: SystemUser
    ) -> [String] {
        guard let link else {
            return [
                "Programs and commands connect to port \(endpoint.port), with the token in \(files.token).",
                "Set RENCLAVE_SIGNER for them, as in docs/operating/signer-access.md.",
            ]
        }
        return [
            "The commands of \(owner.name), such as renclave send, now use this service.",
            "Give your programs its URL. Keep that secret, because anyone with it can pay:",
            "    export RENCLAVE_SIGNER=$(cat \(link.shellWord))",
        ]
    }
}
