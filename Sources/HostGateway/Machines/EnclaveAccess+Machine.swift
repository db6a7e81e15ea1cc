// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

extension EnclaveAccess {
    /// Lets a server do a task on its stored state.
    ///
    /// - Throws: ``Refusal``, and what ``ask(_:_:requestIdentifier:)`` throws.
    @discardableResult
    func askMachine(_ task: MachineRequest.Task, _ json: [UInt8], requestIdentifier: String) async throws -> [UInt8] {
        try await answer(of: .machine, MachineRequest(task, json: json), requestIdentifier: requestIdentifier)
    }
}

extension EnclaveInfo {
    /// nil on other levels than the server's.
    var machineStatus: MachineStatus? { machine.flatMap { try? MachineStatus(text: $0) } }
}

extension MachineStatus {
    /// Why the server signs nothing, even with the key and valid rules.
    var obstacle: RequestError? {
        if !isWritable {
            return RequestError(.stateUnwritable, message: problem ?? "The enclave cannot write its state file.")
        }
        guard awaitsFloor else { return nil }
        return RequestError(
            .floorUnknown,
            message: "The enclave has restarted, and may have missed a freeze. Start a peer, or run renclave unlock.")
    }
}

extension MachineStatus.Stored {
    /// Whether a freeze of this version would raise its floor.
    func lacksFreeze(of void: Int64) -> Bool { isFrozen ? void > rulesVersion : void >= rulesVersion }

    /// Whether another machine knows newer rules, or a higher freeze.
    func hasLowerFloor(than other: Self) -> Bool {
        other.isFrozen ? lacksFreeze(of: other.rulesVersion) : other.rulesVersion > rulesVersion
    }
}
