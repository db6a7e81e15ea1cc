// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Intent
import Primitives
import Quorum
import QuotedText
import Rules
import Session
import TextFormats

/// The things without which members couldn't get their funds back, or pay again. It does no I/O.
struct BackupContents: Sendable {
    /// One of those things.
    struct Item: Sendable {
        let digest: [UInt8]
        /// Completes "The backup doesn't have …".
        let name: String

        fileprivate init(_ parts: [String], name: String) {
            digest = SHA256.digest(JSONValue.array(parts.map { .string($0) }).compact())
            self.name = name
        }
    }

    private(set) var items: [Item]

    /// - Parameter rules: only those that the present members have approved can be loaded into a new server.
    init(shares: [ShareSet], rules: [ApprovedRules], under present: CheckedManifest) {
        items = shares.map { Item(["shares", Hex.encode($0.identifier)], name: "your current key share") }
        var seen: Set<[UInt8]> = []
        for document in rules {
            let isApproved = document.isComplete(under: present)
            for wallet in document.rules.names.wallets {
                let name = "the wallet \(wallet.name.quoted)"
                let members = present.manifestSet.keys.map { Hex.encode($0.bytes) }
                let approved = Item(wallet.identity + members, name: "the approved rules")
                let found = [Item(wallet.identity, name: name)] + (isApproved ? [approved] : [])
                items += found.filter { seen.insert($0.digest).inserted }
            }
        }
    }

    /// Names what is missing from a backup with these digests; nil if nothing is.
    func missing(from digests: Set<[UInt8]>) -> String? {
        var seen: Set<String> = []
        let names = items.filter { !digests.contains($0.digest) && seen.insert($0.name).inserted }.map(\.name)
        guard !names.isEmpty else { return nil }
        return names.prefix(4).joined(separator: ", ") + (names.count > 4 ? " and \(names.count - 4) more" : "")
    }
}

extension Names.KnownWallet {
    /// A renamed wallet needs no new backup.
    fileprivate var identity: [String] {
        switch source {
        case .sealed(let text, _): ["sealed", text]
        case .derived(let origin): ["derived", origin.type, origin.data, "\(origin.strength)"]
        }
    }
}
