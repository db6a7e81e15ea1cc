// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
import PaymentEngine
package import PaymentJournal
package import SignerClient
import Synchronization

/// How the signer sends transactions, and looks after them.
package struct SendingOptions: Sendable {
    /// nil keeps the journal in memory.
    package var state: JournalLocation?
    /// Where the signer remembers the newest version of the rules, if the journal has no folder.
    package var rulesDirectory: String?
    /// Where a service keeps its copy of the audit log; nil for no copy.
    package var copyDirectory: String?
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
    /// Set in a command's signer, which signs only what it's given. A service continues all open payments at once.
    var gate: SendingGate?
    /// If set, it must allow each payment, and the signer signs nothing else.
    package var screening: ScreeningProgram?
    /// A running signer that sends for the wallet of a sweep's top-ups, so that this one must request them there.
    package var topUpSigner: SignerClient?
    /// Opens the audit log at the signer's gateway.
    package var log: (@Sendable (GatewayClient) -> PaymentLog)?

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
        settings.continuesAllPayments = gate == nil
        return settings
    }
}

/// Keeps a signer inside a command from working on open payments, until a person has agreed to pay.
final class SendingGate: Sendable {
    private let opened = Atomic(false)

    var isOpen: Bool { opened.load(ordering: .acquiring) }

    func open() { opened.store(true, ordering: .releasing) }
}
