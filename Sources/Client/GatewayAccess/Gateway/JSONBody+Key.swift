// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Quorum

extension JSONBody {
    /// A public key in an answer.
    package func key(_ field: Field<Bytes>) throws(RequestError) -> QuorumPublicKey {
        do {
            return try QuorumPublicKey(self[field])
        } catch let error as RequestError {
            throw error
        } catch {
            throw RequestError(.badPublicKey, field: field.name, message: "\(field.name) is not a valid public key.")
        }
    }
}
