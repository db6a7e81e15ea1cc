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

    init(ended: EndedTokens = EndedTokens()) { self.ended = ended }

    func refuses(_ token: TokensFile<Role>.Holder) -> Bool {
        guard token.role == .seed else { return false }
        if ended.hashes.contains(token.hash) { return true }
        // Without a record, any token with the name may be the old one.
        return hasChanged(token.name) && (ended.seen[token.name]?.contains(token.hash) ?? true)
    }

    private func hasChanged(_ caller: String) -> Bool {
        if let removal = removals[caller] { return ended.removals[caller] != removal }
        guard let old = ended.keys[caller], let new = keys[caller] else { return false }
        return old != new
    }

    /// Ends the suspended tokens for good, and records which ones the next change will end. Call it only while the
    /// rules are those of this instance's enclave.
    mutating func settle(isFrozen: Bool, among tokens: [TokensFile<Role>.Holder]) {
        var next = EndedTokens(
            hashes: ended.hashes.union(tokens.filter(refuses).map(\.hash)), removals: removals, keys: keys)
        let byName = Dictionary(grouping: tokens.filter { $0.role == .seed && !refuses($0) }, by: \.name)
        for name in Set(keys.keys).union(removals.keys) {
            let present = (byName[name] ?? []).map(\.hash)
            next.seen[name] = present
            guard let earlier = ended.seen[name] else { continue }
            if hasChanged(name) {
                next.hashes.formUnion(earlier)
            } else if isFrozen || present.isEmpty {
                // After a theft, the clean machine gets its token during the freeze. A deleted line can come back.
                next.seen[name] = earlier
            }
        }
        ended = next
    }

    /// Refuses the tokens of the callers that these rules change, but only for now, because a peer can invent rules.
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
    /// The hashes of each caller's tokens when signing last ran under those rules. A change ends only these, because
    /// the gateway may learn of it after their replacement was issued.
    var seen: [String: [[UInt8]]] = [:]
}

// MARK: AUDIT_FILE.revoked

extension EndedTokens: StoredLines {
    private static let head = HashedHead(mark: "renclave_revoked")
    private static let hash = Field("token_sha256", Digits(32), "Of a token that has ended.")
    private static let caller = Field("caller", Text(), "A caller's name.")
    private static let key = Field("key_x", Digits(32), "Of a caller that the rules have.")
    private static let seenHashes = Field("seen_sha256", List(Digits(32)), "Of the tokens that a change will end.")
    private static let version = Field("version", Whole<Int64>(0...(1 << 53)), "The last rules with a removed caller.")

    static let mostBytes = 1 << 20

    /// The hash of a removed caller's token may be lost, so every change must end all tokens with that name.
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
            guard let name = try? JSONBody(answer: line, Fields([Self.caller]))[Self.caller] else { continue }
            if let last = try? JSONBody(answer: line, Fields([Self.version]))[Self.version] { removals[name] = last }
            if let list = try? JSONBody(answer: line, Fields([Self.seenHashes]))[Self.seenHashes] { seen[name] = list }
        }
    }

    /// The records of one copy belong together. If it's the older one, the change is only noticed again.
    func joined(with other: EndedTokens) -> EndedTokens {
        EndedTokens(hashes: hashes.union(other.hashes), removals: removals, keys: keys, seen: seen)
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
        for (name, list) in seen.sorted(by: { $0.key < $1.key }) {
            var object = JSONObject()
            object.write(Self.caller, name)
            object.write(Self.seenHashes, list)
            entries.append(object.finished())
        }
        return Self.head.preceding(entries)
    }
}
