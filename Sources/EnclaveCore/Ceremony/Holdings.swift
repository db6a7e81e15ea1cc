// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol
package import Quorum
import SecretMemory
import Wallets

/// A manifest that the enclave has accepted, with its approvals and commitments.
package struct AdoptedManifest: Sendable {
    package let checked: CheckedManifest
    /// Valid approvals of the manifest set, one for each member.
    private(set) var approvals: [Approval]
    /// Checked against the manifest.
    package var commitments: ShareCommitments?

    init(_ checked: CheckedManifest, approvals: [Approval], commitments: ShareCommitments?) {
        self.checked = checked
        self.approvals = approvals
        self.commitments = commitments
    }

    /// Reads a manifest for any enclave, with its valid approvals. Nothing says yet that its members count.
    package init(envelope text: [UInt8], commitments: [UInt8]?) throws(EnclaveError) {
        let envelope = try ManifestAdmission.read(text)
        let checked = try ManifestAdmission.check(envelope.manifest)
        let commitments = try commitments.map(CommitmentsText.init(json:))?.decoded()
        if let commitments, (try? commitments.check(against: checked)) == nil {
            throw EnclaveError(.badCommitments, field: "share_commitments")
        }
        self.init(checked, approvals: checked.valid(envelope.manifestSetApprovals), commitments: commitments)
    }

    /// Whether the quorum key has confirmed that this manifest's members follow those of another one.
    package func provesChangeOfMembers(after held: AdoptedManifest) -> Bool {
        guard let commitments else { return false }
        return commitments.proveChange(to: checked) && !checked.mayRestoreMachine(after: held.checked)
            && commitments.successions.continues(held.commitments?.successions ?? [])
    }

    /// Refuses this manifest unless it is an approved update by the members of another one.
    package func requireUpdate(of held: AdoptedManifest) throws(EnclaveError) {
        try SuccessorChecks(held: held, rules: .production).check(checked, approvals: approvals)
    }

    /// Whether the manifest set's threshold is reached.
    var isApproved: Bool { approvals.count >= checked.manifestSet.threshold }

    /// Refuses a manifest from which no enclave of production could boot.
    package func requireApproved() throws(EnclaveError) {
        guard isApproved else {
            throw EnclaveError(.notEnoughApprovals, field: "manifest_envelope.manifestSetApprovals")
        }
    }

    /// Adds the approvals of members who have not approved yet.
    mutating func add(_ others: [Approval]) {
        approvals += others.filter { other in !approvals.contains { $0.member == other.member } }
    }

    /// The manifest as it is answered.
    package var message: HeldManifest {
        HeldManifest(
            manifestEnvelope: checked.envelope(with: approvals),
            manifestHash: checked.hash,
            commitments: commitments.map { CommitmentsText($0) }
        )
    }
}

/// One member's share, in guarded memory until the key is rebuilt.
final class HeldShare: Sendable {
    private let bytes: SecretBytes

    /// The share's x, which is not secret.
    let identifier: UInt8

    /// Copies a share of at least one byte.
    init(_ share: borrowing Span<UInt8>) throws(EnclaveError) {
        bytes = try SecretSupply.guarded.copy(share)
        identifier = share[0]
    }

    /// Compares shares in constant time.
    func isEqual(to share: borrowing Span<UInt8>) -> Bool {
        bytes.withBytes { ConstantTime.equal($0, share) }
    }

