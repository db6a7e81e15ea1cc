// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import ServerCredentials
import TextFormats

/// Decides which tokens have ended because the members removed their caller.
///
/// A `seed` token belongs to the caller with its name. It ends for good, so the name can get a new token, and adding
/// the name to the rules again doesn't revive the old one.
struct CallerAccess: Sendable {
    /// For each caller that the rules no longer have, the last version that had it.
    typealias Removals = [String: Int64]

    private(set) var ended: EndedTokens
    private var removals: Removals = [:]

    init(ended: EndedTokens = EndedTokens()) { self.ended = ended }

    func refuses(_ token: TokensFile<Role>.Holder) -> Bool {
        guard token.role == .seed else { return false }
        if ended.hashes.contains(token.hash) { return true }
        guard let removal = removals[token.name] else { return false }
        return ended.removals[token.name] != removal
    }

    /// Ends the tokens of the callers that the rules of this instance's enclave have newly removed.
    mutating func end(_ removals: Removals, among tokens: [TokensFile<Role>.Holder]) {
        self.removals = removals
        ended = EndedTokens(hashes: ended.hashes.union(tokens.filter(refuses).map(\.hash)), removals: removals)
    }

    /// Refuses those tokens only for now, because a peer can invent rules.
    mutating func suspend(_ removals: Removals) { self.removals = removals }
}

/// What ``CallerAccess`` saves.
struct EndedTokens: Equatable, Sendable {
    var hashes: Set<[UInt8]> = []
    /// Those whose tokens are in ``hashes``. A later token with such a name is for a new caller.
    var removals: CallerAccess.Removals = [:]
}

// MARK: AUDIT_FILE.revoked

extension EndedTokens: StoredLines {
    private static let head = HashedHead(mark: "renclave_revoked")
    private static let hash = Field("token_sha256", Digits(32), "Of a token that has ended.")
    private static let caller = Field("caller", Text(), "A caller that the members have removed.")
    private static let version = Field("version", Whole<Int64>(0...(1 << 53)), "The last rules that had it.")

    static let mostBytes = 1 << 20

    /// The hash of a removed caller's token may be lost, so every removal must end its tokens again.
    init(salvaging lines: [[UInt8]]) {
        self.init(hashes: Set(lines.compactMap { try? JSONBody(answer: $0, Fields([Self.hash]))[Self.hash] }))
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
            hashes: hashes.union(other.hashes), removals: removals.filter { other.removals[$0.key] == $0.value })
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
        return Self.head.preceding(entries)
    }
}
