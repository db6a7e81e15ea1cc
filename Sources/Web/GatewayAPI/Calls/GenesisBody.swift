// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

/// The request of `POST /enclave/genesis-boot`, in either of its forms.
package struct GenesisBody: Sendable {
    package let request: GenesisBootRequest
    private let isEnvelope: Bool
    private let hasOneThreshold: Bool
    /// The paths of members that use `member_alias` instead of `alias`, such as `share_members[3]`.
    private let renamedMembers: Set<String>

    private typealias Common = GenesisBoot.Common

    /// Reads a body. One with the field `parameters` is an envelope.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        let body = try JSONBody(bytes, GenesisBoot.call.request)
        let (flat, envelope) = (GenesisBoot.Flat.keys, GenesisBoot.Envelope.keys)
        isEnvelope = body.has(envelope.parameters)
        try body.allowOnly(isEnvelope ? GenesisBoot.forms.envelope : GenesisBoot.forms.flat)
        guard isEnvelope else {
            hasOneThreshold = false
            (request, renamedMembers) = try Self.read(
                body,
                thresholds: (Common.manifestThreshold, Common.shareThreshold),
                pivotHash: body[flat.pivotHash],
                pivotArguments: body[flat.pivotArguments])
            return
        }
        _ = (try body[envelope.type], try body[envelope.timestamp], try body[envelope.organization])
        let parameters = try body.require(body[envelope.parameters], envelope.parameters)
        let keys = GenesisBoot.Parameters.keys
        try parameters.refuse(keys.manifestThreshold, beside: keys.threshold)
        try parameters.refuse(keys.shareThreshold, beside: keys.threshold)
        hasOneThreshold = parameters.has(keys.threshold)
        let pivot = try parameters[keys.pivot]
        (request, renamedMembers) = try Self.read(
            parameters,
            thresholds: hasOneThreshold
                ? (keys.threshold.required(), keys.threshold.required())
                : (Common.manifestThreshold, Common.shareThreshold),
            pivotHash: pivot?[GenesisBoot.Pivot.keys.hash],
            pivotArguments: pivot?[GenesisBoot.Pivot.keys.arguments])
    }

    private static func read(
        _ body: JSONBody,
        thresholds: (manifest: Field<Whole<UInt32>>, share: Field<Whole<UInt32>>),
        pivotHash: [UInt8]?,
        pivotArguments: [String]?
    ) throws(RequestError) -> (GenesisBootRequest, Set<String>) {
        var renamed: Set<String> = []
        let name = try body[NamespaceKeys.name]
        let nonce = try body[NamespaceKeys.nonce]
        let manifestMembers = try members(Common.manifestMembers, of: body, &renamed)
        let shareMembers = try members(Common.shareMembers, of: body, &renamed)
        let isForQuorumOS = try body[Common.isForQuorumOS]
        if isForQuorumOS == true { try body.refuse(Common.nonce, beside: Common.isForQuorumOS) }
        let request = GenesisBootRequest(
            namespaceName: name,
            namespaceNonce: nonce,
            manifestMembers: manifestMembers,
            manifestThreshold: try threshold(thresholds.manifest, of: body, 1...manifestMembers.count),
            shareMembers: shareMembers,
            shareThreshold: try threshold(thresholds.share, of: body, 2...shareMembers.count),
            pivotHash: pivotHash,
            pivotArguments: pivotArguments ?? [],
            recoveryKey: try body[Common.recoveryKey],
            nonce: try body[Common.nonce],
            isForQuorumOS: isForQuorumOS == true ? true : nil
        )
        return (request, renamed)
    }

    private static func members(
        _ field: Field<List<Object>>, of body: JSONBody, _ renamed: inout Set<String>
    ) throws(RequestError) -> [MemberRecord] {
        var members: [MemberRecord] = []
        for member in try body[field] {
            if member.has(MemberKeys.request.memberAlias) { renamed.insert("\(field.name)[\(members.count)]") }
            members.append(try MemberRecord(member))
        }
        return members
    }

    /// Reads a threshold that the number of members allows.
    private static func threshold(
        _ field: Field<Whole<UInt32>>, of body: JSONBody, _ range: ClosedRange<Int>
    ) throws(RequestError) -> UInt32 {
        let threshold = try body[field]
        guard range.contains(Int(threshold)) else {
            throw .outOfRange(body.path(field), expected: "from \(range.lowerBound) to \(range.upperBound)")
        }
        return threshold
    }

    // MARK: Names

    /// The client's name for a field that the enclave refused. The enclave only knows the names of the usual form.
    package func name(of field: String) -> String {
        var name = field
        if field.hasSuffix("].alias"), renamedMembers.contains(String(field.dropLast(".alias".count))) {
            name = field.dropLast("alias".count) + MemberKeys.request.memberAlias.name
        }
        guard isEnvelope else { return name }
        switch field {
        case GenesisBoot.Flat.keys.pivotHash.name: name = "pivot.hash"
        case GenesisBoot.Flat.keys.pivotArguments.name: name = "pivot.args"
        case Common.manifestThreshold.name where hasOneThreshold, Common.shareThreshold.name where hasOneThreshold:
            name = GenesisBoot.Parameters.keys.threshold.name
        default: break
        }
        return "\(GenesisBoot.Envelope.keys.parameters.name).\(name)"
    }
}

