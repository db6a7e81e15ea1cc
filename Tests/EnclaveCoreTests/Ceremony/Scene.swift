// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import SecretMemory
import Testing

@testable import EnclaveCore

/// An enclave that waits for shares, and the members who have them.
struct Scene: Sendable {
    let enclave: TestEnclave
    let members: [Member]
    /// Plain shares in the order of the members.
    let shares: [[UInt8]]
    let setupKey: QuorumPublicKey
    let manifestHash: [UInt8]
    var namespace = EnclaveInfo.Namespace(name: "namespace", nonce: 7)

    // MARK: Shares from members

    /// Arbitrary bytes under a member's alias.
    func plain(_ bytes: [UInt8], as alias: String) throws -> BroughtShare {
        BroughtShare(memberAlias: alias, form: .plain(LentSecret(try enclave.arena.secret(bytes))))
    }

    func plain(_ place: Int) throws -> BroughtShare {
        try plain(shares[place], as: members[place].alias)
    }

    /// Arbitrary bytes under a member's alias, encrypted to the setup key or another one.
    func sealed(_ bytes: [UInt8], as alias: String, to key: QuorumPublicKey? = nil) throws -> BroughtShare {
        let ciphertext = try EnclaveCoreTests.sealed(bytes, to: key ?? setupKey)
        return BroughtShare(memberAlias: alias, form: .sealed(ciphertext, approval: nil))
    }

    func sealed(_ place: Int) throws -> BroughtShare {
        try sealed(shares[place], as: members[place].alias)
    }

    /// A member's approval of a ciphertext under this manifest.
    func approval(of ciphertext: [UInt8], by place: Int) throws -> [UInt8] {
        try members[place].key.sign(
            ShareApproval.message(
                manifestHash: manifestHash, ephemeralKey: setupKey, sealedShare: ciphertext, rulesVersion: 0))
    }

    /// A member's share, encrypted and approved.
    func approved(_ place: Int) throws -> BroughtShare {
        try approved(shares[place], by: place)
    }

    /// Arbitrary bytes, encrypted and approved by a member.
    func approved(_ bytes: [UInt8], by place: Int) throws -> BroughtShare {
        let ciphertext = try EnclaveCoreTests.sealed(bytes, to: setupKey)
        return BroughtShare(
            memberAlias: members[place].alias,
            form: .sealed(ciphertext, approval: try approval(of: ciphertext, by: place)))
    }

    /// A member's encrypted share with another approval, which is created from the ciphertext.
    func sealed(_ place: Int, approval: ([UInt8]) throws -> [UInt8]) throws -> BroughtShare {
        let ciphertext = try EnclaveCoreTests.sealed(shares[place], to: setupKey)
        return BroughtShare(
            memberAlias: members[place].alias, form: .sealed(ciphertext, approval: try approval(ciphertext)))
    }

    /// Arbitrary bytes in place of an encrypted share.
    func ciphertext(_ bytes: [UInt8], as place: Int) throws -> BroughtShare {
        BroughtShare(memberAlias: members[place].alias, form: .sealed(bytes, approval: nil))
    }

    // MARK: Expected results

    func inject(_ shares: [BroughtShare]) throws(EnclaveError) -> InjectSharesResult {
        try enclave.enclave.injectShares(namespace: namespace, shares)
    }

    /// Injects shares with the expected flaw of each, and expects how many shares are then held.
    func expect(
        _ shares: [BroughtShare], _ flaws: [InjectSharesResult.Flaw?], held: UInt32,
        sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let result = try inject(shares)
        #expect(result.judgements.map(\.flaw) == flaws, sourceLocation: sourceLocation)
        #expect(result.judgements.map(\.memberAlias) == shares.map(\.memberAlias), sourceLocation: sourceLocation)
        #expect(result.phase == .waitingForQuorumShards, sourceLocation: sourceLocation)
        #expect(result.sharesReceived == held, sourceLocation: sourceLocation)
        #expect(!result.isOtherKey, sourceLocation: sourceLocation)
        #expect(enclave.enclave.info().quorum?.sharesReceived == held, sourceLocation: sourceLocation)
        #expect(enclave.phase == .waitingForQuorumShards, sourceLocation: sourceLocation)
    }

    /// Injects shares that complete the key.
    func expectReady(
        _ shares: [BroughtShare], of held: UInt32, sourceLocation: SourceLocation = #_sourceLocation
    )
        throws
    {
        let result = try inject(shares)
        #expect(result.phase == .applicationReady, sourceLocation: sourceLocation)
        #expect(result.sharesReceived == held, sourceLocation: sourceLocation)
        #expect(result.judgements.allSatisfy { $0.flaw == nil }, sourceLocation: sourceLocation)
        let info = enclave.enclave.info()
        #expect(info.phase == .applicationReady, sourceLocation: sourceLocation)
        #expect(result.quorumPublicKey == info.quorum?.publicKey, sourceLocation: sourceLocation)
        #expect(info.quorum?.keyCheck?.count == 8, sourceLocation: sourceLocation)
    }

    /// Injects shares after the key is complete: none is checked, and nothing changes.
    func expectLate(
        _ shares: [BroughtShare], of held: UInt32, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let before = enclave.appearance
        let result = try inject(shares)
        #expect(result.judgements.isEmpty, sourceLocation: sourceLocation)
        #expect(result.phase == .applicationReady, sourceLocation: sourceLocation)
        #expect(result.sharesReceived == held, sourceLocation: sourceLocation)
        #expect(result.quorumPublicKey == before.info.quorum?.publicKey, sourceLocation: sourceLocation)
        #expect(enclave.appearance == before, sourceLocation: sourceLocation)
    }

    /// Injects the plain shares of the first members.
    func provision(_ count: Int) throws {
        try expectReady((0..<count).map { try plain($0) }, of: UInt32(count))
    }
}
