// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import Client
import Protocol

/// The tool of payers, approvers, members and operators: `renclave <noun> <verb>`.
package struct RenclaveCommand: ParsableCommand {
    /// The name, the help page and the nouns.
    package static let configuration = CommandConfiguration(
        commandName: "renclave",
        abstract: "Make payments within limits that your team approves.",
        discussion: """
            Wallet keys stay in an enclave, which signs only what the rules permit: who may pay whom, and how much a \
            day. Larger payments can wait in the inbox until people approve them. Members are the people who guard \
            the keys and set the rules together. Any one of them can freeze all signing.

            Commands reach the enclave through a gateway. Its address comes from --url, RENCLAVE_URL or your \
            profile, else it is \(GatewayAddress.standard.text). For tokens and certificates, see renclave help profile.

            Exit status: 0 success, 1 refused or failed, 2 wrong usage.
            """,
        examples: [
            "renclave send 2500 USDC --to Northwind --id invoice-4711", "renclave budget show",
            "renclave inbox",
            "renclave inbox approve 4b441203", "renclave rules get", "renclave rules budget 30000 USDC",
            "renclave rules propose", "renclave freeze", "renclave demo",
        ],
        version: Version.product,
        groupedSubcommands: [payers, approvers, members, operators, experts]
    )

    private static var payers: CommandGroup {
        CommandGroup(
            name: "Payment",
            subcommands: [
                SendCommand.self, PaymentsCommand.self, WalletCommand.self, SignerCommand.self,
                BitcoinSignerCommand.self, CallerCommand.self, ProfileCommand.self, DemoCommand.self,
            ])
    }

    private static var approvers: CommandGroup {
        CommandGroup(
            name: "Approver",
            subcommands: [InboxCommand.self, ConsoleCommand.self, FreezeCommand.self, ApproveOperationCommand.self])
    }

    private static var members: CommandGroup {
        CommandGroup(
            name: "Member",
            subcommands: [
                RulesCommand.self, BudgetCommand.self, JoinCommand.self, CeremonyCommand.self, ApproveCommand.self,
                UnlockCommand.self, DrillCommand.self, RecoverCommand.self, KeyCommand.self,
            ])
    }

    private static var operators: CommandGroup {
        CommandGroup(
            name: "Operator",
            subcommands: [
                StatusCommand.self, DoctorCommand.self, AuditCommand.self, ServerCommand.self, TokenCommand.self,
            ])
    }

    private static var experts: CommandGroup {
        CommandGroup(
            name: "Expert",
            subcommands: [
                AttestationCommand.self, SeedCommand.self, BootCommand.self, ManifestCommand.self, ShareCommand.self,
                ForwardCommand.self, NetworkCommand.self,
            ])
    }

    /// Creates the command without values, as the parser needs it.
    package init() {}
}

/// `renclave wallet …`
struct WalletCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "wallet",
        abstract: "Get addresses and signatures from keys that stay in the enclave.",
        examples: [
            "renclave wallet new hot.wallet",
            "renclave wallet list",
            "renclave wallet address hot.wallet --chain ethereum",
        ],
        subcommands: [
            WalletNewCommand.self, WalletImportCommand.self, WalletListCommand.self, WalletAddressCommand.self,
            WalletAccountCommand.self, WalletSignCommand.self, WalletSignBatchCommand.self, WalletExportCommand.self,
            WalletOpenCommand.self,
        ]
    )
}

/// `renclave payments …`
struct PaymentsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "payments", abstract: "List, show and cancel the payments of a signer.",
        examples: [
            "renclave payments", "renclave payments show invoice-4711", "renclave payments cancel invoice-4711",
        ],
        subcommands: [
            PaymentsListCommand.self, PaymentsShowCommand.self, PaymentsCancelCommand.self, PaymentsConfirmCommand.self,
        ],
        defaultSubcommand: PaymentsListCommand.self)
}

