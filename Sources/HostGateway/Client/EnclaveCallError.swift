// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why a call to the enclave has no answer.
package enum EnclaveCallError: Error, Equatable, Sendable {
    /// There is no connection, or it broke before the answer.
    case unavailable
    /// The enclave did not answer within the call's deadline.
    case timedOut
    /// Too much data is waiting to be sent to the enclave.
    case busy
    /// The request is too large for the enclave.
    case tooLarge
    /// The enclave's answer does not match the call.
    case wrongAnswer
}
