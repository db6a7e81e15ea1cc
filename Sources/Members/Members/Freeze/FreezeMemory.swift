// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Session
import TextFormats

/// A member's record of freezes: `freezes.json`, beside the record of rules.
package struct FreezeMemory: Sendable {
    private static let name = "freezes.json"
    /// Earlier releases keep a frozen run's status, and the member's own order. These files are only read.
    private static let releasedNames = ["freeze.json", "freeze-order.json"]

    private static let version = Field("renclave_freezes", Whole<Int>(1...1), "The version of the format.")
    private static let evidence = Field("evidence", List(Object(SignedText.Keys.keys)), "Statuses and own orders.")

    private let rules: RulesMemory
    /// nil without a home directory.
    private let folder: RecordFolder?
    private let session: any ToolSession

    /// - Parameter quorumKey: the fingerprint.
    package init(quorumKey: [UInt8], in session: any ToolSession) {
        self.session = session
        rules = RulesMemory(quorumKey: quorumKey, in: session)
        folder = rules.folder.map {
            RecordFolder(
                $0.path, of: "record of freezes",
                remedy: "Restore it, or copy the same file from another member. Otherwise, ask the members whether "
                    + "signing is frozen, move the file aside, and run renclave freeze if signing is frozen.")
        }
    }

    /// The file of the record; nil without a home directory.
    package var path: String? { folder?.path(of: Self.name) }

    /// Reads the record.
    package func read() throws(CommandFailure) -> FreezeKnowledge {
        let stored = try evidence(in: folder)
        var knowledge = FreezeKnowledge(evidence: stored ?? [], seenActive: try rules.highestInForce)
        for name in Self.releasedNames {
            let text = try folder?.read(name, in: session) { try Self.requireEvidence(SignedText(json: $0)) }
            if let text { knowledge.add(text) }
        }
        return knowledge
    }

    /// nil if the folder has no record.
    func evidence(in folder: RecordFolder?) throws(CommandFailure) -> [SignedText]? {
        try folder?.read(Self.name, in: session) { bytes in
            let body = try JSONBody(bytes, Fields([Self.version, Self.evidence]))
            _ = try body[Self.version]
            return try body.texts(Self.evidence).map(Self.requireEvidence)
        }
    }

    /// Gives the record and its copy all that either knows. A damaged copy is an error only if there is no record.
    func reconcile(with copy: RecordFolder) throws(CommandFailure) {
        let stored = try evidence(in: folder)
        if stored == nil { _ = try evidence(in: copy) }
        guard try read().evidence != (try? evidence(in: copy)) ?? [] else { return }
        _ = try write { _ in }
    }

    /// Records what verified runs know.
    ///
    /// - Returns: all that the member knows now.
    @discardableResult
    package func learn(from runs: [ProvenRun]) throws(CommandFailure) -> FreezeKnowledge {
        // Frozen runs come first, because another run's newer rules may end their freeze.
        let ordered = runs.filter(\.status.isFrozen) + runs.filter { !$0.status.isFrozen }
        return try change { knowledge in
            for run in ordered { knowledge.add(run.signed) }
        }
    }

    /// Changes the record. Two commands take turns.
    @discardableResult
    func change(_ work: (inout FreezeKnowledge) -> Void) throws(CommandFailure) -> FreezeKnowledge {
        let before = try read()
        var knowledge = before
        work(&knowledge)
        return knowledge == before || folder == nil ? knowledge : try write(work)
    }

    private func write(_ work: (inout FreezeKnowledge) -> Void) throws(CommandFailure) -> FreezeKnowledge {
        guard let folder else { return try read() }
        // A command holds the folder's own lock while it asks about the grant.
        let lock = try folder.lock(file: ".freezes.lock")
        defer { lock.release() }
        var knowledge = try read()
        let copies = rules.copies
        for text in copies.flatMap({ (try? evidence(in: $0.folder)) ?? [] }) where !knowledge.evidence.contains(text) {
            knowledge.add(text)
        }
        work(&knowledge)
        var object = JSONObject()
        object.write(Self.version, 1)
        object.write(Self.evidence, texts: knowledge.evidence)
        let bytes = object.finished()
        try folder.write(bytes, to: Self.name)
        for copy in copies { copy.write(bytes, to: Self.name) }
        return knowledge
    }

    private static func requireEvidence(_ text: SignedText) throws(RequestError) -> SignedText {
        guard text.status != nil || Freeze(order: text) != nil || text.releasedFreezeOrder != nil else {
            throw RequestError(.badEncoding, "text", "is neither an enclave status nor a freeze order")
        }
        return text
    }
}
