// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
import SecretMemory
package import Session

extension CallerKey {
    /// Creates a key in `NAME.pem`, which must not exist.
    package static func create(_ name: String, in session: any ToolSession) throws -> CallerKey {
        let key = try CallerKey(name: name)
        try key.save(in: session)
        return key
    }

    /// Writes the key to `NAME.pem`, which must not exist.
    package func save(in session: any ToolSession) throws { try save(to: "\(name).pem", in: session) }

    /// Writes the key to a file, which must not exist.
    package func save(to path: String, in session: any ToolSession) throws {
        try pem().withBytes {
            try FileBatch.write($0, to: path, mode: 0o600, force: false, remarkingOn: session.reporter)
        }
    }
}
