// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Primitives
import Protocol
import Quorum
import SecretMemory

/// What members tell a restarted enclave with their shares. One member can stop signing, but end no freeze.
struct ShareClaims: Sendable {
    var floor: RulesFloor
    var freezes: FreezeLog

    /// - Returns: false if the freezes can't be read, or are too many.
    fileprivate mutating func add(_ approval: ApprovalOfShare) -> Bool {
        floor.version = max(floor.version, approval.rulesVersion)
        guard !approval.freezes.isEmpty else { return true }
        guard let open = try? FreezeLog(text: approval.freezes).open, open.count <= FreezeLog.mostInShare else {
            return false
        }
        freezes.merge(FreezeLog(open: open))
        return true
    }
}

/// Checks the shares of one call one by one. A wrong share affects neither the shares already held nor the others in
/// the call.
struct ShareJudge {
    typealias Flaw = InjectSharesResult.Flaw

    private let manifest: AdoptedManifest
    private let setupKey: QuorumKeyPair
    private let genesis: GenesisAnswer?
    private let rules: TrustRules
    private let arena: SecretArena

    /// The shares held before and those accepted since, by the member's position.
    private(set) var held: [Int: HeldShare]
    /// What the approvals of the accepted shares have named.
    private(set) var claims: ShareClaims

    /// - Parameter holdings: must have a manifest and a setup key.
    /// - Throws: ``EnclaveError/Code/internalFailure``.
    init(_ holdings: Holdings, rules: TrustRules, arena: SecretArena) throws(EnclaveError) {
        guard let manifest = holdings.manifest, let setupKey = holdings.bootKeys?.setup else {
            throw EnclaveError(.internalFailure)
        }
        self.manifest = manifest
        self.setupKey = setupKey
        genesis = holdings.genesis?.answer
        self.rules = rules
        self.arena = arena
        held = holdings.shares
        claims = ShareClaims(floor: holdings.floor ?? RulesFloor(), freezes: holdings.freezes)
    }

    /// Accepts a share or returns what is wrong with it.
    ///
    /// - Throws: ``EnclaveError/Code/outOfSecureMemory`` or another failure of the machine.
    mutating func judge(_ share: BroughtShare) throws(EnclaveError) -> Flaw? {
        guard let place = manifest.checked.shareSet.index(ofAlias: share.memberAlias) else { return .unknownMember }
        switch share.form {
        case .plain(let secret):
            guard !rules.requiresSealedShares else { return .sealedShareRequired }
            return try secret.withBytes { bytes throws(EnclaveError) in
                if Envelope.looksLikeEnvelope(bytes) { return .shareStillEncrypted }
                return try accept(bytes, from: place)
            }
        case .sealed(let ciphertext, let approval):
            let isFirst = held[place] == nil
            var claimed = claims
            if let flaw = try judge(approval, of: ciphertext, from: place, addingTo: &claimed) { return flaw }
            guard let opened = try open(ciphertext) else {
                return isOfTheGenesis(ciphertext) ? .shareStillEncrypted : .badShare
            }
            let flaw = try opened.withBytes { bytes throws(EnclaveError) in try accept(bytes, from: place) }
            guard flaw == nil else { return flaw }
            claims.floor = claimed.floor
            // A member may repeat their share, but can't fill the log that way.
            if isFirst || claimed.freezes.open.count <= FreezeLog.mostInShare { claims.freezes = claimed.freezes }
            return nil
        }
    }

    /// Checks the member's approval. QuorumOS's form, a signature over the manifest's hash, is accepted unless the
    /// rules require more.
    private func judge(
        _ approval: [UInt8]?,
        of ciphertext: [UInt8],
        from place: Int,
        addingTo claims: inout ShareClaims
    ) throws(EnclaveError) -> Flaw? {
        guard let approval else { return rules.requiresSealedShares ? .approvalRequired : nil }
        let key = manifest.checked.shareSet.keys[place]
        let (given, hash, setup) = (ApprovalOfShare(packed: approval), manifest.checked.hash, setupKey.publicKey)
        func message(_ version: UInt64?) -> [UInt8] {
            ShareApproval.message(
                manifestHash: hash, ephemeralKey: setup, sealedShare: ciphertext, rulesVersion: version,
                freezes: given.freezes)
        }
        if try isValid(given.signature, of: message(given.rulesVersion), by: key) {
            return claims.add(given) ? nil : .badApproval
        }
        guard !rules.requiresSealedShares else { return .badApproval }
        if try isValid(approval, of: message(nil), by: key) { return nil }
        guard try isValid(approval, of: hash, by: key) else { return .badApproval }
        return nil
    }

    private func isValid(
        _ signature: [UInt8], of message: [UInt8], by key: QuorumPublicKey
    ) throws(EnclaveError) -> Bool {
        do {
            try key.verify(signature, of: message)
            return true
        } catch {
            if error.isOfTheMachine { throw EnclaveError(lower: error) }
            return false
        }
    }

    private func open(_ ciphertext: [UInt8]) throws(EnclaveError) -> SecretBytes? {
        do {
            return try setupKey.open(ciphertext, memory: .arena(arena))
        } catch {
            if error.isOfTheMachine { throw EnclaveError(lower: error) }
            return nil
        }
    }

    /// Whether a ciphertext is a share as the genesis encrypted it, which the member has not decrypted yet.
    private func isOfTheGenesis(_ ciphertext: [UInt8]) -> Bool {
        genesis?.encryptedShares.contains { $0.ciphertext == ciphertext } ?? false
    }

    private mutating func accept(_ share: borrowing Span<UInt8>, from place: Int) throws(EnclaveError) -> Flaw? {
        guard share.count == ShareCollection.seedShareBytes else { return .badShare }
        let identifier = Int(share[0])
        if let commitments = manifest.commitments {
            let hash = SHA512.digest(share)
            guard place < commitments.shares.count else { return .badShare }
            let committed = commitments.shares[place].shareHash
            guard identifier == place + 1, ConstantTime.equal(hash.span, committed.span) else { return .badShare }
        }
        guard (1...manifest.checked.shareSet.keys.count).contains(identifier) else { return .badShare }
        for (other, held) in held {
            // The same share again is fine; a different one for a taken member or x is refused.
            if other == place { return held.isEqual(to: share) ? nil : .badShare }
            guard held.identifier != share[0] else { return .badShare }
        }
        held[place] = try HeldShare(share)
        return nil
    }
}
