// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import SecretMemory

extension Enclave {
    /// Checks that the enclave waits for shares of a namespace, before it reads them.
    ///
    /// - Throws: as ``injectShares(namespace:_:)``.
    func expectShares(for namespace: EnclaveInfo.Namespace) throws(EnclaveError) {
        let manifest = try read { $0.holdings.manifest }
        guard let manifest else { throw EnclaveError(.internalFailure) }
        try check(namespace, against: manifest)
    }

    /// Checks shares, keeps the valid ones, and rebuilds the key once there are enough. Afterwards, repeating the call
    /// that completed the key returns the same answer; other shares are not checked.
    ///
    /// - Throws: ``EnclaveError/Code/namespaceMismatch``, ``EnclaveError/Code/manifestNotApproved``, or a failure
    ///   of the machine; nothing has changed then.
    func injectShares(
        namespace: EnclaveInfo.Namespace,
        _ shares: [BroughtShare]
    ) throws(EnclaveError) -> InjectSharesResult {
        let digest = BroughtShare.digest(of: shares)
        let outcome = try change(
            for: .injectShares,
            again: { state throws(EnclaveError) in try answer(to: digest, of: namespace, after: state.holdings) }
        ) { state throws(EnclaveError) in
            guard let manifest = state.holdings.manifest else { throw EnclaveError(.internalFailure) }
            try check(namespace, against: manifest)
            var judge = try ShareJudge(state.holdings, rules: identity.policy.rules, arena: arena)
            var judgements: [InjectSharesResult.Judgement] = []
            for share in shares {
                judgements.append(.init(memberAlias: share.memberAlias, flaw: try judge.judge(share)))
            }
            let held = judge.held
            guard held.count >= manifest.checked.shareSet.threshold, held.count > state.holdings.shares.count else {
                return Self.keeping(held, judge.claims, manifest, judgements)
            }
            guard let pair = try rebuild(from: held), pair.publicKey == manifest.checked.quorumKey else {
                return Self.dropping(state.holdings, manifest, judgements)
            }
            do throws(QuorumError) {
                let key = try ProvisionedKey(
                    pair, namespaceName: manifest.checked.manifest.namespace.name, shelf: shelf)
                let names = manifest.checked.shareSet.aliases(at: held.keys)
                note(
                    "rebuilt the key from the shares of \(names.joined(separator: ", ")); lowest version of the "
                        + "rules: \(judge.claims.floor.version)"
                )
                return Self.providing(
                    key, from: digest, sharesUsed: held.count, judge.claims, manifest, keys: state.holdings.bootKeys,
                    judgements)
            } catch {
                throw EnclaveError(lower: error)
            }
        }
        return try outcome.get()
    }

    /// The answer to shares that arrive when the key is complete; `nil` if it is not.
    ///
    /// The call that completed the key gets the same answer again. Other calls learn only that no share is needed: the
    /// answer must not reveal whether a guess or a copy is right.
    private func answer(
        to digest: [UInt8], of namespace: EnclaveInfo.Namespace, after holdings: Holdings
    ) throws(EnclaveError) -> Result<InjectSharesResult, EnclaveError>? {
        guard let key = holdings.key, let manifest = holdings.manifest else { return nil }
        try check(namespace, against: manifest)
        if let completion = holdings.completion, ConstantTime.equal(completion.digest.span, digest.span) {
            return .success(completion.result)
        }
        return .success(
            InjectSharesResult(
                phase: .applicationReady,
                sharesReceived: UInt32(holdings.sharesUsed),
                threshold: manifest.checked.shareSet.set.threshold,
                judgements: [],
                quorumPublicKey: key.pair.publicKey.bytes,
                isOtherKey: false
            ))
    }

