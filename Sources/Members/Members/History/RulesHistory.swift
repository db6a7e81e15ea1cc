// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAPI
package import GatewayAccess
import Primitives
package import Quorum
package import Rules
package import Session

/// What the quorum's earlier rules listed, so that an approval screen can mark what returns after its removal.
///
/// It's collected from the member's own record and from the gateway, which also has the versions that the member
/// missed. Those aren't verified: a forged version can cause a warning or a refusal, but can't remove one.
package struct RulesHistory: Sendable {
    /// How many versions a gateway has kept, and the one at a position; nil if there is no readable one.
    package typealias Page = (count: Int, rules: SigningRules?)

    private static let name = "entries.json"
    /// Over ten years of daily changes. It ends the search at a gateway that invents versions.
    fileprivate static let mostVersions = 4096

    /// False if the gateway's versions couldn't be read.
    package private(set) var isComplete = true
    /// The hashes of the documents that have been read.
    package private(set) var hashes: Set<[UInt8]> = []
    /// The places up to which a gateway's versions have all been read, so that each is fetched only once.
    private var checkpoints: Set<[UInt8]> = []
    /// For each entry's digest, the lowest version that had it.
    private var firstVersions: [[UInt8]: UInt64] = [:]
    private let quorumKey: [UInt8]
    private let folder: RecordFolder?

    /// Reads what this member knows.
    package init(quorumKey: [UInt8], in session: any ToolSession) throws(CommandFailure) {
        let folder = RecordFolder(historyOf: quorumKey, in: session)
        self.quorumKey = quorumKey
        self.folder = folder
        try folder?.read(Self.name, in: session) { try decode($0) }
        let memory = RulesMemory(quorumKey: quorumKey, in: session)
        for version in try memory.versions() {
            guard let hash = try memory.hash(ofVersion: version), !hashes.contains(hash) else { continue }
            if let rules = try memory.approved(version: version)?.rules { add(rules) }
        }
    }

    private mutating func add(_ rules: SigningRules) {
        guard hashes.insert(rules.hash).inserted else { return }
        for digest in rules.entries.map(\.digest) {
            firstVersions[digest] = min(firstVersions[digest] ?? .max, rules.version)
        }
    }

    /// Phrases for what `new` adds to `base`, although rules before `base` had it.
    package func restored(by new: SigningRules, since base: SigningRules) -> [String] {
        new.entries(beyond: base).filter { firstVersions[$0.digest, default: .max] < base.version }.phrases
    }

    /// Adds the gateway's versions, the newest first, and saves the result.
    ///
    /// A gateway that fails only clears ``isComplete``, because members must be able to approve files offline.
    package mutating func update(from page: (_ index: Int) async throws -> Page) async throws(CommandFailure) {
        do {
            var newest: [UInt8]?
            let count = try await page(Int(Int32.max)).count
            for index in (0..<count).suffix(Self.mostVersions).reversed() {
                guard let rules = try await page(index).rules else {
                    isComplete = false
                    continue
                }
                guard rules.quorumKey == quorumKey else { continue }
                // A version that the gateway copies from a peer shifts all later ones, which are then read again.
                let checkpoint = SHA256.digest(rules.hash + "\(index)".utf8)
                if checkpoints.contains(checkpoint) { break }
                newest = newest ?? checkpoint
                add(rules)
            }
            if isComplete, let newest { checkpoints.insert(newest) }
        } catch {
            isComplete = false
        }
        // The file only saves work, so two commands at once need no lock. A larger one couldn't be read again.
        let bytes = json
        if bytes.count <= MemberFiles.limit { try folder?.write(bytes, to: Self.name) }
    }
}

// MARK: With a gateway

extension RulesHistory {
    /// Reads what this member and the gateway know.
    ///
    /// - Parameter address: nil to ask no gateway.
    package init(quorumKey: [UInt8], at address: GatewayAddress?, in session: any ToolSession) async throws {
        try self.init(quorumKey: quorumKey, in: session)
        guard let address else {
            isComplete = false
            return
        }
        try await update { try await Self.page($0, at: address, in: session) }
    }

