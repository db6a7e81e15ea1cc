// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension MemberRecord: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(alias: fields.readString(), publicKey: Array(fields.readBytes()))
    }

    package func write(fields: BinaryEncoder) {
        fields.append(alias)
        fields.append(publicKey)
    }
}

extension GenesisBootRequest: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(
            namespaceName: fields.readString(), namespaceNonce: fields.readInteger(UInt32.self),
            manifestMembers: fields.readList(fields.readFlat), manifestThreshold: fields.readInteger(UInt32.self),
            shareMembers: fields.readList(fields.readFlat), shareThreshold: fields.readInteger(UInt32.self),
            pivotHash: fields.readOptionalBytes(), pivotArguments: fields.readList(fields.readString),
            recoveryKey: fields.readOptionalBytes(), nonce: fields.readOptionalBytes(),
            isForQuorumOS: fields.readLater(fields.readBool))
    }

    package func write(fields: BinaryEncoder) throws {
        fields.append(namespaceName)
        fields.append(namespaceNonce)
        try fields.append(list: manifestMembers, fields.write(flat:))
        fields.append(manifestThreshold)
        try fields.append(list: shareMembers, fields.write(flat:))
        fields.append(shareThreshold)
        fields.append(optional: pivotHash) { fields.append($0) }
        fields.append(list: pivotArguments) { fields.append($0) }
        for bytes in [recoveryKey, nonce] { fields.append(optional: bytes) { fields.append($0) } }
        try fields.append(later: isForQuorumOS, fields.append(presence:))
    }
}

extension GenesisAnswer.EncryptedShare: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(
            member: fields.readFlat(), ciphertext: Array(fields.readBytes()), shareHash: Array(fields.readBytes()))
    }

    package func write(fields: BinaryEncoder) throws {
        try fields.write(flat: member)
        fields.append(ciphertext)
        fields.append(shareHash)
    }
}

extension GenesisAnswer: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(
            quorumPublicKey: Array(fields.readBytes()), ephemeralKey: Array(fields.readBytes()),
            manifestEnvelope: Array(fields.readBytes()), manifestHash: Array(fields.readBytes()),
            threshold: fields.readInteger(UInt32.self), encryptedShares: fields.readList(fields.readFlat),
            commitments: fields.decode(CommitmentsText.self), genesisOutput: Array(fields.readBytes()),
            recoveryWrappedKey: fields.readOptionalBytes(), attestationDocument: fields.readOptionalBytes())
    }

    package func write(fields: BinaryEncoder) throws {
        for bytes in [quorumPublicKey, ephemeralKey, manifestEnvelope, manifestHash] { fields.append(bytes) }
        fields.append(threshold)
        try fields.append(list: encryptedShares, fields.write(flat:))
        // Not `write(flat:)`, because commitments have another form in version 1.
        try fields.write(commitments)
        fields.append(genesisOutput)
        for bytes in [recoveryWrappedKey, attestationDocument] { fields.append(optional: bytes) { fields.append($0) } }
    }
}

extension CommitmentsText: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) { self.init(json: Array(try fields.readBytes())) }
    package func write(fields: BinaryEncoder) { fields.append(json) }
}

extension ExportKeyRequest: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(
            manifestEnvelope: Array(fields.readBytes()), document: Array(fields.readBytes()),
            succession: fields.readLater(fields.readFlat))
    }

    package func write(fields: BinaryEncoder) throws {
        fields.append(manifestEnvelope)
        fields.append(document)
        try fields.append(later: succession, fields.write(flat:))
    }
}

extension ExportedKey: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        try self.init(
            ciphertext: Array(fields.readBytes()), signature: Array(fields.readBytes()),
            rules: fields.readLater(fields.readBytes).map(Array.init))
    }

    package func write(fields: BinaryEncoder) throws {
        fields.append(ciphertext)
        fields.append(signature)
        try fields.append(later: rules, mayBeLost: true) { fields.append($0) }
    }
}

extension InjectKeyRequest: FlatMessage {
    package init(fields: BinaryDecoder) throws(FrameError) {
        let key = try ExportedKey(fields: fields)
        self.init(ciphertext: key.ciphertext, signature: key.signature, rules: key.rules)
    }

    package func write(fields: BinaryEncoder) throws {
        try ExportedKey(ciphertext: ciphertext, signature: signature, rules: rules).write(fields: fields)
    }
}

extension BinaryEncoder {
    fileprivate func append<Element>(list: [Element], _ write: (Element) throws -> Void) rethrows {
        openArray(count: list.count)
        try list.forEach(write)
    }
}

extension BinaryDecoder {
    fileprivate func readList<Element>(_ read: () throws(FrameError) -> Element) throws(FrameError) -> [Element] {
        // No room is reserved: the count is only a claim.
        var list: [Element] = []
        for _ in 0..<(try readCount()) { list.append(try read()) }
        return list
    }
}
