// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAccess
package import Quorum
package import Session
import TextFormats

/// Carries a resumption between members, of whom some don't reach the gateway. Each line is a signed text: the status
/// of a run, or a member's resumption. It holds no secret.
package struct ResumptionFile: Sendable {
    package let path: String
    /// Verified.
    package private(set) var runs: [ProvenRun] = []
    /// Unchecked.
    package private(set) var resumptions: [SignedText] = []

    /// A file that doesn't exist is empty.
    package init(_ path: String, under manifest: CheckedManifest, in session: any ToolSession) throws(CommandFailure) {
        self.path = path
        guard MemberFiles.exists(path) else { return }
        let lines = try MemberFiles.read(path, "resumption file", in: session).split(separator: 0x0A).map(
            Array.init)
        do {
            for text in try lines.filter({ !$0.withoutLayout.isEmpty }).map(SignedText.init(json:)) {
                if text.member == nil {
                    runs.append(try ProvenRun(text, by: manifest.quorumKey))
                } else {
                    _ = try Resumption(text)
                    resumptions.append(text)
                }
            }
        } catch {
            throw .failed(
                "\(path) is damaged, or wasn't created by renclave unfreeze for this quorum key. Nothing was signed.",
                hint: "Ask for the file again, or specify a new file.")
        }
    }

    /// Writes the statuses, and a member's resumption in place of their earlier one.
    package mutating func save(_ resumption: SignedText, beside fresh: [ProvenRun]) throws(CommandFailure) {
        runs = fresh
        resumptions = resumptions.filter { $0.member != resumption.member } + [resumption]
        let text: [UInt8] = (runs.map(\.signed) + resumptions).flatMap { $0.json + [0x0A] }
        try StagedFile(text.span, for: path, mode: 0o644).publish(replacing: MemberFiles.exists(path))
    }
}
