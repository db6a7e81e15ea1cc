// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
package import Contract
import GatewayAPI
import Protocol
package import Quorum
import QuotedText
package import Session
import TextFormats

/// Where an enclave runs, as its gateway reports it. It serves to explain a refusal, and proves nothing.
package struct ReportedPlace: Sendable {
    package let isServer: Bool
    /// On a server: what it stores.
    package let machine: MachineStatus?
    package let root: RootFingerprint?

    /// Reads the response of `GET /enclave/info`.
    package init(_ body: JSONBody) throws(RequestError) {
        let keys = EnclaveInformation.keys
        isServer = try body[keys.attestation.reading(Text().optional)] == EnclaveInfo.AttestationKind.server.rawValue
        machine = try body[keys.machine].flatMap { try? MachineStatus($0) }
        root = try body[keys.root.optional].flatMap { RootFingerprint(bytes: $0) }
    }

    package var level: KeyLevel {
        guard isServer else { return root == .awsNitro ? .nitro : .trial }
        return .server(machine?.autoUnlock == true ? .unlocksItself : .membersUnlock)
    }

    /// Why the key of a manifest does not belong here; nil if it does, or if neither is a server.
    package func difference(from own: CheckedManifest, former: [Machine]) -> CommandFailure? {
        guard isServer || own.level.isServer else { return nil }
        let otherLevel = "This enclave's level (\(level.words)) doesn't match the key's level (\(own.level.words))."
        guard isServer, own.level.isServer else {
            return .failed(
                otherLevel,
                hint: level == .nitro
                    ? "To move the key to this level, run: renclave ceremony update --to-nitro"
                    : """
                    Check that --url points to the right gateway. A different level requires a new key: renclave \
                    ceremony start
                    """)
        }
        if let removed = former.first(where: { $0.root == root }) {
            return .failed(
                "The members have removed this machine, \(removed.name.quoted).",
                hint:
                    "Use the gateway on \(own.machines.names). On the removed machine, run: sudo renclave server forget"
            )
        }
        guard own.machines.contains(where: { $0.root == root }) else { return .unlistedMachine(beside: own.machines) }
        guard let machine, level != own.level else { return nil }
        return .failed(
            otherLevel,
            hint: "Set AUTO_UNLOCK=\(!machine.autoUnlock) on that machine and restart the enclave. Or have the "
                + "members approve the new level: renclave ceremony update "
                + "--\(machine.autoUnlock ? "" : "no-")auto-unlock")
    }
}

extension CommandFailure {
    /// An enclave on none of the machines of a quorum file.
    package static func unlistedMachine(beside listed: [Machine]) -> Self {
        .failed(
            "This enclave isn't running on any of the machines listed in your quorum file: \(listed.names).",
            hint: "If the members have already added it, get their updated quorum file. To add it, run: renclave "
                + "ceremony machines --add NAME.machine")
    }
}
