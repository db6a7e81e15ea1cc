// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Session
import Signer

/// Where a signer keeps its journal, and how it looks after the transactions in it.
struct JournalOptions: ParsableArguments {
    private static let stateVariable = "RENCLAVE_SIGNER_STATE"
    private static let defaults = SendingOptions()

    @Option(
        help: ArgumentHelp(
            "Keep the journal of payments in this folder, at this postgresql:// URL, or none. (default: "
                + "\(stateVariable), or ~/.local/state/renclave/signer)", valueName: "place"),
        completion: .directory)
    var state: String?

    @Option(
        help: ArgumentHelp(
            "The highest fee of a payment on EVM chains, such as \"0.02 ETH\". With it, approvals outlive the nonce.",
            valueName: "amount"))
    var maxFee: String?

    @Flag(help: "Raise the prices of a transaction that is not mined, within --max-fee and the rules.")
    var bump = false

    @Option(help: ArgumentHelp("Send a transaction again this often, until it is mined.", valueName: "seconds"))
    var resendAfter = UInt32(defaults.resendAfter.components.seconds)

    @Option(help: ArgumentHelp("With --bump, raise its prices this often.", valueName: "seconds"))
    var bumpAfter = UInt32(defaults.bumpAfter.components.seconds)

    @Option(help: ArgumentHelp("Report a payment as stuck after this time.", valueName: "seconds"))
    var stuckAfter = UInt32(defaults.stuckAfter.components.seconds)

    @Option(
        help: ArgumentHelp(
            "Treat an EVM transaction as final at this depth. (default: when the node calls its block finalized)",
            valueName: "number"))
    var confirmations: UInt32?

    func validate() throws {
        guard maxFee.map({ FeeCap($0) != nil }) ?? true else { throw ValidationError("--max-fee \(FeeCap.rule).") }
        guard !bump || maxFee != nil else { throw ValidationError("--bump needs --max-fee, which limits it.") }
        guard confirmations != 0 else { throw ValidationError("--confirmations must be at least 1.") }
        guard state != "" else { throw ValidationError("--state must name a folder, or be none.") }
    }

    /// nil if there is no place for a journal.
    static func location(named state: String?, in session: CommandSession) throws(CommandFailure) -> JournalLocation? {
        let variable = session.environment(Self.stateVariable).flatMap { $0.isEmpty ? nil : $0 }
        guard let named = state ?? variable else { return usualFolder(in: session).map(JournalLocation.folder) }
        guard named != "none" else { return nil }
        guard let location = JournalLocation(named) else {
            throw .misuse("\(state == nil ? stateVariable : "--state") \(JournalLocation.rule).")
        }
        return location
    }

    private static func usualFolder(in session: CommandSession) -> String? {
        session.stateDirectory.map { Directory.path(of: "signer", in: $0) }
    }

    /// Call it after ``NodeOptions/apply(to:in:)``.
    func apply(to options: inout SignerOptions, in session: CommandSession) throws(CommandFailure) {
        guard maxFee == nil || !options.chains.isEmpty else { throw .misuse("--max-fee needs --node.") }
        options.maxFee = maxFee.flatMap(FeeCap.init)
        options.sending.state = try Self.location(named: state, in: session)
        options.sending.rulesDirectory = Self.usualFolder(in: session)
        if case .postgres = options.sending.state, options.chains.isEmpty {
            throw .misuse("A journal in PostgreSQL needs --node.")
        }
        options.sending.bumps = bump
        options.sending.resendAfter = .seconds(resendAfter)
        options.sending.bumpAfter = .seconds(bumpAfter)
        options.sending.stuckAfter = .seconds(stuckAfter)
        options.sending.confirmations = confirmations.map(Int64.init)
    }
}
