// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
package import GatewayAPI
package import GatewayAccess
package import Quorum
package import Session
import Synchronization
import TextFormats
package import VerifiedLog

/// The manifests under which an audit log can have been written: the reader's own, and all that approved changes link
/// to them. They serve only to read the log. ``Following`` alone decides what a quorum file adopts.
package struct LogManifests: Sendable {
    /// The reader's chain, the oldest first.
    package let own: [CheckedManifest]
    /// What it was built from, unverified.
    package let uploads: [Upload]
    /// Each other branch, from the first of the reader's manifests to its end.
    private(set) var branches: [[CheckedManifest]] = []
    /// The reader's chain, continued as far as the members have.
    private var current: [CheckedManifest]

    /// - Parameter file: the one that `own` is from, for its abandoned branches.
    package init(own: [CheckedManifest], file: QuorumFile? = nil, uploads: [Upload] = []) {
        self.own = own
        self.uploads = uploads.filter(\.kind.isQuorumData)
        current = own
        guard let head = own.last else { return }
        let uploaded = Uploads(all: uploads, invited: [], user: nil).quorumOffer
        let offer = ((file?.offer ?? QuorumOffer()) + uploaded).about(head.quorumKey)
        var parts = VerifiedParts(chain: own)
        parts.add(offer)
        let tree = ManifestTree(chain: own, others: parts.manifests, splitBases: parts.splitBases)
        branches = tree.leaves.filter { $0 != head.hash }.map(tree.chain)
        // The choices aren't verified, because they only decide which branch is called given up.
        let (abandoned, chosen) = (Set((file?.abandoned ?? []).map(\.hash)), offer.choices.map(\.kept))
        current = tree.chain(to: tree.end(after: head.hash, avoiding: abandoned) { chosen.contains($0.hash) })
    }

    /// Adds what is kept beside log files, and at a gateway. One that doesn't respond adds nothing.
    package init(
        own: [CheckedManifest], file: QuorumFile?, beside companions: LogCompanions, at address: GatewayAddress?,
        in session: any ToolSession
    ) async {
        var uploads = companions.uploads
        if let address, let listed = try? await Uploads(at: address, in: session) { uploads += listed.all }
        self.init(own: own, file: file, uploads: uploads)
    }

    /// Each once, the reader's own first.
    package var all: [CheckedManifest] {
        var seen: Set<[UInt8]> = []
        return (own + branches.joined()).filter { seen.insert($0.hash).inserted }
    }

    /// The last of the reader's branch.
    var newest: CheckedManifest? { current.last }

    func isGivenUp(_ manifest: CheckedManifest) -> Bool { !(own + current).contains { $0.hash == manifest.hash } }
}

extension RunAttestation {
    /// Trusts the runs under all those manifests, and reports each one under a branch that was given up.
    ///
    /// - Parameter isQuiet: whether to leave out the remarks on the release.
    package init(
        under manifests: LogManifests, _ accepted: any AttestationChoices, isQuiet: Bool = false,
        in session: any ToolSession
    ) throws {
        guard let own = manifests.own.last else { throw CommandFailure.noQuorumFile }
        var release = try ReleaseTrust(of: own, accepted, in: session)
        if !isQuiet { release = release.remarked(on: session.reporter) }
        if let newest = manifests.newest, newest.level == .nitro, own.level.isServer {
            release = (try? ReleaseTrust(of: newest, accepted, in: session)) ?? release
        }
        let reported = ReportedRuns()
        self.init(release.anyBuild(), under: manifests.all) { run in
            guard manifests.isGivenUp(run.manifest), reported.isNew(run.liveKey.run) else { return }
            session.reporter.remark(
                "Note: The run \(Hex.encode(run.liveKey.run).prefix(8)) in the audit log used manifest "
                    + "\(run.manifest.nonce) on a branch that was given up.")
        }
    }
}

private final class ReportedRuns: Sendable {
    private let runs = Mutex<Set<[UInt8]>>([])

    func isNew(_ run: [UInt8]) -> Bool { runs.withLock { $0.insert(run).inserted } }
}

extension QuorumFile {
    /// Leaves each completed change with the gateway, which keeps it beside the audit log. Unlike an uploaded file, it
    /// is never replaced. A gateway that refuses must not keep members from unlocking.
    package func leaveChanges(at address: GatewayAddress, in session: any ToolSession) async {
        let changes = confirmed.dropFirst() + abandoned
        guard !changes.isEmpty else { return }
        try? await GatewayClient.withClient(of: address, in: session) { client in
            for link in try await client.uploads().missingLinks(Array(changes), of: self) {
                try await client.upload(.quorumLink, named: link.name, link.content)
            }
        }
    }
}
