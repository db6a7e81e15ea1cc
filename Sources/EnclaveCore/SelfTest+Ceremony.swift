// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Primitives
import Protocol
import Quorum
import SecretMemory

/// A complete ceremony in a separate enclave with temporary keys: create a quorum key and rebuild it, with every
/// message encoded and decoded.
///
/// It also warms up the process: the Swift runtime looks up each generic type at its first use, which takes longer than
/// the curve operations for three members.
extension SelfTest {
    static var ceremonyAnswers: [KnownAnswer] {
        [KnownAnswer("ceremony", Phase.applicationReady.rawValue) { try ceremony($0) }]
    }

    private static let namespace = EnclaveInfo.Namespace(name: "self-test", nonce: 0)
    private static let head = RequestHead(
        identifier: 1, deadlineMilliseconds: 1000, requestIdentifier: "self-test")

    private struct OtherMessage: Error {}

    /// Replaces the security module, whose registers a test must not change. Its documents are empty.
    private final class Bystander: SecurityModule {
        let rootCertificate: [UInt8] = []

        func register(_ index: Int) -> [UInt8] { [] }
        func commit(_ extensions: [(register: Int, data: [UInt8])]) {}
        func attest(userData: [UInt8]?, nonce: [UInt8]?, publicKey: [UInt8]?) -> [UInt8] { [] }
        func milliseconds() -> Int64 { 0 }
        func randomBytes() -> [UInt8]? { nil }
    }

    private static func ceremony(_ means: Means) throws -> String {
        let enclave = Enclave(
            identity: identity, module: Bystander(), arena: means.arena, entropy: means.entropy,
            library: means.library)
        let keys = try (0..<2).map { _ in
            try QuorumKeyPair.generate(from: means.entropy, memory: .arena(means.arena))
        }
        let genesis = try genesis(of: keys, in: enclave)
        let shares = try keys.enumerated().map { index, key in
            try sealedShare(of: key, at: index, genesis, means)
        }
        try codeInjection()
        return try inject(shares, into: enclave)
    }

    /// The messages with which most enclaves get their key.
    private static func codeInjection() throws {
        let (request, result) = (
            InjectKeyRequest(ciphertext: [1], signature: [2], rules: [3]), InjectKeyResult(phase: .applicationReady)
        )
        guard try received(Payload(.injectKey, request: request)).request(of: .injectKey) == request,
            try received(Payload(.injectKey, result: result)).result(of: .injectKey) == result
        else { throw OtherMessage() }
    }

    /// The identity of no real executable or machine.
    private static var identity: EnclaveIdentity {
        let register = [UInt8](repeating: 0, count: SHA384.byteCount)
        return EnclaveIdentity(
            identifier: [],
            applicationHash: [UInt8](repeating: 0, count: SHA256.byteCount),
            measurements: Measurements(
                pcr0: register, pcr1: register, pcr2: register, pcr3: register, rootCertificate: []),
            policy: .development,
            sandbox: .init(seccomp: false, landlockABI: nil)
        )
    }

    private static func alias(_ index: Int) -> String { "member \(index)" }

    private static func genesis(of keys: [QuorumKeyPair], in enclave: Enclave) throws -> GenesisAnswer {
        let members = keys.enumerated().map { index, key in
            MemberRecord(alias: alias(index), publicKey: key.publicKey.bytes)
        }
        let asked = GenesisBootRequest(
            namespaceName: namespace.name, namespaceNonce: namespace.nonce,
            manifestMembers: members, manifestThreshold: 1, shareMembers: members, shareThreshold: 2,
            pivotHash: nil, pivotArguments: [], recoveryKey: nil, nonce: nil
        )
        let request = try received(Payload(.genesisBoot, request: asked)).request(of: .genesisBoot)
        let answer = try enclave.genesisBoot(request)
        return try received(Payload(.genesisBoot, result: answer)).result(of: .genesisBoot)
    }

    /// Does a member's part: decrypts the share, encrypts it to the enclave, and approves that.
    private static func sealedShare(
        of key: QuorumKeyPair,
        at index: Int,
        _ genesis: GenesisAnswer,
        _ means: Means
    ) throws -> InjectSharesRequest.OfferedShare {
        let memory = SecretSupply.arena(means.arena)
        let ephemeralKey = try QuorumPublicKey(genesis.ephemeralKey)
        let share = try key.open(genesis.encryptedShares[index].ciphertext, memory: memory)
        let sealed = try share.withBytes { share throws(QuorumError) in
            try Envelope.seal(share, to: ephemeralKey, entropy: means.entropy, memory: memory)
        }
        let approved = ShareApproval.message(
            manifestHash: genesis.manifestHash, ephemeralKey: ephemeralKey, sealedShare: sealed)
        return .init(memberAlias: alias(index), sealed: sealed, approval: try key.sign(approved))
    }

    /// The phase after the shares.
    private static func inject(
        _ shares: [InjectSharesRequest.OfferedShare],
        into enclave: Enclave
    ) throws -> String {
        let asked = InjectSharesRequest(
            namespaceName: namespace.name, namespaceNonce: namespace.nonce, shares: shares)
        let request = try received(Payload(.injectShares, request: asked)).request(of: .injectShares)
        let brought = request.shares.map { share in
            BroughtShare(memberAlias: share.memberAlias, form: .sealed(share.sealed ?? [], approval: share.approval))
        }
        let outcome = try enclave.injectShares(namespace: namespace, brought)
        return try received(Payload(.injectShares, result: outcome)).result(of: .injectShares).phase.rawValue
    }

    /// The payload as the other process decodes it.
    private static func received(_ payload: Payload) throws -> Payload {
        let plain = try Message.request(head, payload).encoded()
        guard case .request(_, let received) = try Message(plain: plain, secretCount: 0) else { throw OtherMessage() }
        return received
    }
}
