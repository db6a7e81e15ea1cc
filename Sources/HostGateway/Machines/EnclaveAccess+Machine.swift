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
        if isRemoved { return RequestError(.unlistedMachine, message: "The members have removed this machine.") }
        if !isWritable {
            return RequestError(.stateUnwritable, message: problem ?? "The enclave cannot write its state file.")
        }
        guard awaitsFloor else { return nil }
        return RequestError(
            .floorUnknown,
            message: "The enclave has restarted and may have missed a freeze. Start a peer, or run renclave unlock.")
    }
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
