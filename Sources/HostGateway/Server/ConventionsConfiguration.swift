// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats
import HTTPTypes
import NIOCore

/// The configuration that all connections share.
struct ConventionsConfiguration: Sendable {
    /// The maximum length of a request's header block, in bytes.
    static let headerBytes = 16 * 1024
    /// The maximum number of header fields of a request.
    static let headerFields = 100
    /// The longest body that is copied behind its head.
    private static let copiedBytes = 8 * 1024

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
    /// part that is written by itself costs more than its bytes. Only a long body follows as `rest`.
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
        hasBody: Bool
    ) -> (first: ByteBuffer, rest: ByteBuffer?) {
        let (body, date) = (answer.body, date.value())
        let status = answer.status.code == 200 ? "200 OK" : "\(answer.status.code) \(answer.status.reasonPhrase)"
        var more = connection.map { "\r\nConnection: \($0)" } ?? ""
        for (name, value) in fields { more += "\r\n\(name): \(value)" }
        // The literals, the date and the length take less than 160 bytes.
        let texts = status.utf8.count + answer.contentType.utf8.count + requestIdentifier.utf8.count + more.utf8.count
        let isCopied = hasBody && body.readableBytes <= Self.copiedBytes
        let room = 160 + texts + (isCopied ? body.readableBytes : 0)
        var bytes = ByteBufferAllocator().buffer(capacity: room)
        bytes.writeWithOutputRawSpan(minimumWritableBytes: room) { output in
            output.append(literal: "HTTP/1.1 ")
            output.append(text: status)
            output.append(literal: "\r\nContent-Type: ")
            output.append(text: answer.contentType)
            output.append(literal: "\r\nContent-Length: ")
            output.append(digitsOf: UInt64(body.readableBytes))
            output.append(literal: "\r\nCache-Control: no-store\r\nX-Request-Id: ")
            output.append(text: requestIdentifier)
            output.append(literal: "\r\nDate: ")
            output.append(text: date)
            output.append(text: more)
            output.append(literal: "\r\n\r\n")
            if isCopied { output.append(bytes: body.readableBytesUInt8Span) }
        }
        return (bytes, hasBody && !isCopied ? body : nil)
    }
}
