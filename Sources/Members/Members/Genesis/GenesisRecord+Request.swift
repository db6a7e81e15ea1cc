// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
import Quorum
import QuotedText
package import Session
import TextFormats

extension GenesisRecord {
    /// Compares the genesis with the member's own copy of the request.
    ///
    /// - Throws: ``CommandFailure`` that lists every difference.
    package func compare(with request: GenesisBootRequest) throws(CommandFailure) {
        let found = differences(from: request)
        guard found.isEmpty else {
            throw .differing("The genesis does not match the request; nothing was decrypted.", found)
        }
    }

    /// The differences between the genesis and the request, each a sentence without its full stop.
    package func differences(from request: GenesisBootRequest) -> [String] {
        let found = Self.differences(in: shareSet.set, from: request.shareSet, named: "share set")
        return found + recoveryKeyDifferences(from: request)
            + (manifest.map { Self.differences(in: $0.manifest, from: request) } ?? [])
    }

    private func recoveryKeyDifferences(from request: GenesisBootRequest) -> [String] {
        switch (recoveryKey, request.recoveryKey) {
        case (.none, nil), (.unnamed, .some): []
        case (.key(let key), .some(let asked)) where key == asked: []
        case (.none, .some): ["no disaster recovery key was used, although the request specifies one"]
        case (_, nil): ["the seed is also sealed to a disaster recovery key that is not in the request"]
        case (_, .some): ["the disaster recovery key is different"]
        }
    }

    /// The same for everything in a manifest except its share set.
    private static func differences(in manifest: Manifest, from request: GenesisBootRequest) -> [String] {
        var found: [String] = []
        let (name, nonce) = (manifest.namespace.name, manifest.namespace.nonce)
        if !name.utf8.elementsEqual(request.namespaceName.utf8) {
            found.append("the namespace is \(name.spelled), not \(request.namespaceName.spelled)")
        }
        if nonce != request.namespaceNonce { found.append("the nonce is \(nonce), not \(request.namespaceNonce)") }
        found += differences(in: manifest.manifestSet, from: request.manifestSet, named: "manifest set")
        if request.namesPivot, let hash = request.pivotHash, hash != manifest.pivot.hash {
            found.append("the pivot's hash is \(Hex.encode(manifest.pivot.hash)), not \(Hex.encode(hash))")
        }
        // A genesis request cannot set any other field of the pivot.
        let plain = Pivot(hash: manifest.pivot.hash, restart: .never, arguments: request.pivotArguments)
        if manifest.pivot != plain {
            found.append("the pivot has different arguments, or sets restart, bridges, debug mode or an environment")
        }
        if manifest.resolvers != nil || manifest.patchSet != nil {
            found.append("the manifest specifies resolvers or a patch set")
        }
        let commit = manifest.enclave.qosCommit
        if request.isForQuorumOS == true ? !commit.isEmpty : !commit.utf8.starts(with: "renclave ".utf8) {
            found.append(
                "the manifest's commit is \(manifest.enclave.qosCommit.spelled), which is not a renclave release")
        }
        return found
    }

    private static func differences(in set: MemberSet, from asked: MemberSet, named name: String) -> [String] {
        var found: [String] = []
        if set.threshold != asked.threshold {
            found.append("the \(name)'s threshold is \(set.threshold), not \(asked.threshold)")
        }
        if set.members.count != asked.members.count {
            found.append("the \(name) has \(set.members.count) members, not \(asked.members.count)")
        }
        for (index, pair) in zip(set.members, asked.members).enumerated() where pair.0 != pair.1 {
            let (alias, other) = (pair.0.alias.spelled, pair.1.alias.spelled)
            found.append(
                alias.utf8.elementsEqual(other.utf8)
                    ? "member \(index + 1) of the \(name), \(alias), has a different key"
                    : "member \(index + 1) of the \(name) is \(alias), not \(other)"
            )
        }
        return found
    }
}

extension CommandFailure {
    /// A result that differs from the request.
    package static func differing(_ sentence: String, _ differences: [String]) -> Self {
        .refused(sentence, details: differences.map { Detail(label: "differs", text: $0) })
    }
}
