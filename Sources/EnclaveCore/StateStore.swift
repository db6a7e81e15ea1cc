// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol
package import Quorum
package import Rules

/// Keeps an enclave's state over a restart. Only a server has one, and no other executable contains one.
///
/// Whatever it stores is on the disk when the call returns. A write that fails throws
/// ``EnclaveError/Code/stateUnwritable``, and stops all signing until a later one succeeds.
package protocol StateStore: AnyObject, Sendable {
    /// Starts its work, before the enclave serves.
    func begin(with enclave: Enclave) throws
    /// Stores the exact counts, after the enclave has served its last call.
    func end(with enclave: Enclave)

    /// Refuses a manifest that does not fit the state.
    ///
    /// - Parameter manifest: nil for a genesis.
    func admit(_ manifest: CheckedManifest?) throws(EnclaveError)
    /// Adds what is stored to holdings that have just got the key.
    func restore(into holdings: inout Holdings, _ clocks: () -> Clocks) throws(EnclaveError)
    /// What the state has about freezes.
    var freezes: FreezeLog { get }
    /// Adds to what the next ``store(_:)`` writes, while the enclave is locked.
    func learn(_ freezes: FreezeLog)
    /// Whether the members have removed this machine.
    var isRemoved: Bool { get }
    /// Stores manifests, rules, floor and freezes, if they have changed.
    func store(_ holdings: Holdings) throws(EnclaveError)

    /// Refuses while no signature may leave.
    func requireFitToSign() throws(RequestError)
    /// Drops the grant if the machine has stood still for too long. It comes before every use of the grant.
    func review(_ grant: inout Grant?, _ now: Clocks)
    /// Raises the counts of a new grant to those of one that this machine has lost.
    func applyLostCounts(to grant: inout Grant?, _ now: Clocks)
    /// Stores the grant with its exact counts, or that the run has none.
    func store(_ grant: Grant?, _ now: Clocks) throws(EnclaveError)
    /// Makes sure that a start after a crash counts a reservation, which the grant's ledger already has.
    func cover(
        _ reservation: Ledger.Reservation, of budgets: [Budget], in grant: Grant?, _ now: Clocks)
        throws(EnclaveError)

    /// What is stored.
    func status(of holdings: Holdings, _ now: Clocks) -> MachineStatus
    /// Does a task, and returns the signed status as JSON.
    func perform(_ request: MachineRequest, in enclave: Enclave) throws -> [UInt8]
}
