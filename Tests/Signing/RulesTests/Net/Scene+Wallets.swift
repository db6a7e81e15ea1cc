// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats
import VectorKit

// The frozen verdicts have no names of wallets, so the other tests add them to a finished scene.
extension Scene {
    /// The first is the wallet of every specimen.
    private static let derived = [("hot", "1"), ("hot", "2"), ("cold", "1")].map {
        WalletOrigin(type: $0.0, data: $0.1, strength: 256)
    }

    /// Names four wallets, and lists some of them in most rules. It draws from a generator of its own.
    mutating func nameWallets(seed: UInt64) {
        wallets = Self.derived.map { origin -> Fields in
            [
                "name": .string(origin.type + origin.data), "seed_type": .string(origin.type),
                "seed_data": .string(origin.data),
            ]
        }
        wallets.append(["name": "sealed", "wallet": "rw1_", "wallet_id": .string(World.wallets[0])])
        let lists = [["hot1"], ["hot1", "hot2"], ["hot2", "cold1"], ["hot1", "sealed"], [World.wallets[0]]]
        var random = SeededGenerator(seed: seed)
        for place in rules.indices where !random.oneIn(4) {
            rules[place]["wallets"] = .texts(random.any(of: lists))
            if !random.oneIn(3) { rules[place]["seed_types"] = nil }
        }
    }

    /// The models, from the other named wallets, from one without a name, and with a passphrase.
    var ofOtherWallets: [Specimen] {
        guard !wallets.isEmpty else { return [] }
        let others = Self.derived.dropFirst() + [WalletOrigin(type: "hot", data: "3", strength: 256)]
        return models.flatMap { model -> [Specimen] in
            let sealed = Specimen(model, origin: nil, walletID: Hex.decode(World.wallets[0]))
            let hidden = Specimen(model, origin: Self.derived[0], walletID: nil, hasPassphrase: true)
            return others.map { Specimen(model, origin: $0, walletID: nil) } + [sealed, hidden]
        }
    }
}
