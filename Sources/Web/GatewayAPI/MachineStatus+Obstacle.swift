// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

extension MachineStatus {
    /// Why the server signs nothing, even with the key and valid rules.
    package var obstacle: RequestError? {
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
