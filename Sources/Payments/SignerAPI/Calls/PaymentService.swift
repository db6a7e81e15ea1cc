// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The calls about payments, with their types. A signer implements them, and so does the client of a running one.
package protocol PaymentService: Sendable {
    /// If this returns, the payment is signed, has ended, or continues by itself. A repeat gets the first payment.
    func pay(_ order: PaymentOrder) async throws -> ReportedPayment
    /// The newest first.
    func list(_ selection: PaymentSelection) async throws -> ListedPayments
    /// - Parameter name: a payment ID, or the ID of one of its transactions.
    func show(_ name: String) async throws -> ReportedPayment
    /// Cancels a payment, or begins to.
    func cancel(_ name: String) async throws -> ReportedPayment
    /// Pays nothing.
    func check(_ list: ListToCheck) async throws -> CheckedList
    /// Records which rows of a list are still to come.
    func announce(_ list: AnnouncedList) async throws -> StoredAnnouncement
    /// Signs nothing, so a row that is already signed stays as it is.
    func cancel(_ list: ListToCancel) async throws -> CancelledList
    /// Holds waiting rows, and takes them out of what approvers see of their list.
    func remove(_ rows: RemovedRows) async throws -> ListedPayments
    /// Starts a job that sweeps deposits. While that runs, the same order gets the same job.
    func sweep(_ order: SweepOrder) async throws -> SweepProgress
    /// Doesn't wait for news.
    func progress(ofSweep id: String, _ selection: SweepSelection) async throws -> SweepProgress

    /// Lets the signer accept new IDs again.
    func confirm(_ order: ConfirmationOrder) async throws -> ConfirmedAddresses
    /// Stops the signer, and imports a part of the audit log.
    func recover(_ step: RecoveryStep) async throws -> RecoveryProgress
    /// Reports a node's failure for each balance, instead of throwing.
    func balances() async throws -> BalanceList
}