// MARK: Writing

extension GenesisBootRequest {
    /// The body in the usual form.
    package var json: [UInt8] {
        var object = JSONObject(capacity: 1024)
        let keys = GenesisBoot.Flat.keys
        writeSets(to: &object) { object in
            object.write(keys.manifestThreshold, manifestThreshold)
        } share: { object in
            object.write(keys.shareThreshold, shareThreshold)
        }
        object.write(keys.pivotHash, pivotHash)
        object.write(keys.pivotArguments, pivotArguments)
        object.write(keys.recoveryKey, recoveryKey)
        object.write(keys.nonce, nonce)
        object.write(keys.isForQuorumOS, isForQuorumOS)
        return object.finished()
    }

    /// The body in the envelope of key generators, with one threshold if both are equal. An absent hash is written as
    /// zeros, an absent recovery key as `null`.
    ///
    /// - Parameter milliseconds: the time of the request, since 1970.
    package func envelope(milliseconds: UInt64, organization: String) -> [UInt8] {
        var object = JSONObject(capacity: 1024)
        let envelope = GenesisBoot.Envelope.keys
        object.write(envelope.type, .genesis)
        object.write(envelope.timestamp, "\(milliseconds)")
        object.write(envelope.organization, organization)
        object.write(envelope.parameters) { object in
            let (keys, pivot) = (GenesisBoot.Parameters.keys, GenesisBoot.Pivot.keys)
            let isOne = manifestThreshold == shareThreshold
            writeSets(to: &object) { object in
                object.write(keys.manifestThreshold, isOne ? nil : manifestThreshold)
            } share: { object in
                object.write(keys.shareThreshold, isOne ? nil : shareThreshold)
                object.write(keys.threshold, isOne ? shareThreshold : nil)
            }
            object.write(keys.pivot) { object in
                object.write(pivot.hash, pivotHash ?? [UInt8](repeating: 0, count: 32))
                object.write(pivot.arguments, pivotArguments)
            }
            object.write(keys.recoveryKey.required().orNull, recoveryKey)
            object.write(keys.nonce, nonce)
            object.write(keys.isForQuorumOS, isForQuorumOS)
        }
        return object.finished()
    }

    private func writeSets(
        to object: inout JSONObject, manifest: (inout JSONObject) -> Void, share: (inout JSONObject) -> Void
    ) {
        object.write(NamespaceKeys.name, namespaceName)
        object.write(NamespaceKeys.nonce, namespaceNonce)
        object.write(GenesisBoot.Common.manifestMembers, manifestMembers) { $1.write(to: &$0) }
        manifest(&object)
        object.write(GenesisBoot.Common.shareMembers, shareMembers) { $1.write(to: &$0) }
        share(&object)
    }
}
