// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import PaymentEngine
import PaymentJournal
import Session
import Signer
import VerifiedLog

/// Where a signer keeps its journal, and how it looks after the transactions in it.
struct JournalOptions: ParsableArguments {
    static let stateVariable = "RENCLAVE_SIGNER_STATE"
    private static let defaults = SendingOptions()

    @Option(
        help: ArgumentHelp(
            "Where to keep the payment journal: a directory, a postgresql:// URL, or none. (default: "
                + "\(stateVariable), or ~/.local/state/renclave/signer)", valueName: "place"),
        completion: .directory)
    var state: String?

    @Option(
        help: ArgumentHelp(
            """
            The maximum fee for a payment on EVM chains, such as "0.02 ETH". With this option, approvals stay \
            valid if the nonce changes.
            """,
            valueName: "amount"))
    var maxFee: String?

    @Flag(help: "Raise the fee of a transaction that isn't being mined, within --max-fee and the rules.")
    var bump = false

    @Option(help: ArgumentHelp("How often to resend a transaction until it is mined.", valueName: "seconds"))
    var resendAfter = UInt32(defaults.resendAfter.components.seconds)

    @Option(
        help: ArgumentHelp("How often to raise a fee that is too low, or with --bump any fee.", valueName: "seconds"))
    var bumpAfter = UInt32(defaults.bumpAfter.components.seconds)

    @Option(help: ArgumentHelp("Report a payment as stuck after this time.", valueName: "seconds"))
    var stuckAfter = UInt32(defaults.stuckAfter.components.seconds)

    @Option(
        help: ArgumentHelp(
            "Treat an EVM transaction as final at this depth. (default: when the node reports its block as finalized)",
            valueName: "number"))
    var confirmations: UInt32?

    func validate() throws {
        guard maxFee.map({ FeeCap($0) != nil }) ?? true else { throw ValidationError("--max-fee \(FeeCap.rule).") }
        guard !bump || maxFee != nil else {
            throw ValidationError("--bump requires --max-fee, which limits how high the fee can go.")
        }
        guard confirmations != 0 else { throw ValidationError("--confirmations must be at least 1.") }
        guard state != "" else { throw ValidationError("--state must be a directory, or none.") }
    }

    /// nil if there is no place for a journal.
    ///
    /// - Parameter caller: the value of `--caller`.
    /// - Throws: also if no journal is named, and the caller's is at its service.
    static func location(
        named state: String?, caller: String? = nil, in session: CommandSession
    ) throws(CommandFailure) -> JournalLocation? {
        if state == nil, let link = try ServiceLink(caller: caller, in: session) { throw link.secondJournal }
        let variable = session.environment(Self.stateVariable).flatMap { $0.isEmpty ? nil : $0 }
        guard let named = state ?? variable else { return usualFolder(in: session).map(JournalLocation.folder) }
        guard named != "none" else { return nil }
        guard let location = JournalLocation(named) else {
            throw .misuse("\(state == nil ? stateVariable : "--state") \(JournalLocation.rule).")
        }
        return location
    }

    static func usualFolder(in session: CommandSession) -> String? {
        session.stateDirectory.map { Directory.path(of: "signer", in: $0) }
    }

    /// Beside the journal, if that has a folder.
    private static func copyDirectory(beside journal: JournalLocation?, in session: CommandSession) -> String? {
        if let named = session.environment(LogCopy.variable), !named.isEmpty { return named == "none" ? nil : named }
        switch journal {
        case .folder(let path): return path
        // Without a home, the working directory at least gives an alert if it can't be written.
        case .postgres: return usualFolder(in: session) ?? "."
        case nil: return nil
        }
    }

    /// Call it after ``NodeOptions/apply(to:waiting:in:)``.
    func apply(
        to options: inout SignerOptions, through access: WalletClientOptions, in session: CommandSession
    ) throws(CommandFailure) {
        guard maxFee == nil || !options.chains.isEmpty else { throw .misuse("--max-fee requires --node.") }
        options.maxFee = maxFee.flatMap(FeeCap.init)
        options.sending.state = try Self.location(named: state, caller: access.caller.caller, in: session)
        options.sending.rulesDirectory = Self.usualFolder(in: session)
        options.sending.copyDirectory = Self.copyDirectory(beside: options.sending.state, in: session)
        if case .postgres = options.sending.state, options.chains.isEmpty {
            throw .misuse("A PostgreSQL journal requires --node.")
        }
        options.sending.log = { PaymentLog(at: $0, trust: CallerLogTrust(access: access, session: session)) }
        options.sending.bumps = bump
        options.sending.resendAfter = .seconds(resendAfter)
        options.sending.bumpAfter = .seconds(bumpAfter)
        options.sending.stuckAfter = .seconds(stuckAfter)
        options.sending.confirmations = confirmations.map(Int64.init)
    }
}
