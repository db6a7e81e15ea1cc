// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
package import Quorum
package import Session
import Synchronization
import TextFormats

/// Lets a paying program follow a change of members or of release, from the quorum file that it already trusts.
///
/// It advances only as far as the enclave has. Otherwise it would reject the old build between the approval of a
/// release and its installation, and the old rules until the new members have approved them. But it stops
/// trusting a machine as soon as it sees its removal.
package final class QuorumFollower<Choices: AttestationChoices & Sendable>: ManifestFollower {
    /// As far as it has advanced, or as far as the last removal of a machine if that is later.
    private let known: Mutex<QuorumFile>
    private let removals: RemovalRecord
    private let warned = Mutex<Set<String>>([])
    private let path: String?
    private let accepted: Choices
    private let session: any ToolSession

    /// - Parameter path: where to save the file as it advances; nil to keep that in memory.
    package init(
        _ file: QuorumFile, savedAt path: String?, accepted: Choices, in session: any ToolSession
    ) throws(CommandFailure) {
        removals = RemovalRecord(for: file, in: session)
        known = Mutex(try removals.read() ?? file)
        self.path = path
        self.accepted = accepted
        self.session = session
    }

    package var removedMachines: [Machine] { known.withLock { $0.formerMachines } }

    /// Looks for removed machines.
    package func refresh(at gateway: GatewayClient) async { _ = await latest(at: gateway) { _ in false } }

    /// A gateway that lists nothing is like one that hides a change: the caller continues with what it knows.
    private func latest(
        at gateway: GatewayClient, preferring isPreferred: (CheckedManifest) -> Bool
    ) async -> QuorumFile {
        guard let offer = try? await gateway.uploads().quorumOffer else { return known.withLock { $0 } }
        let earlier = known.withLock { $0 }
        let following = Following(earlier, offer, by: .gateway, preferring: isPreferred)
        for warning in following.warnings where warned.withLock({ $0.insert(warning).inserted }) {
            session.reporter.remark(warning)
        }
        if following.file.formerMachines != earlier.formerMachines {
            known.withLock { if $0.head.hash == earlier.head.hash { $0 = following.file } }
            removals.keepRemovals(in: following.file)
        }
        return following.file
    }

    /// The file up to the newest wanted manifest that follows the present one.
    package func file(
        after present: CheckedManifest, at gateway: GatewayClient, where isWanted: (CheckedManifest) -> Bool
    ) async -> QuorumFile? {
        let later = await latest(at: gateway, preferring: isWanted)
        return later.manifests(after: present).last(where: isWanted).map(later.through)
    }

    /// Trust in the enclaves of the newest wanted manifest that follows the present one.
    package func trust(
        after present: CheckedManifest, at gateway: GatewayClient, where isWanted: (CheckedManifest) -> Bool
    ) async -> LaterTrust? {
        guard let later = await file(after: present, at: gateway, where: isWanted) else { return nil }
        let manifest = later.present.manifest.checked
        guard let release = try? ReleaseTrust(of: manifest, accepted, in: session) else { return nil }
        // The members have approved this build, which an older tool can't know.
        let vouching = accepted.policy == nil ? release.anyBuild() : release.vouching
        let trust = EnclaveTrust(vouching, manifest: manifest, confirmed: later.confirmed.map(\.checked))
        return LaterTrust(trust, after: present) { [self] in
            var saved = later
            known.withLock { if !$0.hasConfirmed(manifest.hash) { $0 = later } }
            // On Nitro, the next start would compare the saved manifest with the measurements of this tool's release.
            if let path, manifest.level != .nitro { _ = try? saved.save(to: path, in: session) }
            session.reporter.remark("Note: Switched to the updated quorum file, which the members have approved.")
        }
    }
}

extension QuorumFile {
    /// The confirmed manifests after one. If its branch was abandoned, those after the fork.
    fileprivate func manifests(after present: CheckedManifest) -> [CheckedManifest] {
        let chain = confirmed.map(\.checked)
        let tree = ManifestTree(chain: chain, others: abandoned, splitBases: VerifiedParts(of: self).splitBases)
        let passed = Set(tree.chain(to: present.hash).map(\.hash))
        return passed.isEmpty ? [] : chain.filter { !passed.contains($0.hash) }
    }
}

/// Remembers the removal of a machine while a caller's own file can't advance that far, so that a gateway can't hide it
/// again. The record is a later copy of the quorum file.
struct RemovalRecord: Sendable {
    private let own: QuorumFile
    private let folder: RecordFolder?
    private let name: String
    private let session: any ToolSession

    init(for own: QuorumFile, in session: any ToolSession) {
        self.own = own
        self.session = session
        name = "removals-\(Hex.encode(own.genesis.manifest.quorumKey.fingerprint)).quorum"
        folder = session.stateDirectory.map {
            RecordFolder($0, of: "record of removed machines", remedy: "Move it aside, and get the latest quorum file.")
        }
    }

    /// nil unless the record continues the caller's file.
    func read() throws(CommandFailure) -> QuorumFile? {
        let recorded = try folder?.read(name, in: session) { try QuorumFile($0) }
        return recorded?.hasConfirmed(own.head.hash) == true ? recorded : nil
    }

    /// A caller must work without a place to write, so a failure is a warning.
    func keepRemovals(in later: QuorumFile) {
        do {
            let known = try read() ?? own
            let isLater = (later.confirmed + later.abandoned).contains { $0.hash == known.head.hash }
            if isLater, later.formerMachines != known.formerMachines { try folder?.write(later.text, to: name) }
        } catch {
            session.reporter.remark("Warning: Couldn't record the removal of a machine. \(error.sentence)")
        }
    }
}
