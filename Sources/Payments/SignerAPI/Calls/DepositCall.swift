// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// The calls of a signer that watches deposits.
package enum DepositCall: CaseIterable, Sendable {
    case address, list, show, credit, hold, release, status, check, accept, proofs

    var declaration: SignerCall.Declaration {
        switch self {
        case .address:
            SignerCall.get(
                "/deposit_addresses/{number}", "deposit_address",
                "Show a customer's deposit address, and watch all addresses up to it.", .object(ProvenAddress.self),
                AddressSelection.parameters, roles: [.pay]
            ).with(AddressSelection.number)
        case .list:
            SignerCall.get(
                "/deposits", "deposits", "List deposits.", .object(ListedDeposits.self), DepositSelection.parameters)
        case .show:
            SignerCall.get("/deposits/{id}", "deposit", "Show a deposit.", .object(ReportedDeposit.self)).with(Self.id)
        case .credit:
            Self.decision("credit", "Report that you have booked a deposit, so that it can be swept.", [.pay])
        case .hold:
            Self.decision("hold", "Keep a deposit on its address, and stop offering it.", [.pay])
        case .release:
            Self.decision("release", "Offer a held deposit again.", [.pay, .repair])
        case .status:
            SignerCall.get(
                "/deposit_watch", "deposit_watch", "Show each chain's scan for deposits, and why sweeps wait.",
                .object(WatchStatus.self))
        case .check:
            SignerCall.post(
                "/deposit_watch/check", "check_deposits", "Compare a wallet's deposits with its balances now.",
                SignerRole.allCases, .object(WalletToCheck.self), .object(CheckedWallet.self))
        case .accept:
            SignerCall.post(
                "/deposit_watch/accept", "accept_remainder",
                "Accept a balance that transfers don't explain, so that later deposits are offered.", [.repair],
                .object(RemainderToAccept.self), .object(CheckedWallet.self))
        case .proofs:
            SignerCall.get(
                "/deposit_proofs", "deposit_proofs", "List the watched wallets for `renclave audit reconcile`.",
                .object(StoredProofs.self), ProofSelection.parameters)
        }
    }

    /// Whether it changes the deposit that its path names, and has no fields.
    package var isDecision: Bool { [.credit, .hold, .release].contains(self) }

    private static let id = Field("id", Text(), "The deposit's ID.")

    private static func decision(_ verb: String, _ summary: String, _ roles: [SignerRole]) -> SignerCall.Declaration {
        SignerCall.post("/deposits/{id}/\(verb)", verb, summary, roles, nil, .object(ReportedDeposit.self)).with(id)
    }
}

/// The calls about deposits, with their types. A signer that watches implements them, and so does its client.
package protocol DepositService: Sendable {
    /// Also raises the highest watched number to this one.
    func address(_ selection: AddressSelection) async throws -> ProvenAddress
    /// The oldest first.
    func deposits(_ selection: DepositSelection) async throws -> ListedDeposits
    /// It is verified first.
    func deposit(_ id: String) async throws -> ReportedDeposit
    /// It is on the disk when this returns. Repeating it is harmless.
    func credit(_ id: String) async throws -> ReportedDeposit
    /// The same for a hold. A credited deposit can't be held.
    func hold(_ id: String) async throws -> ReportedDeposit
    /// Returns a held deposit to `received`.
    func release(_ id: String) async throws -> ReportedDeposit
    /// Asks no node.
    func status() async throws -> WatchStatus
    /// Reports a node's failure for each balance, instead of throwing.
    func check(_ wallet: WalletToCheck) async throws -> CheckedWallet
    /// Refuses a remainder that isn't the present one.
    func accept(_ remainder: RemainderToAccept) async throws -> CheckedWallet
    /// Verifies nothing, and asks neither a node nor the gateway.
    func proofs(_ selection: ProofSelection) async throws -> StoredProofs
}
