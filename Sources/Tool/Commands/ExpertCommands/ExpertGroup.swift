// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import CommandKit

extension CommandGroup {
    /// The commands for single steps that the other commands combine.
    package static var experts: CommandGroup {
        CommandGroup(
            name: "Expert",
            subcommands: [
                AttestationCommand.self, SeedCommand.self, BootCommand.self, ManifestCommand.self, ShareCommand.self,
                ForwardCommand.self, NetworkCommand.self,
            ])
    }
}

/// `renclave attestation …`
struct AttestationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "attestation",
        abstract: "Show and verify attestation documents.",
        discussion: """
            An attestation document states which program is running in an enclave, along with data that the enclave \
            adds. FILE contains a document as CBOR, hexadecimal, base64 or a JSON array of integers, or a gateway \
            response with attestation_doc. Use - for standard input.
            """,
        subcommands: [AttestationShowCommand.self, AttestationVerifyCommand.self]
    )
}

/// `renclave seed …`
struct SeedCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "seed",
        abstract: "Generate, derive and check seed phrases (BIP39).",
        subcommands: [
            SeedGenerateCommand.self, SeedDeriveCommand.self, SeedOpenCommand.self, SeedValidateCommand.self,
        ]
    )
}

/// `renclave boot …`
struct BootCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "boot",
        abstract: "Boot an enclave: create a quorum key, or prepare the enclave to receive an existing one.",
        discussion: """
            With --keys, the command reads the members' secret keys, runs the whole ceremony from one terminal, and \
            shows each step. This is for trials only: in a real ceremony, each member keeps their own key, decrypts \
            with renclave share decrypt, and seals with renclave share seal.

            With --root or --policy, the command verifies the enclave's attestation documents for both the genesis and \
            the key that shares are sealed to.
            """,
        subcommands: [BootGenesisCommand.self, BootStandardCommand.self]
    )
}

/// `renclave manifest …`
struct ManifestCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "manifest",
        abstract: "Show, check and approve manifests.",
        discussion: """
            A manifest specifies which application may have the quorum key, which enclave it runs in, and who approves \
            changes. FILE is a manifest or its envelope in a QuorumOS format, or a gateway response with \
            manifest_envelope. Use - for standard input.
            """,
        subcommands: [
            ManifestShowCommand.self, ManifestHashCommand.self, ManifestVerifyCommand.self,
            ManifestApproveCommand.self, ManifestJoinCommand.self,
        ]
    )
}

/// `renclave share …`
struct ShareCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "share",
        abstract: "Decrypt, seal, inject and combine shares of a quorum key.",
        subcommands: [
            ShareDecryptCommand.self, ShareSealCommand.self, ShareInjectCommand.self, ShareCombineCommand.self,
        ]
    )
}

/// `renclave network …`
struct NetworkCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "network",
        abstract: "Create, remove and show the TAP interface between this host and a guest.",
        subcommands: [
            NetworkUpCommand.self, NetworkDownCommand.self, NetworkRenewCommand.self, NetworkStatusCommand.self,
        ]
    )
}