    fileprivate static func page(
        _ index: Int, at address: GatewayAddress, in session: any ToolSession
    ) async throws -> Page {
        let answer = try await GatewayClient.withClient(of: address, in: session) {
            try await $0.call(AuditCalls.rules, option: true, value: "\(index)")
        }
        let (count, kept) = try answer.read(AuditCalls.rules, from: address) { body throws(RequestError) in
            (try body[AuditCalls.versionCount], try body[AuditCalls.version])
        }
        return (count, kept.flatMap { try? ApprovedRules(JSONBody(answer: $0, RulesCalls.held)).rules })
    }
}

extension RulesProposal {
    /// The rules that were active when it was proposed, by the gateway's word; nil if no one has them any more.
    package func base(
        among others: [RulesProposal], at address: GatewayAddress, under manifest: CheckedManifest,
        in session: any ToolSession
    ) async throws -> SigningRules? {
        let quorumKey = manifest.quorumKey.fingerprint
        let approved = approvals.compactMap(\.given.base?.hash).first
        let loadedLater = Set(others.filter { $0.loadedAt ?? 0 > proposedAt }.map(\.hash))
        func fits(_ rules: SigningRules) -> Bool {
            guard rules.quorumKey == quorumKey, rules.version < version else { return false }
            if let approved { return approved == rules.hash }
            if let baseVersion { return baseVersion == rules.version }
            return !loadedLater.contains(rules.hash)
        }
        let memory = RulesMemory(quorumKey: quorumKey, in: session)
        var known = try memory.versions().compactMap { try memory.approved(version: $0)?.rules }
        known += others.filter { $0.state == .loaded }.compactMap { try? $0.rules(under: manifest) }
        // A gateway without an audit log keeps no versions.
        let count = (try? await RulesHistory.page(Int(Int32.max), at: address, in: session))?.count ?? 0
        for index in (0..<count).suffix(RulesHistory.mostVersions).reversed() {
            guard let rules = try await RulesHistory.page(index, at: address, in: session).rules else { continue }
            known.append(rules)
            if fits(rules) { break }
        }
        return known.filter(fits).max { $0.version < $1.version }
    }
}

// MARK: The file

extension RulesHistory {
    private enum Keys {
        static let format = Field("renclave_history", Whole<Int>(1...1), "The version of the format.")
        static let hashes = Field("hashes", List(Digits(32)), "The documents that have been read.")
        static let checkpoints = Field("checkpoints", List(Digits(32)), "Where reading a gateway's versions can stop.")
        static let version = Field("version", Whole<Int64>(), "A version of the rules.")
        static let digests = Field("digests", List(Digits(8)), "The entries that no lower version had.")
        static let entries = Field("entries", List(Object(Fields([version, digests]))), "The entries by version.")
    }

    private mutating func decode(_ bytes: [UInt8]) throws {
        let body = try JSONBody(bytes, Fields([Keys.format, Keys.hashes, Keys.checkpoints, Keys.entries]))
        _ = try body[Keys.format]
        hashes = Set(try body[Keys.hashes])
        checkpoints = Set(try body[Keys.checkpoints])
        for group in try body[Keys.entries] {
            let version = UInt64(try group[Keys.version])
            for digest in try group[Keys.digests] { firstVersions[digest] = version }
        }
    }

    private var json: [UInt8] {
        var object = JSONObject()
        object.write(Keys.format, 1)
        object.write(Keys.hashes, Array(hashes))
        object.write(Keys.checkpoints, Array(checkpoints))
        let groups = Dictionary(grouping: firstVersions, by: \.value).sorted { $0.key < $1.key }
        object.write(Keys.entries, groups) { object, group in
            object.write(Keys.version, Int64(clamping: group.key))
            object.write(Keys.digests, group.value.map(\.key))
        }
        return object.finished()
    }
}
