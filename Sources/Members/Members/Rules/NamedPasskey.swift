// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
package import GatewayAccess
import Primitives
package import Rules
package import Session
package import TextFormats

/// A passkey, and whose it is said to be.
package struct NamedPasskey: Sendable {
    private static let purpose = "renclave/passkey-words/v1"

    /// The person's name in the rules.
    package let name: String
    /// Their passkey.
    package let passkey: Passkey

    /// What the console shows to the person who made this passkey under this name (`CConsolePage/Page/passkey.js`).
    ///
    /// A browser has no Argon2id, and none is needed: the person's device chooses the key, so a forger must match 88
    /// given bits (`docs/reference/approvers.md`).
    package var words: SpokenWords {
        let parts = [Self.purpose, name, passkey.origin, passkey.identifier, Hex.encode(passkey.point)]
        return SpokenWords(digest: SHA256.digest(Array(parts.joined(separator: "\0").utf8)))
    }

    /// nil for a person without a passkey.
    package init?(of person: Approver) {
        guard let passkey = person.passkey else { return nil }
        self.name = person.name
        self.passkey = passkey
    }

    /// nil unless rules can have it.
    fileprivate init?(_ offer: OfferedPasskey) {
        var object = JSONObject()
        offer.writePasskey(to: &object)
        guard let passkey = try? Passkey(JSONNode(parsing: object.finished())) else { return nil }
        self.name = offer.name
        self.passkey = passkey
    }

    /// For `passkey` in an entry of `approvers`.
    package var json: JSONValue {
        .fields([
            "origin": .string(passkey.origin), "id": .string(passkey.identifier), "public_key": .hex(passkey.point),
        ])
    }
}

extension GatewayClient {
    /// The passkeys that were left under a name.
    package func passkeys(of name: String) async throws(CommandFailure) -> [NamedPasskey] {
        try await passkeys().filter { $0.name.utf8.elementsEqual(name.utf8) }
    }

    /// The passkeys that were left at the gateway. Anyone with a token can have left them.
    package func passkeys() async throws(CommandFailure) -> [NamedPasskey] {
        let offers = try await call(PasskeyCalls.offered).read(PasskeyCalls.offered, from: address) {
            body throws(RequestError) in try body[PasskeyCalls.offers].map(OfferedPasskey.init)
        }
        return offers.compactMap(NamedPasskey.init)
    }
}

extension RulesMemory {
    /// Parsing more would slow down every `status` while a passkey waits.
    private static let versionsToSearch = 32

    /// Those that none of the latest rules have had. A gateway still offers the passkey of a person who was removed.
    package func unlisted(_ offers: [NamedPasskey]) throws(CommandFailure) -> [NamedPasskey] {
        var offers = offers
        for version in try versions().sorted(by: >).prefix(Self.versionsToSearch) where !offers.isEmpty {
            let listed = try approved(version: version)?.rules.approvers.compactMap(\.passkey) ?? []
            offers.removeAll { listed.contains($0.passkey) }
        }
        return offers
    }
}