    private func check(_ namespace: EnclaveInfo.Namespace, against manifest: AdoptedManifest) throws(EnclaveError) {
        let own = manifest.checked.manifest.namespace
        guard namespace.name.utf8.elementsEqual(own.name.utf8) else {
            throw EnclaveError(.namespaceMismatch, field: "namespace_name")
        }
        guard namespace.nonce == own.nonce else { throw EnclaveError(.namespaceMismatch, field: "namespace_nonce") }
        guard !identity.policy.rules.requiresApprovals || manifest.isApproved else {
            throw EnclaveError(.manifestNotApproved)
        }
    }

    /// The key that all held shares rebuild; `nil` if they do not fit together.
    private func rebuild(from held: [Int: HeldShare]) throws(EnclaveError) -> QuorumKeyPair? {
        do {
            var collection = try ShareCollection(capacity: held.count, shareBytes: ShareCollection.seedShareBytes)
            for share in held.values {
                try share.withBytes { bytes throws(QuorumError) in try collection.append(bytes) }
            }
            let seed = try collection.combined(memory: .arena(arena))
            return try seed.withBytes { bytes throws(QuorumError) in try QuorumKeyPair(seed: bytes) }
        } catch {
            if error.isOfTheMachine { throw EnclaveError(lower: error) }
            return nil
        }
    }

    // MARK: What comes of it

    private typealias Outcome = Change<Result<InjectSharesResult, EnclaveError>>

    /// Too few shares so far, or nothing new.
    private static func keeping(
        _ held: [Int: HeldShare],
        _ claims: ShareClaims,
        _ manifest: AdoptedManifest,
        _ judgements: [InjectSharesResult.Judgement]
    ) -> Outcome {
        let result = InjectSharesResult(
            phase: .waitingForQuorumShards,
            sharesReceived: UInt32(held.count),
            threshold: manifest.checked.shareSet.set.threshold,
            judgements: judgements,
            quorumPublicKey: nil,
            isOtherKey: false
        )
        return Change(value: .success(result)) { state, _ in
            state.holdings.shares = held
            state.holdings.floor = claims.floor
            state.holdings.freezes = claims.freezes
        }
    }

    /// The shares rebuild a different key. Without commitments, it is unknown which share is wrong. Submitted
    /// commitments prove only that the holder of the manifest's key signed some hashes. But commitments that this
    /// enclave created and checked itself can be contradicted only by an internal error.
    private static func dropping(
        _ holdings: Holdings,
        _ manifest: AdoptedManifest,
        _ judgements: [InjectSharesResult.Judgement]
    ) -> Outcome {
        guard holdings.genesis == nil else {
            return Change(value: .failure(EnclaveError(.internalFailure))) { state, now throws(EnclaveError) in
                try state.fail(at: now)
            }
        }
        let result = InjectSharesResult(
            phase: .waitingForQuorumShards,
            sharesReceived: 0,
            threshold: manifest.checked.shareSet.set.threshold,
            judgements: judgements,
            quorumPublicKey: nil,
            isOtherKey: true
        )
        return Change(value: .success(result)) { state, _ in state.holdings.shares = [:] }
    }

    /// The key is complete: erase the shares, the setup key and the genesis answer.
    private static func providing(
        _ key: ProvisionedKey,
        from digest: [UInt8],
        sharesUsed: Int,
        _ claims: ShareClaims,
        _ manifest: AdoptedManifest,
        keys: BootKeys?,
        _ judgements: [InjectSharesResult.Judgement]
    ) -> Outcome {
        let result = InjectSharesResult(
            phase: .applicationReady,
            sharesReceived: UInt32(sharesUsed),
            threshold: manifest.checked.shareSet.set.threshold,
            judgements: judgements,
            quorumPublicKey: key.pair.publicKey.bytes,
            isOtherKey: false
        )
        return Change(value: .success(result)) { state, now throws(EnclaveError) in
            try state.machine.enter(.quorumKeyProvisioned, at: now)
            try state.machine.enter(.applicationReady, at: now)
            state.holdings = Holdings(
                manifest: manifest, bootKeys: keys?.provisioned, sharesUsed: sharesUsed, key: key,
                completion: Completion(digest: digest, result: result), floor: claims.floor, freezes: claims.freezes)
        }
    }
}
