// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
package import Intent
package import Networks
import Protocol
import QuotedText
import RuleAnalysis
package import Rules
package import Session
package import TextFormats
import Wallets

extension SigningRules {
    /// What members must know before they approve, with a mark below each imported key, and each passkey's words.
    package var page: [Statement] { annotated(rules.reduce(words) { $1.splittingAllowlist(in: $0) }) }

    func annotated(_ rows: [Statement]) -> [Statement] {
        let marks = importedKeys.map { (below: $0.wallet.statement, network: $0.network) }
        let passkeys = approvers.compactMap { person in NamedPasskey(of: person).map { (person.words, $0.words) } }
        return rows.flatMap { row -> [Statement] in
            if let (_, spoken) = passkeys.first(where: { $0.0 == row }) { return [row, ("  words", spoken.text)] }
            guard let mark = marks.first(where: { $0.below == row }) else { return [row] }
            return [row, ("  IMPORTED", "for \(mark.network.name); \(Screen.importedKey.text)")]
        }
    }

    /// A sentence for each imported key that earlier rules do not name.
    package func warnings(ofKeysImportedSince old: SigningRules) -> [String] {
        importedKeys.filter { new in !old.names.wallets.contains { $0.isSameWallet(as: new.wallet) } }.map {
            "Warning: \(Self.risk(ofImported: $0.wallet))"
        }
    }

    /// A sentence for each imported key.
    package var importRisks: [String] { importedKeys.map { Self.risk(ofImported: $0.wallet) } }

    private static func risk(ofImported wallet: Names.KnownWallet) -> String {
        "The wallet \(wallet.name.quoted) is IMPORTED: \(Screen.importedKey.text)."
    }

    /// Where a named wallet cannot do what the document says.
    var walletWarnings: [RulesRemark] {
        let damaged = names.wallets.filter { wallet in
            if case .sealed(let text, _) = wallet.source { !WalletSeal.isSealed(text) } else { false }
        }
        var warnings: [RulesRemark] = damaged.map {
            .warning(
                """
                The entry \($0.name.quoted) doesn't contain a sealed wallet, so the enclave will reject these \
                rules.
                """)
        }
        for (wallet, own) in importedKeys {
            for rule in rules where rule.covers(wallet) {
                guard let network = rule.kind.network, network != own else { continue }
                warnings.append(
                    .warning(
                        "The rule \(rule.name.quoted) is for \(network.name), but its wallet "
                            + "\(wallet.name.quoted) is an imported key that signs only for \(own.name)."))
            }
        }
        return warnings
    }

    private var importedKeys: [(wallet: Names.KnownWallet, network: Network)] {
        names.wallets.compactMap { wallet in wallet.onlyNetwork.map { (wallet, $0) } }
    }

    /// A request that also has the id or the origin of the wallet in its `wallet_name`; any other request as it is.
    package func resolvingWallet(in request: [UInt8]) throws(CommandFailure) -> [UInt8] {
        guard var body = JSONDraft(request), let name = body.string(at: ["wallet_name"]) else { return request }
        guard let wallet = names.wallet(named: name) else {
            throw .failed(
                "The rules have no wallet named \(name.quoted). To list the wallets, run: renclave wallet list")
        }
        switch wallet.source {
        case .sealed(_, let identifier):
            body.set("wallet_id", to: .hex(identifier))
        case .derived(let origin):
            body.set("seed_type", to: .string(origin.type))
            body.set("seed_data", to: .string(origin.data))
            body.set("strength", to: .number(origin.strength))
        }
        return body.bytes
    }
}

extension Names.KnownWallet {
    /// The network of an imported key; nil for any other wallet.
    package var onlyNetwork: Network? {
        if case .sealed(let text, _) = source { WalletSeal.network(ofKey: text) } else { nil }
    }

    /// Its entry for `wallets`.
    package var json: JSONValue {
        switch source {
        case .sealed(let text, let identifier):
            .fields(["name": .string(name), "wallet": .string(text), "wallet_id": .hex(identifier)])
        case .derived(let origin):
            .fields([
                "name": .string(name), "seed_type": .string(origin.type), "seed_data": .string(origin.data),
                "strength": origin.strength == SeedStrength.bits256.rawValue ? nil : .number(origin.strength),
            ])
        }
    }
}
