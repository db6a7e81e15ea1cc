// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import Contract
package import GatewayAccess
import Primitives
package import Quorum
import Rules
import SecretMemory
import Session
import TextFormats

/// As which caller a command signs its calls.
package struct CallerOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Sign requests with this caller key, NAME.pem. (default: RENCLAVE_CALLER, or the key from renclave join)",
            valueName: "file"),
        completion: .file())
    package var caller: String?

    /// Whether the option or the environment names a key.
    package func isNamed(in session: CommandSession) -> Bool { namedFile(in: session) != nil }

    private func namedFile(in session: CommandSession) -> String? { caller ?? session.environment(CallerKey.variable) }

    private func file(in session: CommandSession) -> String? {
        namedFile(in: session) ?? Profiles(in: session).callerKey
    }

    /// The caller's name in the rules, which is that of its file.
    package func name(in session: CommandSession) -> String? {
        file(in: session)?.split(separator: "/").last.map { String($0.dropLast(".pem".count)) }
    }

    /// nil if no caller is named.
    package func signer(
        under manifest: @autoclosure () throws -> CheckedManifest?, in session: CommandSession
    ) throws -> CallerKey.Signer? {
        guard let file = file(in: session) else { return nil }
        guard let quorumKey = try manifest()?.quorumKey.fingerprint else {
            throw CommandFailure.misuse(
                """
                Signing as a caller requires your quorum file, which identifies the quorum key. Pass it with \
                --manifest.
                """)
        }
        let key = try CommandFailure.explaining { try CallerKey(file: file, in: session) }
        return { [clock = session.clock] in try key.authorization(of: $0, $1, quorumKey: quorumKey, at: clock()) }
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
