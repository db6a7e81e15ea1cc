// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import SecretMemory
import Testing
import TextFormats

@testable import Quorum

@Suite("genesis of a quorum key")
struct GenesisTests {
    struct Quorum: Sendable, CustomTestStringConvertible {
        let threshold: Int
        let count: Int

        var testDescription: String { "\(threshold) of \(count)" }

        static let all = [
            Quorum(threshold: 2, count: 2), Quorum(threshold: 2, count: 3), Quorum(threshold: 3, count: 5),
            Quorum(threshold: 7, count: 7), Quorum(threshold: 100, count: 255),
        ]
    }

    /// A ceremony and the resulting shares.
    private struct Ceremony {
        let genesis: Genesis
        /// The decrypted share of each member, in the order of the members.
        let shares: [[UInt8]]

        init(_ quorum: Quorum, recoveryKey: QuorumPublicKey? = nil) throws {
            let plan = try CeremonySamples.plan(
                threshold: quorum.threshold, of: quorum.count, recoveryKey: recoveryKey)
            let genesis = try Genesis(plan, entropy: EntropySource(), memory: .guarded)
            shares = try genesis.output.memberOutputs.enumerated().map { index, output in
                let pair = try KeySamples.pair(numbered: index + 1)
                return KeySamples.copy(try pair.open(output.encryptedShare, memory: .guarded))
            }
            self.genesis = genesis
        }
    }

    @Test("each member gets their own share, in the order of the request", arguments: Quorum.all)
    func shares(quorum: Quorum) throws {
        let ceremony = try Ceremony(quorum)
        let output = ceremony.genesis.output
        #expect(output.memberOutputs.map(\.member) == (try CeremonySamples.members(quorum.count)))
        #expect(output.memberOutputs.allSatisfy { $0.encryptedShare.count == 130 })
        #expect(ceremony.shares.map(\.count) == Array(repeating: 33, count: quorum.count))
        #expect(ceremony.shares.map(\.[0]) == (1...quorum.count).map { UInt8($0) })
        #expect(output.memberOutputs.map(\.shareHash) == ceremony.shares.map { SHA512.digest($0) })
        #expect(Set(output.memberOutputs.map(\.encryptedShare)).count == quorum.count)
    }

    @Test("as many shares as the threshold give the manifest's key", arguments: Quorum.all)
    func recombination(quorum: Quorum) throws {
        let ceremony = try Ceremony(quorum)
        let key = ceremony.genesis.manifest.quorumKey
        for shares in choices(of: ceremony.shares, quorum.threshold) {
            let pair = try KeySamples.pair(ShareCollection.combining(shares))
            #expect(pair.publicKey == key)
        }
        let all = try ShareCollection.combining(ceremony.shares)
        #expect(try KeySamples.pair(all).publicKey == key)
        #expect(ceremony.genesis.output.quorumKeyHash == SHA512.digest(Array(Hex.encode(all).utf8)))
    }

    @Test("fewer shares than the threshold give another key, or cannot be combined", arguments: Quorum.all)
    func tooFew(quorum: Quorum) throws {
        let ceremony = try Ceremony(quorum)
        for shares in choices(of: ceremony.shares, quorum.threshold - 1) {
            guard quorum.threshold > 2 else {
                #expect(throws: QuorumError.thresholdBelowTwo) { try ShareCollection.combining(shares) }
                continue
            }
            let pair = try KeySamples.pair(ShareCollection.combining(shares))
            #expect(pair.publicKey != ceremony.genesis.manifest.quorumKey)
        }
    }

    @Test("the commitments match the shares and the manifest", arguments: Quorum.all)
    func commitments(quorum: Quorum) throws {
        let ceremony = try Ceremony(quorum)
        let genesis = ceremony.genesis
        try genesis.commitments.check(against: genesis.manifest)
        #expect(genesis.commitments.manifestHash == genesis.manifest.hash)
        #expect(genesis.commitments.namespaceName == "qos-namespace")
        #expect(genesis.commitments.namespaceNonce == 12345)
        #expect(genesis.commitments.threshold == UInt32(quorum.threshold))
        #expect(genesis.commitments.shares.map(\.identifier) == ceremony.shares.map(\.[0]))
        #expect(genesis.commitments.shares.map(\.member) == genesis.output.memberOutputs.map(\.member))
        #expect(genesis.commitments.shares.map(\.shareHash) == ceremony.shares.map { SHA512.digest($0) })
    }

