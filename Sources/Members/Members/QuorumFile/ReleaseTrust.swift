// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
import FoundationEssentials
package import GatewayAccess
package import Quorum
import QuotedText
package import Session

/// Which enclaves a command with a quorum file trusts.
package struct ReleaseTrust: Sendable {
    package private(set) var vouching: EnclaveVouching
    /// Whether the root is neither AWS's nor a server's, so that the key must not protect money.
    package let isTrial: Bool
    private var source = MeasurementSource.optionOrRelease

    /// What commands say about a trial.
    package static let trialNote = "Note: This is a trial. Do not use it for real money."

    private static let variable = "RENCLAVE_POLICY"
    private static let file = "renclave.policy.json"
    static let serverVariable = "RENCLAVE_SERVER_POLICY"
    static let serverFile = "renclave-server.policy.json"

    /// For an enclave whose documents have this root.
    ///
    /// - Parameter options: replace what comes with the tool.
    /// - Throws: ``CommandFailure`` if the root is not trusted, or if the tool came without the measurements of a
    ///   release and no option names them.
    package init(
        of root: RootFingerprint, _ options: some AttestationChoices, in session: any ToolSession
    ) throws(CommandFailure) {
        isTrial = KnownRoot(root) != .nitro
        let policy: AttestationPolicy
        if options.isGiven {
            policy = try options.read(in: session)
        } else if KnownRoot(root) == .development {
            policy = AttestationPolicy(roots: [root])
        } else {
            policy = try Self.shipped(in: session)
            if session.environment(Self.variable) != nil { source = .variable(Self.variable) }
        }
        guard policy.roots.contains(root) else {
            throw .failed(
                "This enclave's attestation has a root that you haven't trusted: \(root).",
                hint: "If this is the root of your own trial, pass its certificate with --root.")
        }
        vouching = EnclaveVouching(policy: policy, clock: session.clock)
        vouching.otherBuildHint = source.remedy
    }

    /// For the enclaves on these servers. Options can narrow the list, but not widen it.
    ///
    /// A server reports its own measurements, so they only catch a mistake. A tool without any works too.
    package init(
        of machines: [Machine], _ options: some AttestationChoices, in session: any ToolSession
    ) throws(CommandFailure) {
        isTrial = false
        var policy = try options.read(in: session)
        let named = policy.roots
        let trusted = named == AttestationPolicy().roots ? machines : machines.filter { named.contains($0.root) }
        guard !trusted.isEmpty else {
            throw .failed(
                "The roots that you specified don't match any of the machines: \(machines.names).",
                hint: "Omit --root, and remove the roots from the --policy file.")
        }
        if options.policy == nil, let path = session.environment(Self.serverVariable) {
            policy = try Self.policy(at: path, from: Self.serverVariable, in: session)
            source = .variable(Self.serverVariable)
        } else if options.policy == nil, let path = Self.installed(Self.serverFile) {
            policy = try AttestationPolicy(named: path, in: session)
            source = .installed
        }
        vouching = EnclaveVouching(machines: trusted, policy: policy, clock: session.clock)
        vouching.otherBuildHint = source.remedy
    }

    /// Refuses measurements that are probably not for the servers' architecture. No enclave runs a proposed release
    /// yet, so members with the same kind of computer would approve it, and the upgraded server would stay locked.
    package func requireProposableBuild() throws(CommandFailure) {
        guard case .otherArchitecture = source else { return }
        throw .failed("This tool can't tell which build your servers need. Nothing was proposed.", hint: source.remedy)
    }

    /// For proofs under an approved manifest. A server's build is that of the manifest, unless an option names one.
    package func vouchingForCallers(_ options: some AttestationChoices) -> EnclaveVouching {
        vouching.machines.isEmpty || options.policy != nil ? vouching : anyBuild()
    }

    /// Says so if a server's build is compared with no release.
    package func remarkUncomparedBuild(on output: any Reporter) {
        guard !vouching.machines.isEmpty, vouching.policy.measurements.isEmpty else { return }
        output.remark(
            """
            Not compared: the build. This tool was installed without \(Self.serverFile). To check the build, pass a \
            policy file with --policy.
            """)
    }

    /// The same, after a remark if it is a trial.
    package func remarked(on output: any Reporter) -> ReleaseTrust {
        if isTrial { output.remark(Self.trialNote) }
        return self
    }

    /// The same trust, for an enclave whose build is checked elsewhere.
    package func anyBuild() -> EnclaveVouching {
        var vouching = vouching
        vouching.policy.measurements = []
        return vouching
    }

    /// For the enclaves of a manifest.
    package init(
        of manifest: CheckedManifest, _ options: some AttestationChoices, in session: any ToolSession
    ) throws(CommandFailure) {
        guard !manifest.level.isServer else {
            try self.init(of: manifest.machines, options, in: session)
            return
        }
        let certificate = manifest.manifest.enclave.awsRootCertificate
        try self.init(of: RootFingerprint(ofCertificate: certificate), options, in: session)
    }

    /// The policy of the release that this tool belongs to.
    private static func shipped(in session: any ToolSession) throws(CommandFailure) -> AttestationPolicy {
        if let path = session.environment(variable) { return try policy(at: path, from: variable, in: session) }
        guard let path = installed(file) else {
            throw .failed(
                "This tool was installed without release measurements, so it can't verify the enclave.",
                hint: "Set \(variable) to the \(file) of a release that you've verified. Or build the release's "
                    + "image with make image, and add --policy .build/image/\(file).")
        }
        return try AttestationPolicy(named: path, in: session)
    }

    private static func policy(
        at path: String, from variable: String, in session: any ToolSession
    ) throws(CommandFailure) -> AttestationPolicy {
        guard MemberFiles.isStandardInput(path) || MemberFiles.exists(path) else {
            throw .failed(
                "\(variable) is set to \(path.quoted), which doesn't exist.",
                hint: "Set it to the full path of the file with your release's measurements.")
        }
        return try AttestationPolicy(named: path, in: session)
    }

    /// A file in `share/renclave` beside the directory of the tool; nil if it is missing.
    private static func installed(_ file: String) -> String? {
        guard let tool = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe") else {
            return nil
        }
        let parts = tool.split(separator: "/").dropLast(2).map(String.init) + ["share", "renclave", file]
        let path = "/" + parts.joined(separator: "/")
        return MemberFiles.exists(path) ? path : nil
    }
}
