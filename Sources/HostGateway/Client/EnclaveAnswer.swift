// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import Protocol

/// An answer of the enclave: its payload, and the unchanged bytes of its secret fields.
struct EnclaveAnswer: Sendable {
    private let payload: Payload
    private let secrets: ByteBuffer

    init(_ payload: Payload, secrets: ByteBuffer = ByteBuffer()) {
        self.payload = payload
        self.secrets = secrets
    }

    /// The result of the operation that was asked for.
    ///
    /// - Throws: ``EnclaveCallError/wrongAnswer`` if the answer is for another operation.
    func result<Request, Value>(of operation: EnclaveOperation<Request, Value>) throws(EnclaveCallError) -> Value {
        guard let result = try? payload.result(of: operation) else { throw .wrongAnswer }
        return result
    }

    /// The same for a flat result.
    func result<Request, Value: FlatMessage>(
        of operation: EnclaveOperation<Request, Value>
    ) throws(EnclaveCallError) -> Value {
        guard let result = try? payload.result(of: operation) else { throw .wrongAnswer }
        return result
    }

    /// The bytes of a secret field of the result.
    func bytes(of field: SecretField) -> [UInt8] {
        secrets.getBytes(at: secrets.readerIndex + field.offset, length: field.count) ?? []
    }
}

extension EnclaveAnswer: CustomStringConvertible, CustomReflectable {
    var description: String { "EnclaveAnswer" }
    var customMirror: Mirror { Mirror(self, children: []) }
}