    @Test("the output can be read back from its bytes", arguments: Quorum.all)
    func bytes(quorum: Quorum) throws {
        let recoveryKey = try KeySamples.pair(numbered: 1000).publicKey
        let output = try Ceremony(quorum, recoveryKey: recoveryKey).genesis.output
        #expect(try GenesisOutput.decode(output.encoded()) == output)
        let set = MemberSet(
            threshold: UInt32(quorum.threshold), members: try CeremonySamples.members(quorum.count))
        #expect(output.layout == .current(set: set, recoveryKey: recoveryKey.bytes))
        #expect(output.recoveryPermutations.isEmpty)
        #expect(output.hash() == SHA256.digest(output.encoded()))
    }

    /// Consecutive shares from several positions, and some distant ones in another order.
    private func choices(of shares: [[UInt8]], _ count: Int) -> [[[UInt8]]] {
        let starts = [0, 1, shares.count / 2, shares.count - 1]
        return starts.map { start in
            (0..<count).map { shares[(start + $0) % shares.count] }.reversed()
        }
    }
}

// MARK: - The key

extension GenesisTests {
    @Test("the seed is sealed to the recovery key, if there is one")
    func recovery() throws {
        let recovery = try KeySamples.pair(numbered: 1000)
        let genesis = try Ceremony(Quorum(threshold: 2, count: 3), recoveryKey: recovery.publicKey).genesis
        let wrapped = try #require(genesis.output.wrappedQuorumKey)
        #expect(wrapped.count == 129)
        let seed = KeySamples.copy(try recovery.open(wrapped, memory: .guarded))
        #expect(try KeySamples.pair(seed).publicKey == genesis.manifest.quorumKey)
        #expect(genesis.output.quorumKeyHash == SHA512.digest(Array(Hex.encode(seed).utf8)))
    }

    @Test("without a recovery key, the output does not contain the seed")
    func noRecovery() throws {
        let output = try Ceremony(Quorum(threshold: 2, count: 2)).genesis.output
        #expect(output.wrappedQuorumKey == nil)
        let set = MemberSet(threshold: 2, members: try CeremonySamples.members(2))
        #expect(output.layout == .current(set: set, recoveryKey: nil))
    }

    @Test("the test message is signed by the quorum key and sealed to it")
    func testMessage() throws {
        let ceremony = try Ceremony(Quorum(threshold: 2, count: 2))
        let output = ceremony.genesis.output
        let pair = try KeySamples.pair(ShareCollection.combining(ceremony.shares))
        #expect(output.testMessage == Array("qos-test-message".utf8))
        #expect(output.quorumKey == pair.publicKey.bytes)
        try pair.publicKey.verify(output.testMessageSignature, of: output.testMessage)
        #expect(output.testMessageSignature == (try pair.sign(output.testMessage)))
        let opened = KeySamples.copy(try pair.open(output.testMessageCiphertext, memory: .guarded))
        #expect(opened == output.testMessage)
    }

    @Test("every genesis creates a new key")
    func fresh() throws {
        let first = try Ceremony(Quorum(threshold: 2, count: 2))
        let second = try Ceremony(Quorum(threshold: 2, count: 2))
        #expect(first.genesis.manifest.quorumKey != second.genesis.manifest.quorumKey)
        #expect(first.genesis.manifest.hash != second.genesis.manifest.hash)
        #expect(throws: QuorumError.badCommitments) {
            try first.genesis.commitments.check(against: second.genesis.manifest)
        }
    }
}

// MARK: - The manifest

extension GenesisTests {
    @Test("the manifest has version 2 and contains the plan and the key")
    func manifest() throws {
        let plan = try CeremonySamples.plan(threshold: 3, of: 5, approvals: 4)
        let genesis = try Genesis(plan, entropy: EntropySource(), memory: .guarded)
        let expected = try Manifest(
            version: .v2,
            namespace: Namespace(name: "qos-namespace", nonce: 12345, quorumKey: genesis.output.quorumKey),
            pivot: CeremonySamples.pivot,
            manifestSet: MemberSet(threshold: 4, members: CeremonySamples.members(5)),
            shareSet: MemberSet(threshold: 3, members: CeremonySamples.members(5)),
            enclave: CeremonySamples.enclave)
        #expect(genesis.manifest.manifest == expected)
        #expect(genesis.manifest.hash == expected.hash())
        #expect(genesis.manifest.hash == SHA256.digest(expected.encoded()))
        #expect(genesis.manifest == (try CheckedManifest(Manifest.decode(expected.encoded()))))
    }

