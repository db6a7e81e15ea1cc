// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Primitives
package import SecretMemory

// Translates errors of the layers below into this library's error. Their results may be secrets, so each function wraps
// one call, instead of a `do` block around many.

extension QuorumError {
    /// The matching error of this library; missing memory is always ``QuorumError/memory(_:)``.
    init(_ error: PrimitiveError) {
        switch error {
        case .memory(let reason): self = .memory(reason)
        default: self = .primitive(error)
        }
    }
}

/// Runs a call of the primitives.
package func primitive<Result: ~Copyable>(
    _ body: () throws(PrimitiveError) -> Result
) throws(QuorumError) -> Result {
    do throws(PrimitiveError) {
        return try body()
    } catch {
        throw QuorumError(error)
    }
}

extension SecretSupply {
    /// Zeroed memory, or ``QuorumError/memory(_:)``.
    package func secret(_ count: Int) throws(QuorumError) -> SecretBytes {
        do throws(SecretMemoryError) {
            return try take(count)
        } catch {
            throw .memory(error)
        }
    }
}

extension EntropySource {
    /// Fills a secret with fresh bytes.
    func refill(_ secret: inout SecretBytes) throws(QuorumError) {
        do throws(PrimitiveError) {
            try draw(into: &secret)
        } catch {
            throw QuorumError(error)
        }
    }

    /// Fresh bytes that are published: nonces and salts.
    package func published(_ count: Int) throws(QuorumError) -> [UInt8] {
        try primitive { () throws(PrimitiveError) in try bytes(count) }
    }
}
