// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Protocol
import TextFormats

extension Names.KnownWallet {
    /// What ``isName(_:)`` demands, for errors.
    package static let nameRule = "1 to \(Limits.walletNameBytes) letters, digits, hyphens or underscores"

    /// Whether a wallet can have this name. It has no point, so that no one takes it for a file.
    package static func isName(_ text: String) -> Bool {
        text.isPlainName && text.utf8.count <= Limits.walletNameBytes && !text.contains(".")
    }

    /// Reads the list `wallets` of a document. Only the enclave can check that a sealed wallet has the stated id.
    static func all(in list: JSONNode?) throws -> [Self] {
        var wallets: [Self] = []
        for node in try list?.elements(atMost: Limits.namedWallets) ?? [] {
            let new = try Self(node)
            guard !wallets.contains(where: { $0.name == new.name }) else {
                throw node.refusal(.badRules, "has the same name as an earlier wallet")
            }
            if let twin = wallets.first(where: new.isSameWallet) {
                throw node.refusal(
                    .badRules, "is the same wallet as \"\(twin.name)\"", hint: "give each wallet only one name")
            }
            wallets.append(new)
        }
        return wallets
    }

    private init(_ node: JSONNode) throws {
        let keys = WalletCalls.source
        let isDerived = try node.object().has(keys.seedType)
        let object = try node.object(
            isDerived ? ["name", "seed_type", "seed_data", "strength"] : ["name", "wallet", "wallet_id"])
        let written = try object.required("name")
        let name = try written.string()
        guard Self.isName(name) else { throw written.refusal(.badRules, "must have \(Self.nameRule)") }
        if isDerived {
            let origin = WalletOrigin(
                type: try object[keys.seedType.required()], data: try object[keys.seedData.required()],
                strength: (try object[keys.strength] ?? .bits256).rawValue)
            self.init(name, .derived(origin))
        } else {
            let hint = #"copy "wallet" and "wallet_id" from the wallet file, or specify seed_type and seed_data"#
            let text = try object.required("wallet", hint: hint).string()
            self.init(
                name, .sealed(text: text, identifier: try object.required("wallet_id", hint: hint).hex(count: 32)))
        }
    }

    /// Whether both entries are of one wallet, whatever their names. A wallet can be sealed many times.
    package func isSameWallet(as other: Self) -> Bool {
        switch (source, other.source) {
        case (.sealed(_, let one), .sealed(_, let another)): one == another
        case (.derived(let one), .derived(let another)): one == another
        case (.sealed, .derived), (.derived, .sealed): false
        }
    }

    /// What members vouch for with its entry.
    package var statement: Statement {
        switch source {
        case .sealed(_, let identifier):
            return ("Wallet", "\"\(name)\" is \(Hex.encode(identifier))")
        case .derived(let origin):
            let (type, data) = (ForeignText.quoted(origin.type), ForeignText.quoted(origin.data))
            return (
                "Wallet", "\"\(name)\" is derived from the type \(type) and the data \(data), \(origin.strength) bits"
            )
        }
    }
}