    func withBytes<Result: ~Copyable, Failure: Error>(
        _ body: (borrowing Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try bytes.withBytes(body)
    }
}

/// The complete quorum key and what is derived from it.
package final class ProvisionedKey: Sendable {
    package let pair: QuorumKeyPair
    let seeds: SeedDerivation
    let seal: WalletSeal
    let wallets: WalletCache
    /// 8 bytes.
    let check: [UInt8]

    init(_ pair: QuorumKeyPair, namespaceName: String, shelf: WalletShelf? = nil) throws(QuorumError) {
        self.pair = pair
        seeds = try SeedDerivation(from: pair, namespaceName: namespaceName)
        check = pair.keyCheck(namespaceName: namespaceName)
        wallets = try WalletCache(shelf: shelf)
        seal = WalletSeal(pair, namespaceName: namespaceName)
    }
}

/// The two keys that an enclave creates at each boot instruction and binds to the manifest in its registers.
package struct BootKeys: Sendable {
    /// Members encrypt their shares, and other enclaves the quorum key, to this key. It is erased once the key is
    /// provisioned.
    private(set) var setup: QuorumKeyPair?
    /// The key in the attestation documents of a provisioned enclave.
    package let live: QuorumKeyPair
    /// The live key names the run, so its part in the grant begins and ends with that key.
    package let custody: LockedCustody
    let usedApprovals = UsedApprovals()

    init(setup: QuorumKeyPair, live: QuorumKeyPair, store: (any StateStore)?) {
        self.setup = setup
        self.live = live
        custody = LockedCustody(setupKey: setup.publicKey, store: store)
    }

    /// The same without the setup key, to which nothing may be encrypted any more.
    var provisioned: BootKeys {
        var keys = self
        keys.setup = nil
        return keys
    }
}

/// A genesis and its answer, kept until the key is complete.
struct AnsweredGenesis: Sendable {
    let request: GenesisBootRequest
    let answer: GenesisAnswer

    /// The answer, if the request is the one that was answered.
    func answer(to other: GenesisBootRequest) -> GenesisAnswer? {
        // `==` treats Unicode-equivalent namespace names as equal, but derived phrases depend on the bytes.
        let isSame = other == request && other.namespaceName.utf8.elementsEqual(request.namespaceName.utf8)
        return isSame ? answer : nil
    }
}

/// The call whose shares completed the key.
struct Completion: Sendable {
    /// ``BroughtShare/digest(of:)``.
    let digest: [UInt8]
    let result: InjectSharesResult
}

/// What the enclave holds besides its state. Every secret in it is erased when its last owner releases it.
package struct Holdings: Sendable {
    package var manifest: AdoptedManifest?
    /// Created for the manifest.
    package var bootKeys: BootKeys?
    /// By the member's position in the share set.
    var shares: [Int: HeldShare] = [:]
    /// The number of shares that the key was rebuilt from.
    var sharesUsed = 0
    var genesis: AnsweredGenesis?
    package var key: ProvisionedKey?
    /// Set if shares completed the key.
    var completion: Completion?
    /// The answer to the last change of members that this enclave made.
    package var memberChange: ChangeMembersResult?
    /// The manifest of the last change of members, if that came after the enclave's own manifest.
    package var successor: AdoptedManifest?
    /// The request that delivered the key, if another enclave forwarded it.
    var forwarded: InjectKeyRequest?
    /// nil if the key came without one, in production. No rules are accepted then.
    package var floor: RulesFloor? = RulesFloor()
    package var rules: HeldRules?
    /// The newest rules that are known to have been active, here or elsewhere. A share's claim never changes it.
    package var lastActive = RulesMark.noRules
    package var freezes = FreezeLog()
    /// Why this build cannot use the rules that came with the key.
    package var rulesProblem: String?

    /// The manifest of the present members. Only their approvals count, and only their manifests get the key.
    package var members: AdoptedManifest? { successor ?? manifest }

    /// Whether members may have approved rules for this key. An unknown floor could hide some.
    var hasHadRules: Bool { floor != RulesFloor() }

    /// Whether shares have completed the key.
    package var wasUnlockedByMembers: Bool { completion != nil }

    /// The quorum's part of the enclave's information.
    var status: EnclaveInfo.QuorumStatus? {
        guard let checked = manifest?.checked else { return nil }
        return EnclaveInfo.QuorumStatus(
            namespace: .init(name: checked.manifest.namespace.name, nonce: checked.manifest.namespace.nonce),
            manifestHash: checked.hash,
            publicKey: checked.quorumKey.bytes,
            fingerprint: checked.quorumKey.fingerprint,
            keyCheck: key?.check,
            threshold: checked.shareSet.set.threshold,
            sharesReceived: UInt32(key == nil ? shares.count : sharesUsed)
        )
    }
}
