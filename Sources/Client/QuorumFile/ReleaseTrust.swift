// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
import FoundationEssentials
package import Quorum

/// Which enclaves a command with a quorum file trusts.
package struct ReleaseTrust: Sendable {
    package let vouching: EnclaveVouching
    /// Whether anyone can forge the enclave's attestation, so that the key must not protect money.
    package let isTrial: Bool

    private static let variable = "RENCLAVE_POLICY"
    private static let file = "renclave.policy.json"

    /// For an enclave whose documents have this root.
    ///
    /// - Parameter options: replace what comes with the tool.
    /// - Throws: ``CommandFailure`` if the root is not trusted, or if the tool came without the measurements of a
    ///   release and no option names them.
    package init(
        of root: RootFingerprint, _ options: some AttestationChoices, in session: CommandSession
    ) throws(CommandFailure) {
        isTrial = KnownRoot(root) == .development
        let policy: AttestationPolicy
        if options.isGiven {
            policy = try options.read(in: session)
        } else if isTrial {
            policy = AttestationPolicy(roots: [root])
        } else {
            policy = try Self.shipped(in: session)
        }
        guard policy.roots.contains(root) else {
            throw .failed(
                "You do not trust the root of this enclave's attestation, \(root).",
                hint: "If it is the root of your own trial, name its certificate with --root.")
        }
        vouching = EnclaveVouching(policy: policy, clock: session.clock)
    }

    /// The same, after a remark if it is a trial.
    package func remarked(on output: CommandOutput) -> ReleaseTrust {
        if isTrial { output.remark("Note: This is a trial. Do not use it for real money.") }
        return self
    }

    /// The same trust, for an enclave whose build is checked elsewhere.
    package func anyBuild() -> EnclaveVouching {
        var policy = vouching.policy
        policy.measurements = []
        return EnclaveVouching(policy: policy, clock: vouching.clock)
    }

    /// For the enclaves of a manifest.
    package init(
        of manifest: CheckedManifest, _ options: some AttestationChoices, in session: CommandSession
    ) throws(CommandFailure) {
        let certificate = manifest.manifest.enclave.awsRootCertificate
        try self.init(of: RootFingerprint(ofCertificate: certificate), options, in: session)
    }

    /// The policy of the release that this tool belongs to.
    private static func shipped(in session: CommandSession) throws(CommandFailure) -> AttestationPolicy {
        guard let path = session.environment(variable) ?? installedFile, MemberFiles.exists(path) else {
            throw .failed(
                "This tool came without the measurements of a release, so it cannot recognise the enclave.",
                hint: "Build the release's image with make image, and add --policy .build/image/\(file).")
        }
        return try AttestationPolicy(named: path, in: session)
    }

    /// `share/renclave` beside the directory of the tool.
    private static var installedFile: String? {
        guard let tool = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe") else {
            return nil
        }
        let parts = tool.split(separator: "/").dropLast(2).map(String.init) + ["share", "renclave", file]
        return "/" + parts.joined(separator: "/")
    }
}
