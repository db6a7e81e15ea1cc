// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
package import SecretMemory

extension RedactedText {
    /// Copies a secret into a request.
    package init(_ secret: borrowing SecretBytes) {
        self.init(secret.withBytes { secret in secret.indices.map { secret[$0] } })
    }
}
