// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CPrimitives
import CSodium
import SecretMemory

/// Initializes libcrypto and libsodium for use with secrets.
package enum CryptoLibraries {
    /// Initializes both, once for the process. libcrypto uses no configuration file, a locked heap for secrets, and
    /// zeroes all other memory when it is freed.
    ///
    /// Every primitive initializes what it uses; call this only to detect a failure early. Nothing may use libcrypto
    /// before: memory allocated by then would not be zeroed, so the initialization fails.
    ///
    /// - Throws: ``PrimitiveError/memory(_:)`` if the heap could not be locked, ``PrimitiveError/failed``.
    package static func start() throws(PrimitiveError) {
        guard sodium_init() >= 0 else { throw .failed }
        try demand(renclave_start_libcrypto())
    }

    /// Throws the error for an outcome.
    ///
    /// - Throws: ``PrimitiveError`` for anything but `done`. `malformed` and `refused` are verdicts, which callers must
    ///   handle first if they can occur.
    static func demand(_ outcome: renclave_outcome) throws(PrimitiveError) {
        switch outcome {
        case .done: return
        case .badScalar: throw .scalarOutOfRange
        case .badPoint: throw .badPoint
        case .notLocked: throw .memory(.notLocked(bytes: Int(renclave_locked_heap_bytes), errno: 0))
        case .failed, .malformed, .refused: throw .failed
        }
    }
}
