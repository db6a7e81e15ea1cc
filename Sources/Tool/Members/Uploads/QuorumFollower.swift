// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
package import Quorum
package import Session
import Synchronization

/// Lets a paying program follow a change of members or of release, from the quorum file that it already trusts.
///
/// It advances only as far as the enclave has. Otherwise it would reject the old build between the approval of a
/// release and its installation, and the old rules until the new members have approved them.
package final class QuorumFollower<Choices: AttestationChoices & Sendable>: ManifestFollower {
    /// As far as it has advanced.
    private let known: Mutex<QuorumFile>
    private let path: String?
    private let accepted: Choices
    private let session: any ToolSession

    /// - Parameter path: where to save the file as it advances; nil to keep that in memory.
    package init(_ file: QuorumFile, savedAt path: String?, accepted: Choices, in session: any ToolSession) {
        known = Mutex(file)
        self.path = path
        self.accepted = accepted
        self.session = session
    }

    /// The file up to the newest wanted manifest that follows the present one.
    package func file(
        after present: CheckedManifest, at gateway: GatewayClient, where isWanted: (CheckedManifest) -> Bool
    ) async -> QuorumFile? {
        guard let copies = try? await gateway.uploads().quorumFiles, !copies.isEmpty else { return nil }
        var later = known.withLock { $0 }
        guard later.manifest(withHash: present.hash) != nil else { return nil }
        later.follow(copies)
        let confirmed = later.confirmed.map(\.checked)
        // If the present manifest is no longer among them, a change of members has overtaken it.
        let following =
            confirmed.firstIndex { $0.hash == present.hash }.map { confirmed[($0 + 1)...] }
            ?? confirmed.drop { !$0.hasMembers(of: later.present.manifest.checked) }
        return following.last(where: isWanted).map(later.through)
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
            known.withLock { $0 = later }
            // On Nitro, the next start would compare the saved manifest with the measurements of this tool's release.
            if let path, manifest.level != .nitro { _ = try? saved.save(to: path, in: session) }
            session.reporter.remark("Note: Switched to the updated quorum file, which the members have approved.")
            if let warning = later.warning(ifOvertaken: present) { session.reporter.remark(warning) }
        }
    }
}
