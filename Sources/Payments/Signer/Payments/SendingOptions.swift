// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
import PaymentEngine
package import PaymentJournal
import Synchronization

/// How the signer sends transactions, and looks after them.
package struct SendingOptions: Sendable {
    /// nil keeps the journal in memory.
    package var state: JournalLocation?
    /// Where the signer remembers the newest version of the rules, if the journal has no folder.
    package var rulesDirectory: String?
    /// Whether a new payment without an id is refused.
    package var requiresID = false
    /// Whether a transfer without an ID or a nonce may equal a recent one.
    package var allowsEqualTransfers = false
    /// Whether the prices of a transaction that is not mined are raised.
    package var bumps = false
    package var resendAfter = EngineSettings().resendAfter
    package var bumpAfter = EngineSettings().bumpAfter
    package var stuckAfter = EngineSettings().stuckAfter
    /// How many blocks make a transaction final, its own included; nil if the node's `finalized` decides.
    package var confirmations: Int64?
    /// nil if the signer continues the journal's open payments from its start.
    package var gate: SendingGate?
    /// If set, it must allow each payment, and the signer signs nothing else.
    package var screening: ScreeningProgram?
    /// Opens the audit log at the signer's gateway.
    package var log: (@Sendable (GatewayClient) -> PaymentLog)?
    /// Set in the signer of a sweep.
    var sweep: SweepScope?
    /// The journal of ``state``, if an earlier signer of this process has opened it, and so holds its locks.
    var openJournal: Journal?

    package init() {}

    /// Whether it may sign and send what no call has just requested.
    var isStarted: Bool { gate?.isOpen ?? true }

    /// - Parameter transactionsExpire: then there is only a minute to deliver one, and no way to bump it.
    func engineSettings(caller: String, transactionsExpire: Bool) -> EngineSettings {
        var settings = EngineSettings(
            caller: caller, requiresID: requiresID, bumps: bumps && !transactionsExpire,
            resendAfter: transactionsExpire ? min(resendAfter, .seconds(2)) : resendAfter, bumpAfter: bumpAfter,
            stuckAfter: stuckAfter, screens: screening != nil)
        settings.allowsEqualTransfers = allowsEqualTransfers
        return settings
    }
}

/// Keeps a signer inside a command from continuing earlier payments, until a person has agreed to pay.
package final class SendingGate: Sendable {
    private let opened = Atomic(false)

    package init() {}

    var isOpen: Bool { opened.load(ordering: .acquiring) }

    /// Lets the signer sign and send the journal's open payments.
    @Sendable package func open() { opened.store(true, ordering: .releasing) }
}
