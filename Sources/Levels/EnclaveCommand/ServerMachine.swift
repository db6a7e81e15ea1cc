// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
package import EnclaveCore
package import Logging
package import Quorum

/// What only the executable of a server contains.
package protocol ServerMachine {
    /// PCR0 to PCR3. They need no identity, so that a package can ship them.
    static func registers(of executable: RunningExecutable, level: ServerLevel) throws(StartFailure) -> [[UInt8]]

    /// Reads the identity. The process is protected, and its sandbox is still open.
    init(_ settings: ServerSettings) throws(StartFailure)

    /// The module that attests with the identity.
    func securityModule(for executable: RunningExecutable) throws(StartFailure) -> any SecurityModule

    /// Opens, locks and reads the state, before the sandbox closes.
    func openState(logger: Logger) throws(StartFailure) -> any StateStore
}
