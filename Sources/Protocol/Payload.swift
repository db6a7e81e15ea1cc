// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The part of a request or reply that only its operation can read: a tag and its fields.
///
/// An outgoing value is encoded with its message; an incoming one is decoded once its operation is known.
package struct Payload: Sendable {
    private enum Content: Sendable {
        case value(@Sendable (BinaryEncoder) throws(FrameError) -> Void)
        case received(Fields)
    }

    /// The bytes of the fields, and how to read them.
    private struct Fields: Sendable {
        let plain: [UInt8]
        let start: Int
        let secretCount: Int
    }

    /// Not the tag of any operation.
    private static let refusedTag: UInt8 = 0

    /// The operation's tag for requests, the result's tag for replies.
    package let tag: UInt8
    private let content: Content

    private init<Value: Encodable & Sendable>(_ tag: UInt8, _ value: Value) {
        self.tag = tag
        content = .value { encoder throws(FrameError) in try encoder.encode(value, as: .open) }
    }

    // MARK: To be sent

    /// A request.
    package init<Request, Result>(_ operation: EnclaveOperation<Request, Result>, request: Request) {
        self.init(operation.tag, request)
    }

    /// The result that answers a request.
    package init<Request, Result>(_ operation: EnclaveOperation<Request, Result>, result: Result) {
        self.init(operation.resultTag, result)
    }

    /// The refusal that answers a request.
    package init(refusal: EnclaveError) {
        self.init(Self.refusedTag, refusal)
    }

    /// Writes the tag and fields; a received payload cannot be forwarded.
    func write(to encoder: BinaryEncoder) throws(FrameError) {
        guard case .value(let write) = content else { throw .malformed }
        encoder.append(tag)
        try write(encoder)
    }

    // MARK: Received

    /// The rest of a message after its head.
    ///
    /// - Parameter secretCount: the length of the secret part, which the fields must cover exactly.
    init(from decoder: BinaryDecoder, secretCount: Int) throws(FrameError) {
        tag = try decoder.readInteger(UInt8.self)
        content = .received(Fields(plain: decoder.bytes, start: decoder.position, secretCount: secretCount))
    }

    /// Reads the fields of a request whose tag is the operation's.
    ///
    /// - Throws: ``FrameError/malformed``.
    package func request<Request, Result>(of operation: EnclaveOperation<Request, Result>) throws(FrameError) -> Request
    {
        try read(Request.self, tag: operation.tag, passesOver: false)
    }

    /// Reads the result of an operation. Fields that a later enclave added are skipped.
    ///
    /// - Throws: ``FrameError/malformed``, also for the result of another operation.
    package func result<Request, Result>(of operation: EnclaveOperation<Request, Result>) throws(FrameError) -> Result {
        try read(Result.self, tag: operation.resultTag, passesOver: true)
    }

    /// The refusal, if the answer is one.
    ///
    /// - Throws: ``FrameError/malformed``.
    package var refusal: EnclaveError? {
        get throws(FrameError) {
            tag == Self.refusedTag ? try read(EnclaveError.self, tag: tag, passesOver: true) : nil
        }
    }

    private func read<Value: Decodable>(
        _ type: Value.Type, tag expected: UInt8, passesOver: Bool
    ) throws(FrameError) -> Value {
        let decoder = try decoder(for: expected, passesOver: passesOver)
        let value = try decoder.decode(type)
        try decoder.finish()
        return value
    }

    private func decoder(for expected: UInt8, passesOver: Bool) throws(FrameError) -> BinaryDecoder {
        guard tag == expected else { throw .malformed }
        let fields = try fields()
        return BinaryDecoder(
            fields.plain, from: fields.start, secretCount: fields.secretCount, as: .open, passesOver: passesOver
        )
    }

    /// The fields of a payload, received or to be sent.
    private func fields() throws(FrameError) -> Fields {
        switch content {
        case .received(let fields): return fields
        case .value(let write):
            let encoder = BinaryEncoder()
            try write(encoder)
            return Fields(plain: encoder.bytes, start: 0, secretCount: encoder.secretCount)
        }
    }
}

// MARK: The same, but faster, where a message is known to be flat

extension Payload {
    private init(_ tag: UInt8, flat message: some FlatMessage) {
        self.tag = tag
        content = .value { encoder throws(FrameError) in
            try encoder.encode(as: .open) { try encoder.write(flat: message) }
        }
    }

    /// A request.
    package init<Request: FlatMessage, Result>(_ operation: EnclaveOperation<Request, Result>, request: Request) {
        self.init(operation.tag, flat: request)
    }

    /// The result that answers a request.
    package init<Request, Result: FlatMessage>(_ operation: EnclaveOperation<Request, Result>, result: Result) {
        self.init(operation.resultTag, flat: result)
    }

    /// Reads the fields of a request.
    package func request<Request: FlatMessage, Result>(
        of operation: EnclaveOperation<Request, Result>
    ) throws(FrameError) -> Request {
        try readFlat(tag: operation.tag, passesOver: false)
    }

    /// Reads the result of an operation.
    package func result<Request, Result: FlatMessage>(
        of operation: EnclaveOperation<Request, Result>
    ) throws(FrameError) -> Result {
        try readFlat(tag: operation.resultTag, passesOver: true)
    }

    private func readFlat<Value: FlatMessage>(tag: UInt8, passesOver: Bool) throws(FrameError) -> Value {
        let decoder = try decoder(for: tag, passesOver: passesOver)
        let value: Value = try decoder.readFlat()
        try decoder.finish()
        return value
    }
}

extension Payload: Equatable {
    /// Whether two payloads have the same bytes.
    package static func == (one: Payload, other: Payload) -> Bool {
        guard one.tag == other.tag, let one = try? one.fields(), let other = try? other.fields()
        else { return false }
        return one.secretCount == other.secretCount && one.plain[one.start...] == other.plain[other.start...]
    }
}
