// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOCore

/// The configuration that all connections share.
struct ConventionsConfiguration: Sendable {
    /// The maximum length of a request's header block, in bytes.
    static let headerBytes = 16 * 1024
    /// The maximum number of header fields of a request.
    static let headerFields = 100

    /// For a whole request, from its head to the end of its answer.
    let timeout: TimeAmount
    /// `MAX_BODY_BYTES`.
    let bodyLimit: Int
    let identifiers: RequestIdentifier
    private let date = DateHeader()

    init(timeout: TimeAmount, bodyLimit: Int, identifiers: RequestIdentifier) {
        self.timeout = timeout
        self.bodyLimit = bodyLimit
        self.identifiers = identifiers
    }

    /// The bytes of an answer, with the headers that every answer has. Head and body are in one buffer, because each
    /// part that is written by itself costs more than its bytes.
    ///
    /// - Parameters:
    ///   - fields: more headers.
    ///   - connection: the value of `Connection`, if the client needs one.
    ///   - hasBody: false for the answer to `HEAD`.
    func bytes(
        of answer: Answer,
        requestIdentifier: String,
        fields: [(name: String, value: String)],
        connection: String?,
        hasBody: Bool,
        _ allocator: ByteBufferAllocator
    ) -> ByteBuffer {
        let count = answer.body.readableBytes
        var bytes = allocator.buffer(capacity: 256 + (hasBody ? count : 0))
        bytes.writeStaticString("HTTP/1.1 ")
        if answer.status.code == 200 {
            bytes.writeStaticString("200 OK")
        } else {
            bytes.writeString("\(answer.status.code) \(answer.status.reasonPhrase)")
        }
        bytes.writeStaticString("\r\nContent-Type: ")
        bytes.writeString(answer.contentType)
        bytes.writeStaticString("\r\nContent-Length: ")
        bytes.writeString(String(count))
        bytes.writeStaticString("\r\nCache-Control: no-store\r\nX-Request-Id: ")
        bytes.writeString(requestIdentifier)
        bytes.writeStaticString("\r\nDate: ")
        bytes.writeString(date.value())
        if let connection {
            bytes.writeStaticString("\r\nConnection: ")
            bytes.writeString(connection)
        }
        for (name, value) in fields { bytes.writeString("\r\n\(name): \(value)") }
        bytes.writeStaticString("\r\n\r\n")
        if hasBody { bytes.writeImmutableBuffer(answer.body) }
        return bytes
    }
}