    @Test("members keep the order of the request, even if it is not alphabetical")
    func order() throws {
        let sorted = try CeremonySamples.members(3)
        let members = [sorted[2], sorted[0], sorted[1]]
        let set = try CheckedMembers(MemberSet(threshold: 2, members: members), as: .shareSet)
        let plan = GenesisPlan(
            namespaceName: "n", namespaceNonce: 0, manifestSet: set, shareSet: set, pivot: CeremonySamples.pivot,
            enclave: CeremonySamples.enclave, recoveryKey: nil)
        let genesis = try Genesis(plan, entropy: EntropySource(), memory: .guarded)
        #expect(genesis.output.memberOutputs.map(\.member) == members)
        #expect(genesis.manifest.manifest.shareSet.members == members)
        let first = try KeySamples.pair(numbered: 3).open(
            genesis.output.memberOutputs[0].encryptedShare, memory: .guarded)
        let share = KeySamples.copy(first)
        #expect(share[0] == 1)
    }

    @Test("a plan can ask for QuorumOS's released layout and its order of members")
    func released() throws {
        let members = try [10, 9, 1].map { try CeremonySamples.member("member\($0)", numbered: $0) }
        let set = try CheckedMembers(MemberSet(threshold: 2, members: members), as: .shareSet).sorted()
        #expect(set.set.members.map(\.alias) == ["member1", "member10", "member9"])
        #expect(set.keys.map(\.bytes) == set.set.members.map(\.publicKey))
        let plan = GenesisPlan(
            namespaceName: "n", namespaceNonce: 0, manifestSet: set, shareSet: set, pivot: CeremonySamples.pivot,
            enclave: CeremonySamples.enclave, recoveryKey: nil, hasReleasedLayout: true)
        let output = try Genesis(plan, entropy: EntropySource(), memory: .guarded).output
        #expect(output.layout == .legacy(threshold: 2))
        #expect(output.memberOutputs.map(\.member) == set.set.members)
        // The quorum key comes first: its length, then its 130 bytes.
        #expect(output.encoded().starts(with: [130, 0, 0, 0] + output.quorumKey))
        #expect(try GenesisOutput.decode(output.encoded()) == output)
    }

    @Test("a share set that was checked as a manifest set is refused")
    func role() throws {
        let set = MemberSet(threshold: 1, members: try CeremonySamples.members(2))
        let approvers = try CheckedMembers(set, as: .manifestSet)
        let plan = GenesisPlan(
            namespaceName: "n", namespaceNonce: 0, manifestSet: approvers, shareSet: approvers,
            pivot: CeremonySamples.pivot, enclave: CeremonySamples.enclave, recoveryKey: nil)
        #expect(throws: QuorumError.badThreshold) {
            try Genesis(plan, entropy: EntropySource(), memory: .guarded)
        }
    }
}

// MARK: - Randomness and memory

extension GenesisTests {
    @Test("a genesis fails if the random source breaks, at whichever draw", arguments: 0..<8)
    func brokenSource(good: Int) throws {
        let draws = (0..<good).map { KeySamples.bytes(64, numbered: 500 + $0) }
        let plan = try CeremonySamples.plan(threshold: 2, of: 2)
        #expect(throws: QuorumError.primitive(.entropyFailed)) {
            try Genesis(plan, entropy: KeySamples.scripted(draws), memory: .guarded)
        }
    }

    @Test("eight draws are enough for two members, and the first one is the seed")
    func draws() throws {
        let draws = (0..<8).map { KeySamples.bytes(64, numbered: 500 + $0) }
        let plan = try CeremonySamples.plan(threshold: 2, of: 2)
        let genesis = try Genesis(plan, entropy: KeySamples.scripted(draws), memory: .guarded)
        let key = try KeySamples.pair(Array(draws[0].prefix(32)))
        #expect(genesis.manifest.quorumKey == key.publicKey)
    }

    @Test("a genesis fails without memory for secrets")
    func noMemory() throws {
        let arena = try SecretArena([SecretArena.SlotClass(bytes: 64, slots: 1)])
        let held = try arena.lend(count: 1)
        let plan = try CeremonySamples.plan(threshold: 2, of: 2)
        #expect(throws: QuorumError.memory(.exhausted)) {
            try Genesis(plan, entropy: EntropySource(), memory: .arena(arena))
        }
        let bytesHeld = held.count
        #expect(bytesHeld == 1)
    }

    @Test("a genesis returns all memory that it borrowed")
    func memory() throws {
        let arena = try SecretArena()
        let plan = try CeremonySamples.plan(
            threshold: 2, of: 3, recoveryKey: KeySamples.pair(numbered: 1000).publicKey)
        _ = try Genesis(plan, entropy: EntropySource(), memory: .arena(arena))
        #expect(arena.slotsLent == 0)
    }
}
