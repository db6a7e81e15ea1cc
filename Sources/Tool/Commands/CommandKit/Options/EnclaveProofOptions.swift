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
        help: ArgumentHelp("Your quorum file, or your own copy of the manifest.", valueName: "file"),
        completion: .file())
    package var manifest: String?

    @OptionGroup package var accepted: AttestationOptions

    @Flag(help: "Accept an answer that may be anyone's: nothing is verified. For experiments only.")
    package var insecureDevelopment = false

    /// All files that are read.
    package var files: [String?] { [manifest] + accepted.files }

    /// Whether the options say anything about the enclave.
    package var isGiven: Bool { manifest != nil || insecureDevelopment }

    /// Refuses options that are invalid, or that contradict each other.
    package func validate() throws {
        guard !insecureDevelopment || !accepted.isGiven else {
            throw ValidationError("--insecure-development verifies nothing. Do not combine it with --root or --policy.")
        }
    }

    /// Refuses a command line that says nothing about the enclave.
    package func demand() throws {
        guard isGiven else {
            throw ValidationError(
                "Name your own copy of the manifest with --manifest, or your quorum file with --quorum, so that the "
                    + "enclave can be verified. For experiments, --insecure-development verifies nothing.")
        }
    }

    /// The user's own manifest, and how to recognise its enclaves.
    ///
    /// - Returns: no trust if nothing is verified, after a warning; no manifest if none is named.
    package func read(
        in session: CommandSession
    ) throws(CommandFailure) -> (manifest: CheckedManifest?, trust: EnclaveTrust?) {
        if insecureDevelopment { session.output.remark("Warning: Nothing is verified. Others may know this phrase.") }
        guard let manifest else { return (nil, nil) }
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
