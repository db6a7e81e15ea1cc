// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// The enclave's state and its history: a value without a clock or side effects.
struct EnclaveStateMachine {
    private(set) var phase: Phase = .waitingForBootInstruction

    /// The states entered so far, oldest first. Replacing a manifest adds no entry.
    private(set) var history: [EnclaveInfo.StateEntry]

    /// - Parameter now: milliseconds since 1970, UTC.
    init(startedAt now: Int64) {
        history = [EnclaveInfo.StateEntry(phase: .waitingForBootInstruction, enteredAt: now)]
    }

    /// Checks that the current state permits an operation.
    ///
    /// - Throws: ``EnclaveError/Code/wrongState`` with the states that permit it.
    func admit<Request, Result>(_ operation: EnclaveOperation<Request, Result>) throws(EnclaveError) {
        guard operation.phases.contains(phase) else {
            throw EnclaveError(wrongState: phase, allowed: operation.phases)
        }
    }

    /// Moves to a state that the table allows.
    ///
    /// - Throws: ``EnclaveError/Code/internalFailure`` if the table does not allow it; the state is then unchanged.
    mutating func enter(_ next: Phase, at now: Int64) throws(EnclaveError) {
        guard PhaseTable.successors(of: phase).contains(next) else { throw EnclaveError(.internalFailure) }
        if next != phase { history.append(EnclaveInfo.StateEntry(phase: next, enteredAt: now)) }
        phase = next
    }
}
