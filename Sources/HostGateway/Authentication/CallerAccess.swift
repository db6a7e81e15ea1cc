// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Crypto
import FoundationEssentials
import GatewayAPI
import ServerCredentials
import TextFormats

/// Decides which tokens have ended because the members removed their caller, or replaced its key.
///
/// A `seed` token belongs to the caller with its name, and a change ends every such token that is listed. A gateway
/// can't tell when a token was issued, or who has it. So an ended one works only with a `TokenProof` by the caller's
/// present key, which a thief doesn't have, in whatever order the gateways learn of the token and of the rules.
struct CallerAccess: Sendable {
    /// For each caller that the rules no longer have, the last version that had it.
    typealias Removals = [String: Int64]
    /// The x coordinate of each caller's key, which is the same however the rules write that key.
    typealias Keys = [String: [UInt8]]

    private(set) var ended: EndedTokens
    private var removals: Removals = [:]
    private var keys: Keys = [:]

    init(ended: EndedTokens = EndedTokens()) { self.ended = ended }

    /// Whether the token doesn't work by itself.
    func refuses(_ token: TokensFile<Role>.Holder) -> Bool {
        token.role == .seed && (ended.hashes.contains(token.hash) || hasChanged(token.name))
    }

    /// Whether the token works for anyone, if need be with a proof.
    func canAdmit(_ token: TokensFile<Role>.Holder) -> Bool { !refuses(token) || keys[token.name] != nil }

    /// - Parameter proof: the header that came with the token.
    func admits(_ token: TokensFile<Role>.Holder, proof: String?) -> Bool {
        guard refuses(token) else { return true }
        guard let x = keys[token.name], let digits = proof, let bytes = Hex.decode(digits),
            let signature = try? P256.Signing.ECDSASignature(rawRepresentation: bytes)
        else { return false }
        let message = TokenProof.message(forToken: token.hash)
        // The secret of either point with this x also gives that of the other.
        let points: [[UInt8]] = [[2] + x, [3] + x]
        return points.contains { point in
            guard let key = try? P256.Signing.PublicKey(compressedRepresentation: point) else { return false }
            return key.isValidSignature(signature, for: message)
        }
    }

    private func hasChanged(_ caller: String) -> Bool {
        if let removal = removals[caller] { return ended.removals[caller] != removal }
        guard let old = ended.keys[caller], let new = keys[caller] else { return false }
        return old != new
    }

    /// Ends the suspended tokens for good. Call it only while the rules are those of this instance's enclave.
    mutating func settle(among tokens: [TokensFile<Role>.Holder]) {
        let hashes = ended.hashes.union(tokens.filter(refuses).map(\.hash))
        ended = EndedTokens(hashes: hashes, removals: removals, keys: keys)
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
}

// MARK: AUDIT_FILE.revoked

extension EndedTokens: StoredLines {
    private static let head = HashedHead(mark: "renclave_revoked")
    private static let hash = Field("token_sha256", Digits(32), "Of a token that has ended.")
    private static let caller = Field("caller", Text(), "A caller's name.")
    private static let key = Field("key_x", Digits(32), "Of a caller that the rules have.")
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
        }
    }

    /// The records of one copy belong together. If it's the older one, the change is only noticed again.
    func joined(with other: EndedTokens) -> EndedTokens {
        EndedTokens(hashes: hashes.union(other.hashes), removals: removals, keys: keys)
    }

    var lines: [[UInt8]] {
        let tokens = hashes.sorted { $0.lexicographicallyPrecedes($1) }.map { hash -> [UInt8] in
            var object = JSONObject()
            object.write(Self.hash, hash)
            return object.finished()
        }
        let versions = Self.lines(of: removals) { $0.write(Self.version, $1) }
        let points = Self.lines(of: keys) { $0.write(Self.key, $1) }
        return Self.head.preceding(tokens + versions + points)
    }

    /// One for each caller.
    private static func lines<Value>(
        of values: [String: Value], write: (inout JSONObject, Value) -> Void
    ) -> [[UInt8]] {
        values.sorted { $0.key < $1.key }.map { entry -> [UInt8] in
            var object = JSONObject()
            object.write(Self.caller, entry.key)
            write(&object, entry.value)
            return object.finished()
        }
    }
}
