// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
package import GatewayAccess
import Members
package import Quorum
package import Session

/// How a command checks that an encrypted answer is from the right enclave, and not from the gateway.
package struct EnclaveProofOptions: ParsableArguments {
    @Option(
        name: [.long, .customLong("quorum")],
        help: ArgumentHelp(
            """
            Your quorum file or manifest. (default, except in seed generate: RENCLAVE_QUORUM, or the one in your \
            profile)
            """,
            valueName: "file"),
        completion: .file())
    package var manifest: String?

    @OptionGroup package var accepted: AttestationOptions

    @Flag(help: "Accept the response without verifying who sent it. For experiments only.")
    package var insecureDevelopment = false

    /// All files that are read.
    package var files: [String?] { [manifest] + accepted.files }

    /// Whether the options say anything about the enclave.
    package var isGiven: Bool { manifest != nil || insecureDevelopment }

    /// Refuses options that are invalid, or that contradict each other.
    package func validate() throws {
        guard !insecureDevelopment || !accepted.isGiven else {
            throw ValidationError(
                "--insecure-development skips all verification, so it can't be combined with --root or --policy.")
        }
    }

    /// Fails early if neither the options, the environment nor the profile says anything about the enclave.
    package func demand(in session: CommandSession) throws(CommandFailure) {
        guard !insecureDevelopment, try path(in: session) == nil else { return }
        throw .misuse(
            "A quorum file is required to verify the enclave. Pass it with --quorum or set RENCLAVE_QUORUM, or "
                + "pass your own copy of the manifest with --manifest.",
            hint: "If you have an invitation, renclave status shows how to get the file. For experiments only, "
                + "--insecure-development skips all verification.")
    }

    /// An experiment may be with another enclave than that of the user's own quorum file.
    private func path(in session: CommandSession) throws(CommandFailure) -> String? {
        if isGiven { return manifest }
        return try QuorumOptions.ownPath(in: session)
    }

    /// The user's own manifest, and how to recognise its enclaves.
    ///
    /// - Returns: no trust if nothing is verified, after a warning; no manifest if none is named.
    package func read(
        in session: CommandSession
    ) throws(CommandFailure) -> (manifest: CheckedManifest?, trust: EnclaveTrust?) {
        if insecureDevelopment { session.output.remark("Warning: Verification is off. Others may know this phrase.") }
        guard let manifest = try path(in: session) else { return (nil, nil) }
        let offered = try OfferedManifest.read(manifest, in: session)
        let own = try offered.checked()
        guard !insecureDevelopment else { return (own, nil) }
        return (own, EnclaveTrust(try vouching(for: own, in: session), manifest: own, confirmed: offered.confirmed))
    }

    private func vouching(
        for own: CheckedManifest, in session: CommandSession
    ) throws(CommandFailure) -> EnclaveVouching {
        if own.level.isServer, manifest != "-" {
            return try ReleaseTrust(of: own, accepted, in: session).vouchingForCallers(accepted)
        }
        if !accepted.isGiven, manifest != "-", let trust = try? ReleaseTrust(of: own, accepted, in: session) {
            return trust.vouching
        }
        return EnclaveVouching(policy: try accepted.read(in: session), clock: session.clock)
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
