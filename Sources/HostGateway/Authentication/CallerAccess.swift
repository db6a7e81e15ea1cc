// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import ServerCredentials
import TextFormats

/// Decides which tokens have ended because the members removed their caller, or replaced its key.
///
/// A `seed` token belongs to the caller with its name. It ends for good, so the name can get a new token, and adding
/// the name to the rules again doesn't revive the old one.
struct CallerAccess: Sendable {
    /// For each caller that the rules no longer have, the last version that had it.
    typealias Removals = [String: Int64]
    /// The x coordinate of each caller's key, which is the same however the rules write that key.
    typealias Keys = [String: [UInt8]]

    private(set) var ended: EndedTokens
    private var removals: Removals = [:]
    private var keys: Keys = [:]
    /// The hashes of the tokens that are older than the present freeze; nil without a freeze.
    private var beforeFreeze: Set<[UInt8]>?

    init(ended: EndedTokens = EndedTokens()) { self.ended = ended }

    func refuses(_ token: TokensFile<Role>.Holder) -> Bool {
        guard token.role == .seed else { return false }
        if ended.hashes.contains(token.hash) { return true }
        if hasNewKey(token.name) { return !isIssuedDuringFreeze(token) }
        guard let removal = removals[token.name] else { return false }
        return ended.removals[token.name] != removal
    }

    private func hasNewKey(_ caller: String) -> Bool {
        guard let old = ended.keys[caller], let new = keys[caller] else { return false }
        return old != new
    }

    /// After a theft, members freeze first, and the clean machine then joins with such a token.
    private func isIssuedDuringFreeze(_ token: TokensFile<Role>.Holder) -> Bool {
        guard let beforeFreeze else { return false }
        return !beforeFreeze.contains(token.hash)
    }

    /// Call it after ``end(_:keys:among:)``, because new rules can arrive together with the end of a freeze.
    mutating func note(isFrozen: Bool, among tokens: [TokensFile<Role>.Holder]) {
        if !isFrozen {
            beforeFreeze = nil
        } else if beforeFreeze == nil {
            beforeFreeze = Set(tokens.map(\.hash))
        }
    }

    /// Ends the tokens of the callers that the rules of this instance's enclave have newly removed, or given a new key.
    mutating func end(_ removals: Removals, keys: Keys = [:], among tokens: [TokensFile<Role>.Holder]) {
        suspend(removals, keys: keys)
        let hashes = ended.hashes.union(tokens.filter(refuses).map(\.hash))
        // A token outlives only one key.
        let spared = tokens.filter { hasNewKey($0.name) }.map(\.hash)
        beforeFreeze?.formUnion(spared)
        ended = EndedTokens(hashes: hashes, removals: removals, keys: keys)
    }

    /// Refuses those tokens only for now, because a peer can invent rules.
    mutating func suspend(_ removals: Removals, keys: Keys = [:]) {
        self.removals = removals
        self.keys = keys
    }
}

/// What ``CallerAccess`` saves.
struct EndedTokens: Equatable, Sendable {
    var hashes: Set<[UInt8]> = []
    /// Those whose tokens are in ``hashes``. A later token with such a name is for a new caller.
    var removals: CallerAccess.Removals = [:]
    /// From the last rules of this instance's enclave. The history isn't asked, because a key that was replaced before
    /// this file existed says nothing about today's token.
    var keys: CallerAccess.Keys = [:]
}

// MARK: AUDIT_FILE.revoked

extension EndedTokens: StoredLines {
    private static let head = HashedHead(mark: "renclave_revoked")
    private static let hash = Field("token_sha256", Digits(32), "Of a token that has ended.")
    private static let caller = Field("caller", Text(), "A caller's name.")
    private static let key = Field("key_x", Digits(32), "Of a caller that the rules have.")
    private static let version = Field("version", Whole<Int64>(0...(1 << 53)), "The last rules with a removed caller.")

    static let mostBytes = 1 << 20

    /// The hash of a removed caller's token may be lost, so every removal must end its tokens again.
    init(salvaging lines: [[UInt8]]) {
        self.init(hashes: Set(lines.compactMap { try? JSONBody(answer: $0, Fields([Self.hash]))[Self.hash] }))
        for line in lines {
            guard let body = try? JSONBody(answer: line, Fields([Self.caller, Self.key])),
                let name = try? body[Self.caller], let key = try? body[Self.key]
            else { continue }
            keys[name] = key
        }
    }

    init?(head: [UInt8], lines: [[UInt8]]) {
        guard Self.head.covers(lines, in: head) else { return nil }
        self.init(salvaging: lines)
        for line in lines {
            guard let body = try? JSONBody(answer: line, Fields([Self.caller, Self.version])),
                let name = try? body[Self.caller], let last = try? body[Self.version]
            else { continue }
            removals[name] = last
        }
    }

    func joined(with other: EndedTokens) -> EndedTokens {
        EndedTokens(
            hashes: hashes.union(other.hashes), removals: removals.filter { other.removals[$0.key] == $0.value },
            keys: keys.merging(other.keys) { own, _ in own })
    }

    var lines: [[UInt8]] {
        var entries: [[UInt8]] = []
        for hash in hashes.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            var object = JSONObject()
            object.write(Self.hash, hash)
            entries.append(object.finished())
        }
        for (name, last) in removals.sorted(by: { $0.key < $1.key }) {
            var object = JSONObject()
            object.write(Self.caller, name)
            object.write(Self.version, last)
            entries.append(object.finished())
        }
        for (name, key) in keys.sorted(by: { $0.key < $1.key }) {
            var object = JSONObject()
            object.write(Self.caller, name)
            object.write(Self.key, key)
            entries.append(object.finished())
        }
        return Self.head.preceding(entries)
    }
}
