// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The request of a call: the gateway reads it and clients write it, with the same fields.
package protocol BodyOfCall: Sendable {
    /// Reads a body.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    init(_ bytes: [UInt8]) throws(RequestError)
    /// Writes the fields of a body.
    func write(to object: inout JSONObject)
    /// How many bytes to reserve for the body. A secret must not be moved, because that would leave a copy in memory.
    var capacity: Int { get }
}

extension BodyOfCall {
    /// Most bodies are short.
    package var capacity: Int { 512 }

    /// The body in JSON.
    package var json: [UInt8] {
        var object = JSONObject(capacity: capacity)
        write(to: &object)
        return object.finished()
    }
}
