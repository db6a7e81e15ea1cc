// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
package import GatewayAccess
import Intent
import Networks
import NodeAccess
import PaymentEngine
import PaymentJournal
package import Rules
import SignerAPI
import Wallets

extension Payer {
    enum Role {
        /// One of the wallets that the signer was started with.
        case own
        /// Only ``ChainContext/payer(ofDeposit:at:under:)`` decides that.
        case deposit
        /// The rules have named its wallet since its sweep began. Its engine only follows and cancels payments.
        case formerDeposit
    }

    /// Whether it has no bookmark of its own, and an engine only while someone holds it.
    var isDeposit: Bool { role != .own }

    /// nil for one of the signer's own addresses.
    var depositWallet: OwnWallet? {
        guard isDeposit, let origin = wallet.origin else { return nil }
        return .derived(type: origin.type, data: origin.data)
    }
}

extension ChainContext {
    /// Decides the one exemption: a deposit address skips the audit log and the gateway's fence, unless it's watched.
    ///
    /// Each is a new sender, which must not read the whole log. That is safe because its engine signs only sweeps, and
    /// a repeated sweep only moves money between the quorum's own wallets. A wallet that has a name in the rules, or is
    /// one of the signer's own, is never exempt. Watched addresses share the ``SweepLog``.
    func payer(ofDeposit wallet: WalletSource, at address: Address, under rules: SigningRules) throws -> Payer {
        let payer = payer(of: wallet, at: address, under: rules)
        guard payer.role != .formerDeposit else {
            throw SignerError(
                .unknownAccount, "This wallet has a name in the rules, but isn't one of the signer's wallets.",
                hint: "sweep it through a signer that was started with it, or with --node")
        }
        return payer
    }

    /// One of the signer's own addresses, or the deposit address of a sweep.
    func payer(of report: PaymentReport) async throws -> Payer {
        let (sender, id) = (report.account.sender, report.payment.id)
        if case .derived(let type, let data)? = report.payment.summary.fromWallet {
            return payer(
                of: WalletSource(seedType: type, seedData: data), at: sender, under: try await rules.recentOrLast())
        }
        guard id.flatMap({ SweepID($0) })?.topUp == 0, !payers.contains(where: { $0.address == sender }) else {
            return try payer(sender)
        }
        throw SignerError(
            .unknownAccount, "The journal doesn't say which wallet has the address \(sender).",
            hint: "repeat the sweep first, or add --type TYPE --data DATA --node CHAIN=URL to renclave payments cancel")
    }

    func payer(of wallet: WalletSource, at address: Address, under rules: SigningRules) -> Payer {
        if let own = payers.first(where: { $0.address == address }) { return own }
        let network = nodes.network
        let role: Payer.Role = rules.namedWallets(among: [wallet]).isEmpty ? .deposit : .formerDeposit
        return Payer(address: address, network: network, wallet: wallet, path: network.defaultPath, role: role)
    }
}

extension SigningRules {
    /// Those of these derived wallets that have a name, as the rules define them.
    package func namedWallets(among derived: [WalletSource]) -> [WalletSource] {
        names.wallets.compactMap { wallet(named: $0.name) }.filter { named in
            named.origin != nil && derived.contains { $0.origin == named.origin }
        }
    }
}
