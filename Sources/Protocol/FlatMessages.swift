// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A message of a signature, which codes its fields without keyed containers. Those look up generic types at run time,
/// for each field, which shows in the cost of a signature under rules. The bytes are the same as with them.
package protocol FlatMessage: Codable, Sendable {
    /// Reads the fields in order.
    init(fields: BinaryDecoder) throws(FrameError)
    /// Writes the fields in order.
    func write(fields: BinaryEncoder) throws
}

extension RequestHead: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(
            identifier: fields.readInteger(UInt64.self), deadlineMilliseconds: fields.readInteger(UInt32.self),
            requestIdentifier: fields.readString())
    }

    package func write(fields: BinaryEncoder) {
        fields.append(identifier)
        fields.append(deadlineMilliseconds)
        fields.append(requestIdentifier)
    }
}

extension WalletRequest: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(
            fields.readWord(), body: fields.readOptionalSecret(),
            largeBody: fields.readOptionalBytes(), context: fields.readOptionalFlat())
    }

    package func write(fields: BinaryEncoder) throws {
        fields.append(call.rawValue)
        fields.append(optional: body) { fields.append($0) }
        fields.append(optional: largeBody) { fields.append($0) }
        try fields.append(optional: context, fields.write(flat:))
    }
}

extension WalletResult: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        (answer, usesKey) = (Array(try fields.readBytes()), try fields.readBool())
        (refusal, decision) = try (fields.readOptional(), fields.readOptionalFlat())
        rehearsed = try fields.readOptional()
        (paymentID, list) = try (fields.readOptionalText(), fields.readOptionalText())
        payer = try fields.readOptionalText()
        chainID = try fields.readOptionalText()
    }

    package func write(fields: BinaryEncoder) throws {
        fields.append(answer)
        fields.append(presence: usesKey)
        try fields.append(optional: refusal, fields.write)
        try fields.append(optional: decision, fields.write(flat:))
        try fields.append(optional: rehearsed, fields.write)
        for text in [paymentID, list, payer, chainID] { fields.append(optional: text) { fields.append($0) } }
    }
}

extension BatchResult: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        var outcomes: [Outcome] = []
        for _ in 0..<(try fields.readCount()) { outcomes.append(try fields.readFlat()) }
        try self.init(outcomes: outcomes, refusal: fields.readOptional(), decision: fields.readOptionalFlat())
    }

    package func write(fields: BinaryEncoder) throws {
        fields.append(UInt32(outcomes.count))
        for outcome in outcomes { try fields.write(flat: outcome) }
        try fields.append(optional: refusal, fields.write)
        try fields.append(optional: decision, fields.write(flat:))
    }
}

extension BatchResult.Outcome: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(result: fields.readOptionalFlat(), failure: fields.readOptional())
    }

    package func write(fields: BinaryEncoder) throws {
        try fields.append(optional: result, fields.write(flat:))
        try fields.append(optional: failure, fields.write)
    }
}

extension Decision: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        (caller, rule, chain) = try (fields.readOptionalText(), fields.readOptionalText(), fields.readOptionalText())
        (operation, receipt) = try (fields.readOptionalBytes(), fields.readOptionalFlat())
        lacksGrant = try fields.readPresence() ? fields.readBool() : nil
        (fixedHash, flexibleID) = try (fields.readOptionalBytes(), fields.readOptionalText())
        slot = try fields.readOptionalBytes()
        isApproved = try fields.readPresence() ? fields.readBool() : nil
    }

    package func write(fields: BinaryEncoder) throws {
        for text in [caller, rule, chain] { fields.append(optional: text) { fields.append($0) } }
        fields.append(optional: operation) { fields.append($0) }
        try fields.append(optional: receipt, fields.write(flat:))
        fields.append(optional: lacksGrant) { fields.append(presence: $0) }
        fields.append(optional: fixedHash) { fields.append($0) }
        fields.append(optional: flexibleID) { fields.append($0) }
        fields.append(optional: slot) { fields.append($0) }
        fields.append(optional: isApproved) { fields.append(presence: $0) }
    }
}

extension CallContext: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(
            authorization: fields.readOptionalText(), target: fields.readString(), needsCaller: fields.readBool(),
            lastEntry: fields.readOptionalBytes())
        approvals = try fields.readOptional()
    }

    package func write(fields: BinaryEncoder) throws {
        fields.append(optional: authorization) { fields.append($0) }
        fields.append(target)
        fields.append(presence: needsCaller)
        fields.append(optional: lastEntry) { fields.append($0) }
        try fields.append(optional: approvals, fields.write)
    }
}

extension Receipt: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(
            run: Array(fields.readBytes()), number: fields.readInteger(UInt64.self), hash: Array(fields.readBytes()),
            signature: Array(fields.readBytes()), nonce: fields.readOptionalBytes())
    }

    package func write(fields: BinaryEncoder) {
        fields.append(run)
        fields.append(number)
        fields.append(hash)
        fields.append(signature)
        fields.append(optional: nonce) { fields.append($0) }
    }
}

extension BinaryDecoder {
    fileprivate func readOptionalBytes() throws(FrameError) -> [UInt8]? {
        try readPresence() ? Array(readBytes()) : nil
    }

    fileprivate func readOptionalFlat<Value: FlatMessage>() throws(FrameError) -> Value? {
        try readPresence() ? readFlat() : nil
    }

    fileprivate func readOptionalText() throws(FrameError) -> String? { try readPresence() ? readString() : nil }

    fileprivate func readOptional<Value: Decodable>() throws(FrameError) -> Value? {
        try readPresence() ? decode(Value.self) : nil
    }

    fileprivate func readWord<Word: RawRepresentable<String>>() throws(FrameError) -> Word {
        guard let word = Word(rawValue: try readString()) else { throw .malformed }
        return word
    }

    fileprivate func readOptionalSecret() throws(FrameError) -> SecretField? {
        try readPresence() ? readSecretField() : nil
    }
}
