// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import MemberCommands
import Members
import Quorum
import Session
import TextFormats

/// `renclave unfreeze`
struct UnfreezeCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "unfreeze", abstract: "End a freeze, together with other members.",
        discussion: """
            Shows which payments will resume and who froze signing, and signs your approval to resume under the \
            active rules. The freeze ends once enough members have run this command. Talk to the person who froze \
            signing first. If a key was stolen, change the rules instead. While a proposal that takes something away \
            is pending, the command refuses.
            If you can't reach the gateway, ask a member who can to run the command with --file and send you that \
            file. Run the command with the same option, and send the file back.
            """,
        examples: ["renclave unfreeze", "renclave unfreeze --file resume.jsonl"])

    @Option(
        help: ArgumentHelp(
            "Also collect approvals to resume in this file, for members who can't reach the gateway.", valueName: "file"
        ),
        completion: .file())
    var file: String?

    @OptionGroup var resuming: ResumingOptions
    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Resume without asking.")
    var yes = false

    func validate() throws {
        guard file.map(MemberFiles.isStandardInput) != true else {
            throw ValidationError("--file must be a file name.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let manifests = try await own.manifests(in: session)
        guard let manifest = manifests.last else { throw QuorumOptions.missing }
        let address = try gateway.address(in: session)
        let exchange = FreezeExchange(at: address, under: manifest, in: session)
        var file = try file.map { try ResumptionFile($0, under: manifest, in: session) }
        let (runs, isOnline) = try await runs(from: exchange, orIn: file, under: manifest, in: session)
        let statuses = runs.map(\.status)
        guard statuses.freezes.isFrozen else {
            if isOnline {
                try await FleetProof(at: address, under: manifest, in: session)
                    .require(.resumption, "The end of the freeze", reporter: session.output)
            }
            try session.output.lines(["Signing is not frozen."])
            return .done
        }
        if isOnline {
            for line in await PendingWork.lines(at: address, in: session) { session.output.remark(line) }
        }
        try Confirmation.demandPossible(isGiven: yes, in: session)
        guard statuses.freezes.openVoidedVersion == nil else {
            let grants = GrantExchange(address: address, manifest: manifest, among: manifests, session: session)
            try await RenewedRules(exchange: grants, resuming: resuming, own: own, session: session)
                .approve(as: member.read(for: manifest.manifestSet, in: session), isConfirmed: yes)
            return .done
        }
        let resumption = try await sign(for: statuses, at: isOnline ? address : nil, under: manifest, in: session)
        try file?.save(resumption, beside: runs)
        guard isOnline else {
            try session.output.lines([
                "Saved your signature in \(file?.path ?? ""). Send the file to a member who can reach the gateway."
            ])
            return .done
        }
        await exchange.leave([resumption])
        let result = try await exchange.resume(with: file?.resumptions ?? [resumption], at: statuses)
        try session.output.lines([exchange.words(result)])
        if case .resumed = result, statuses.holder == nil, statuses.contains(where: { !$0.budgets.isEmpty }) {
            session.output.remark(
                "Note: The budgets can't be spent until they have a grant. Members run: renclave budget grant")
        }
        return .done
    }

    /// Fresh statuses; if the gateway can't be reached, those in the file.
    private func runs(
        from exchange: FreezeExchange, orIn file: ResumptionFile?, under manifest: CheckedManifest,
        in session: CommandSession
    ) async throws -> (runs: [ProvenRun], isOnline: Bool) {
        // A damaged record is reported here, so that it is not taken for a gateway that is down.
        try FreezeMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).learn(from: file?.runs ?? [])
        do {
            return (try await exchange.synchronize(), true)
        } catch let failure as CommandFailure {
            guard let file, !file.runs.isEmpty, !failure.isGatewayRefusal else {
                throw failure
            }
            session.output.remark("Note: \(failure.sentence) Showing the freeze as recorded in \(file.path).")
            return (file.runs, false)
        }
    }

    /// - Parameter address: nil for a member who can't reach the gateway.
    private func sign(
        for runs: [RunStatus], at address: GatewayAddress?, under manifest: CheckedManifest, in session: CommandSession
    ) async throws -> SignedText {
        let memory = RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
        let (rules, open) = (runs.lastActive, runs.freezes.open)
        let needed = max(try memory.highestInForce, runs.map(\.lowestMissingVersion).min() ?? 0)
        guard rules.version >= needed, runs.contains(where: { $0.lowestMissingVersion == 0 }) else {
            throw CommandFailure.failed(
                """
                Signing can resume only under version \(needed) of the rules or later, and no enclave has those \
                rules loaded.
                """,
                hint: "Load the rules first: renclave unlock, or renclave rules load FILE")
        }
        try await resuming.requireNone(
            of: WaitingRemovals(
                resumingUnder: nil, runs: runs, at: address, under: manifest, file: own.savedFile(in: session)?.file,
                in: session))
        for freeze in open { session.output.remark("Frozen \(TerminalText.printable(freeze.words))") }
        session.output.remark(
            rules == .noRules
                ? "No rules have been loaded yet." : "Signing will resume under version \(rules.version) of the rules.")
        let approved = try memory.highestWithProposals
        if approved > rules.version {
            session.output.remark("Note: You have approved version \(approved), which is NOT loaded.")
        }
        let key = try member.read(for: manifest.manifestSet, in: session)
        try Confirmation.ask("END THE FREEZE, and let callers move money again?", isGiven: yes, in: session)
        return try key.resumption(of: open, under: rules, quorumKey: manifest.quorumKey.fingerprint)
    }
}

extension RunStatus {
    /// The lowest version of the rules that it waits for; 0 if it has rules, or the key has never had any.
    fileprivate var lowestMissingVersion: UInt64 {
        guard case .missing(let lowest) = rules else { return 0 }
        return lowest
    }
}
