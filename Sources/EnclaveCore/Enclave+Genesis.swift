// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import Quorum
import SecretMemory

extension Enclave {
    /// Creates the quorum key, splits it among the members, commits to the shares, and erases it. Repeating the request
    /// returns the same answer while the enclave holds it.
    ///
    /// - Throws: ``EnclaveError`` with the wrong field, ``EnclaveError/Code/pivotMismatch``, or a failure of the
    ///   machine; nothing has changed then.
    func genesisBoot(_ request: GenesisBootRequest) throws(EnclaveError) -> GenesisAnswer {
        try change(for: .genesisBoot, again: { $0.holdings.genesis?.answer(to: request) }) {
            _ throws(EnclaveError) in
            try store?.admit(nil)
            let plan = try GenesisPlan(request, identity: identity)
            let genesis: Genesis
            do throws(QuorumError) {
                genesis = try Genesis(plan, entropy: entropy, memory: .arena(arena))
            } catch {
                throw EnclaveError(lower: error)
            }
            let (keys, setupKey) = try makeBootKeys()
            // QuorumOS's client refuses a genesis document that has a nonce.
            let nonce = request.isForQuorumOS == true ? nil : request.nonce
            let output = genesis.output.encoded()
            let document = try genesisDocument(output, nonce: nonce)
            let adopted = AdoptedManifest(genesis.manifest, approvals: [], commitments: genesis.commitments)
            let answer = GenesisAnswer(
                genesis, output: output, ephemeralKey: setupKey.publicKey, manifest: adopted.message, document: document
            )
            let holdings = Holdings(
                manifest: adopted, bootKeys: keys, genesis: AnsweredGenesis(request: request, answer: answer))
            return Change(
                value: answer, commit: try adopt(holdings, entering: [.genesisBooted, .waitingForQuorumShards]))
        }
    }

    /// Repeats the answer to the genesis boot until the key is provisioned.
    ///
    /// - Throws: ``EnclaveError/Code/noGenesis``.
    func genesisAnswer() throws(EnclaveError) -> GenesisAnswer {
        guard let answer = try read({ $0.holdings.genesis?.answer }) else { throw EnclaveError(.noGenesis) }
        return answer
    }

    /// The manifest that the enclave holds.
    ///
    /// - Throws: ``EnclaveError/Code/noManifest``.
    func heldManifest() throws(EnclaveError) -> HeldManifest {
        guard let manifest = try read({ $0.holdings.manifest }) else { throw EnclaveError(.noManifest) }
        return manifest.message
    }
}

extension GenesisPlan {
    /// Makes the plan for a request to this enclave.
    init(_ request: GenesisBootRequest, identity: EnclaveIdentity) throws(EnclaveError) {
        guard Limits.namespaceNameBytes.contains(request.namespaceName.utf8.count) else {
            throw EnclaveError(.outOfRange, field: "namespace_name")
        }
        guard request.nonce.map({ Limits.attestationNonceBytes.contains($0.count) }) ?? true else {
            throw EnclaveError(.outOfRange, field: "nonce")
        }
        try self.init(
            namespaceName: request.namespaceName,
            namespaceNonce: request.namespaceNonce,
            manifestSet: Self.checked(
                request.manifestMembers, request.manifestThreshold, as: .manifestSet, field: "manifest_members"),
            shareSet: Self.checked(request.shareMembers, request.shareThreshold, as: .shareSet, field: "share_members"),
            pivot: Self.pivot(request, identity),
            enclave: NitroConfig(identity.measurements, namesCommit: request.isForQuorumOS != true),
            recoveryKey: Self.recoveryKey(request),
            hasReleasedLayout: request.isForQuorumOS == true
        )
    }

    private static func checked(
        _ members: [MemberRecord],
        _ threshold: UInt32,
        as role: CheckedMembers.Role,
        field: StaticString
    ) throws(EnclaveError) -> CheckedMembers {
        guard members.count <= Limits.members else { throw EnclaveError(.outOfRange, field: field) }
        let members = members.map { QuorumMember($0) }
        for (index, member) in members.enumerated() where !member.hasAlias {
            throw EnclaveError(.outOfRange, field: field, index: index, "alias")
        }
        do {
            return try CheckedMembers(MemberSet(threshold: threshold, members: members), as: role, areNew: true)
        } catch {
            switch error.place {
            case .memberAlias(_, let index):
                throw EnclaveError(.duplicateMember, field: field, index: index, "alias")
            case .memberKey(_, let index):
                let reason: EnclaveError.Code = error.error == .duplicateMember ? .duplicateMember : .badPublicKey
                throw EnclaveError(
                    error.error.isOfTheMachine ? .internalFailure : reason, field: field, index: index, "pub_key")
            case .threshold, .quorumKey:
                throw EnclaveError(
                    .outOfRange, field: role == .shareSet ? "share_threshold" : "manifest_threshold")
            }
        }
    }

    /// The pivot is this executable, which takes no arguments from a manifest.
    private static func pivot(
        _ request: GenesisBootRequest, _ identity: EnclaveIdentity
    ) throws(EnclaveError) -> Pivot {
        let own = identity.applicationHash
        if let hash = request.pivotHash {
            guard hash.count == own.count else { throw EnclaveError(.outOfRange, field: "pivot_hash") }
            guard hash == own || hash.allSatisfy({ $0 == 0 }) else {
                throw EnclaveError(.pivotMismatch, field: "pivot_hash")
            }
        }
        guard request.pivotArguments.isEmpty else { throw EnclaveError(.pivotMismatch, field: "pivot_args") }
        return Pivot(hash: own, restart: .never)
    }

    private static func recoveryKey(_ request: GenesisBootRequest) throws(EnclaveError) -> QuorumPublicKey? {
        guard let bytes = request.recoveryKey else { return nil }
        guard let key = try? QuorumPublicKey(bytes), key.encryptionPoint != key.signingPoint else {
            throw EnclaveError(.badPublicKey, field: "dr_key")
        }
        return key
    }
}

extension NitroConfig {
    /// The measurements that a manifest names, taken from the enclave that creates it.
    ///
    /// - Parameter namesCommit: false for QuorumOS's client, which expects an empty commit.
    fileprivate init(_ measurements: Measurements, namesCommit: Bool) {
        self.init(
            pcr0: measurements.pcr0,
            pcr1: measurements.pcr1,
            pcr2: measurements.pcr2,
            pcr3: measurements.pcr3,
            awsRootCertificate: measurements.rootCertificate,
            qosCommit: namesCommit ? "renclave \(Version.product)" : ""
        )
    }
}

extension GenesisAnswer {
    /// The answer to a genesis.
    init(_ genesis: Genesis, output: [UInt8], ephemeralKey: QuorumPublicKey, manifest: HeldManifest, document: [UInt8])
    {
        self.init(
            quorumPublicKey: genesis.manifest.quorumKey.bytes,
            ephemeralKey: ephemeralKey.bytes,
            manifestEnvelope: manifest.manifestEnvelope,
            manifestHash: manifest.manifestHash,
            threshold: genesis.manifest.shareSet.set.threshold,
            encryptedShares: genesis.output.memberOutputs.map { EncryptedShare($0) },
            commitments: CommitmentsText(genesis.commitments),
            genesisOutput: output,
            recoveryWrappedKey: genesis.output.wrappedQuorumKey,
            attestationDocument: document
        )
    }
}
