// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import CommandKit

extension CommandGroup {
    /// The commands for people and programs that pay.
    package static var payers: CommandGroup {
        CommandGroup(
            name: "Payment",
            subcommands: [
                SendCommand.self, PaymentsCommand.self, BalanceCommand.self, DepositsCommand.self, SweepCommand.self,
                WalletCommand.self, SignerCommand.self, ServiceCommand.self, BitcoinSignerCommand.self,
                CallerCommand.self, ProfileCommand.self,
            ])
    }
}

extension SendCommand: LongCommand {}
extension SweepCommand: LongCommand {}
extension BalanceCommand: LongCommand {}
extension PaymentsListCommand: LongCommand {}
extension PaymentsShowCommand: LongCommand {}
extension PaymentsCancelCommand: LongCommand {}
extension PaymentsConfirmCommand: LongCommand {}
extension PaymentsBackupCommand: LongCommand {}
extension PaymentsRecoverCommand: LongCommand {}
extension PaymentsMoveCommand: LongCommand {}
extension WalletAddressCommand: LongCommand {}
extension WalletListCommand: LongCommand {}
extension WalletSignBatchCommand: LongCommand {}

/// `renclave payments …`
struct PaymentsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "payments", abstract: "List and cancel a signer's payments, and repair its journal.",
        examples: [
            "renclave payments", "renclave payments show INV-0007", "renclave payments cancel INV-0007",
        ],
        subcommands: [
            PaymentsListCommand.self, PaymentsShowCommand.self, PaymentsCancelCommand.self, PaymentsConfirmCommand.self,
            PaymentsBackupCommand.self, PaymentsRecoverCommand.self, PaymentsMoveCommand.self,
        ],
        defaultSubcommand: PaymentsListCommand.self)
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
            WalletNewCommand.self, WalletImportCommand.self, WalletUploadCommand.self, WalletListCommand.self,
            WalletAddressCommand.self,
            WalletAccountCommand.self, WalletSignCommand.self, WalletSignBatchCommand.self, WalletExportCommand.self,
            WalletOpenCommand.self,
        ]
    )
}

/// `renclave caller …`
struct CallerCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "caller", abstract: "Create the key that a program uses to sign its requests.",
        subcommands: [CallerCreateCommand.self])
}
