// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import CommandKit
package import Session
import SignerClient

extension CommandSession {
    /// Asks the signer in `RENCLAVE_SIGNER` up to when it has a copy of the audit log.
    ///
    /// - Returns: milliseconds since 1970; nil if the variable names no signer.
    package func timeOfNamedSignersCopy() async -> Result<Int64, CommandFailure>? {
        guard let url = environment(SignerURLOptions.variable), !url.isEmpty else { return nil }
        do throws(CommandFailure) {
            let signer = try RemoteSigner(url: url, from: SignerURLOptions.variable, in: self)
            return .success(try await signer.timeOfLogCopy())
        } catch {
            return .failure(error)
        }
    }
}