/// `renclave rules …`
struct RulesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rules", abstract: "Decide who may pay whom, and how much.",
        examples: [
            "renclave rules get",
            "renclave rules add receiver Acme 0x52908400098527886E0F7030069857D2E4169EE7",
            "renclave rules budget 30000 USDC",
            #"renclave rules propose --note "for the invoices of May""#,
        ],
        subcommands: [
            RulesNewCommand.self, RulesCheckCommand.self, RulesExposureCommand.self, RulesProposeCommand.self,
            RulesApproveCommand.self, RulesLoadCommand.self, RulesShowCommand.self, RulesGetCommand.self,
            RulesAddCommand.self, RulesRemoveCommand.self,
            RulesBudgetCommand.self, RulesRenewCommand.self, RulesForgetCommand.self,
        ])
}

/// `renclave inbox …`
struct InboxCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "inbox", abstract: "Read, approve and reject the payments, exports and rules that wait.",
        discussion: "renclave inbox lists what waits, and with --all also what is decided.",
        examples: [
            "renclave inbox",
            "renclave inbox show 4b441203",
            "renclave inbox approve 4b441203",
            #"renclave inbox reject 4b441203 --reason "wrong address""#,
        ],
        subcommands: [
            InboxListCommand.self, InboxShowCommand.self, InboxApproveCommand.self, InboxRejectCommand.self,
            InboxInviteCommand.self,
        ],
        defaultSubcommand: InboxListCommand.self)
}

/// `renclave budget …`
struct BudgetCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "budget", abstract: "Show what the limits over time have left, and give an enclave their grant.",
        subcommands: [BudgetShowCommand.self, BudgetGrantCommand.self])
}

/// `renclave caller …`
struct CallerCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "caller", abstract: "Create the key with which a program signs its calls.",
        subcommands: [CallerCreateCommand.self])
}

/// `renclave audit …`
struct AuditCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "audit", abstract: "Check and read the audit log of what enclaves did.",
        subcommands: [AuditVerifyCommand.self, AuditShowCommand.self, AuditFollowCommand.self])
}

/// `renclave token …`
struct TokenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Create and list the tokens of a gateway.",
        subcommands: [TokenCreateCommand.self, TokenListCommand.self])
}

/// `renclave key …`
struct KeyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Create and show the keys of members.",
        subcommands: [KeyGenerateCommand.self, KeyShowCommand.self, KeyPassphraseCommand.self, KeyRetireCommand.self]
    )
}

/// `renclave ceremony …`
struct CeremonyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ceremony",
        abstract: "Create a quorum key, and change its release, members or machines.",
        discussion: """
            The quorum key protects all wallets, and each member holds a share of it. A new one takes five commands: \
            join, ceremony start, approve, unlock, status.
            """,
        subcommands: [
            CeremonyStartCommand.self, CeremonyUpdateCommand.self, CeremonyMembersCommand.self,
            CeremonyMachinesCommand.self, CeremonyForgetCommand.self,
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

/// `renclave attestation …`
struct AttestationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "attestation",
        abstract: "Show and verify attestation documents.",
        discussion: """
            An attestation document says which program runs in an enclave, and carries data that the enclave adds. \
            FILE contains a document as CBOR, hexadecimal, base64 or a JSON array of integers, or a gateway's answer \
            with attestation_doc. Use - for standard input.
            """,
        subcommands: [AttestationShowCommand.self, AttestationVerifyCommand.self]
    )
}

/// `renclave boot …`
struct BootCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "boot",
        abstract: "Boot an enclave: create a quorum key, or prepare the enclave to receive an existing one.",
        discussion: """
            With --keys, the command reads the members' secret keys, runs the whole ceremony from one terminal, and \
            shows each step. This is for trials only: in a real ceremony each member keeps their own key, decrypts \
            with renclave share decrypt, and seals with renclave share seal.

            With --root or --policy, the command verifies the enclave's attestation documents: the one of the genesis, \
            and the one of the key that shares are sealed to.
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
            A manifest says which application may have the quorum key, in which enclave, and who decides. FILE is a \
            manifest or its envelope in a format of QuorumOS, or a gateway's answer with manifest_envelope. Use - for \
            standard input.
            """,
        subcommands: [
            ManifestShowCommand.self, ManifestHashCommand.self, ManifestVerifyCommand.self,
            ManifestApproveCommand.self, ManifestJoinCommand.self,
        ]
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
