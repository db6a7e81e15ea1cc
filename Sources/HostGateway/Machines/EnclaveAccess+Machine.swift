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

extension MachineStatus.Stored {
    /// Whether another machine knows newer rules, or an open freeze that this one doesn't.
    func isBehind(_ other: Self) -> Bool {
        guard freezes.merging(other.freezes).open.allSatisfy(freezes.open.contains) else { return true }
        guard let theirs = other.freezes.openVoidedVersion else { return other.rulesVersion > rulesVersion }
        guard let own = freezes.openVoidedVersion else { return theirs >= rulesVersion }
        return theirs > own
    }
}
