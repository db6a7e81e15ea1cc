// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import MachineCreation
import Primitives
import Quorum
import SecretMemory
import Session
import Testing
import TextFormats

@testable import GatewayAccess
@testable import Members

/// A quorum on servers, and completed changes of it with real signatures and shares.
struct TrialChanges: Sendable {
    /// A manifest, and everything that leads to it.
    struct Change: Sendable {
        let manifest: CheckedManifest
        var offer = QuorumOffer()
        var successions: [Succession] = []
    }

    /// The genesis has the first two.
    let machines: [[UInt8]]
    let file: QuorumFile
    let genesis: Change
    private let key: QuorumKeyPair

    init() throws {
        machines = try ["first", "old", "new"].map { try NewMachine(name: $0).certificate }
        let registers = TrialModule.registers.prefix(3) + [ServerLevel.membersUnlock.pcr3]
        let quorum = try TrialQuorum(nonce: 0, registers: Array(registers), root: machines[0] + machines[1])
        file = try QuorumFile(Array(quorum.answer.line.utf8))
        genesis = Change(manifest: quorum.genesis.manifest)
        key = try file.combineShares(of: quorum.pairs.map { .file($0) })
    }

    static func member(_ alias: String) throws -> OwnKey {
        OwnKey(alias: alias, pair: .file(try TrialQuorum.pair(alias)))
    }

    private func approved(_ manifest: Manifest, after base: Change) throws -> Change {
        let checked = try CheckedManifest(manifest)
        let approvals = try checked.manifestSet.people.prefix(checked.manifestSet.threshold).map {
            try Self.member($0.0).approval(of: checked)
        }
        let envelope = ManifestEnvelope(manifest: manifest, manifestSetApprovals: approvals)
        return Change(
            manifest: checked, offer: base.offer + QuorumOffer(envelopes: [envelope]), successions: base.successions)
    }

    /// A change of machines, or without them a new release.
    func update(_ base: Change, nonce: Int, machines: [Int]? = nil, namingBase: Bool = true) throws -> Change {
        var manifest = base.manifest.manifest
        manifest.namespace.nonce = UInt32(nonce)
        if let machines {
            manifest.enclave.awsRootCertificate = machines.flatMap { self.machines[$0] }
        } else {
            manifest.enclave.pcr0 = [UInt8](repeating: UInt8(100 + nonce), count: 48)
        }
        let release = base.manifest.release
        manifest.enclave.qosCommit =
            namingBase ? ManifestLink.text(release: release, nonce: UInt32(nonce), after: base.manifest) : release
        return try approved(manifest, after: base)
    }

    /// A change of members. Each call makes other shares.
    func split(_ base: Change, nonce: Int, among names: [String], need: UInt32 = 2) throws -> Change {
        var manifest = base.manifest.manifest
        manifest.namespace.nonce = UInt32(nonce)
        let members = try names.map { QuorumMember(alias: $0, publicKey: try TrialQuorum.pair($0).publicKey.bytes) }
        manifest.shareSet = MemberSet(threshold: need, members: members)
        manifest.manifestSet = manifest.shareSet
        var change = try approved(manifest, after: base)
        let next = change.manifest
        change.successions.append(
            try Succession(from: base.manifest, to: next, epoch: UInt32(base.successions.count + 1), by: key))
        let shares = try SplitKey(key, among: next.shareSet, entropy: EntropySource(), memory: .guarded).shares
        let commitments = try ShareCommitments(
            to: shares.map(\.shareHash), of: next, key: key, after: change.successions)
        let envelopes = shares.map(\.encryptedShare)
        let signature = try key.sign(commitments.message(withEncryptedShares: envelopes))
        change.offer.splits.append(try Self.shares(envelopes, commitments, signature: .list(of: signature)))
        return change
    }

    /// The offer with a byte changed in the last shares of some members.
    static func damaged(
        _ change: Change, for places: [Int], at byte: Int = 100, keepingSignature: Bool = false
    ) throws -> QuorumOffer {
        var offer = change.offer
        let split = offer.splits.removeLast()
        var envelopes = split.envelopes
        for place in places { envelopes[place][byte] ^= 1 }
        let signature = keepingSignature ? split.json?.member("shares_signature") : nil
        offer.splits.append(try shares(envelopes, split.commitments, signature: signature))
        return offer
    }

    private static func shares(
        _ envelopes: [[UInt8]], _ commitments: ShareCommitments, signature: JSONValue?
    ) throws -> SplitShares {
        let shares = zip(commitments.shares, envelopes).map {
            CeremonyAnswer.EncryptedShare(member: $0.member, envelope: $1, shareHash: $0.shareHash).json
        }
        return try SplitShares(
            JSONValue.fields([
                "manifest_hash": .list(of: commitments.manifestHash), "encrypted_shares": .array(shares),
                "share_commitments": commitments.json, "shares_signature": signature,
            ]).compact())
    }
}

extension QuorumFile {
    /// Follows a gateway, and reads the saved file again, as the next command would.
    @discardableResult
    mutating func follow(_ offer: QuorumOffer) throws -> Following {
        let following = Following(self, offer, by: .gateway)
        self = try QuorumFile(following.file.text)
        #expect(confirmed == following.file.confirmed)
        return following
    }

    /// Whether these members get the key back with this file.
    func recovers(with names: [String]) throws -> Bool {
        let keys = try names.map { try TrialChanges.member($0).pair }
        return (try? combineShares(of: keys))?.publicKey == genesis.manifest.quorumKey
    }
}
