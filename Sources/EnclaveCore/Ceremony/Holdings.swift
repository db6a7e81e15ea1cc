// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import SecretMemory
import Wallets

/// A manifest that the enclave has accepted, with its approvals and commitments.
struct AdoptedManifest: Sendable {
    let checked: CheckedManifest
    /// Valid approvals of the manifest set, one for each member.
    private(set) var approvals: [Approval]
    /// Checked against the manifest.
    var commitments: ShareCommitments?

    init(_ checked: CheckedManifest, approvals: [Approval], commitments: ShareCommitments?) {
        self.checked = checked
        self.approvals = approvals
        self.commitments = commitments
    }

    /// Whether the manifest set's threshold is reached.
    var isApproved: Bool { approvals.count >= checked.manifestSet.threshold }

    /// Adds the approvals of members who have not approved yet.
    mutating func add(_ others: [Approval]) {
        approvals += others.filter { other in !approvals.contains { $0.member == other.member } }
    }

    /// The manifest as it is answered.
    var message: HeldManifest {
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
final class ProvisionedKey: Sendable {
    let pair: QuorumKeyPair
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
struct BootKeys: Sendable {
    /// Members encrypt their shares, and other enclaves the quorum key, to this key. It is erased once the key is
    /// provisioned.
    private(set) var setup: QuorumKeyPair?
    /// The key in the attestation documents of a provisioned enclave.
    let live: QuorumKeyPair
    /// The live key names the run, so its part in the grant begins and ends with that key.
    let custody: LockedCustody
    let usedApprovals = UsedApprovals()

    init(setup: QuorumKeyPair, live: QuorumKeyPair) {
        self.setup = setup
        self.live = live
        custody = LockedCustody(setupKey: setup.publicKey)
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
struct Holdings: Sendable {
    var manifest: AdoptedManifest?
    /// Created for the manifest.
    var bootKeys: BootKeys?
    /// By the member's position in the share set.
    var shares: [Int: HeldShare] = [:]
    /// The number of shares that the key was rebuilt from.
    var sharesUsed = 0
    var genesis: AnsweredGenesis?
    var key: ProvisionedKey?
    /// Set if shares completed the key.
    var completion: Completion?
    /// The answer to the last change of members that this enclave made.
    var memberChange: ChangeMembersResult?
    /// The manifest of the last change of members, if that came after the enclave's own manifest.
    var successor: AdoptedManifest?
    /// The request that delivered the key, if another enclave forwarded it.
    var forwarded: InjectKeyRequest?
    /// nil if the key came without one, in production. No rules are accepted then.
    var floor: RulesFloor? = RulesFloor()
    var rules: HeldRules?
    /// Why this build cannot use the rules that came with the key.
    var rulesProblem: String?

    /// The manifest of the present members. Only their approvals count, and only their manifests get the key.
    var members: AdoptedManifest? { successor ?? manifest }

    /// Whether members may have approved rules for this key. An unknown floor could hide some.
    var hasHadRules: Bool { floor?.version != 0 || isFrozen }

    /// Whether a member has voided the rules. They stay only to tell the callers.
    var isFrozen: Bool { floor?.isFrozen == true }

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
