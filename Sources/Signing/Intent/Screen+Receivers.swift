// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks

extension Screen {
    /// More would push the amounts off a screen, and one is reason enough to stop.
    private static let mostLookAlikes = 3

    /// Marks receivers that the rules do not name, and those that can be mistaken for a named one.
    static func marks(ofReceiversIn intent: Intent, besides own: OwnRecipient?, names: Names) -> [Statement] {
        let ownRows = own?.rows(names: names) ?? []
        let speller = Speller(intent, names: names)
        var seen: Set<Address> = []
        let unnamed = intent.transfers.filter { !$0.receiver.isOwn && !$0.isFee }
            .map { $0.owner ?? $0.receiver.address }
            .filter { $0 != intent.payer && $0 != own?.address }
            .filter { speller.name(of: $0) == nil && seen.insert($0).inserted }
        guard !unnamed.isEmpty else { return ownRows }

        let known = names.addresses.filter { $0.network == intent.network.name }
        let byEnding = Dictionary(grouping: known, by: \.address.ending)
        let lookAlikes = unnamed.lazy.compactMap { address -> Statement? in
            guard let entry = byEnding[address.ending]?.first(where: { $0.address != address }) else { return nil }
            return ("LOOK-ALIKE", "\(address) has the same ending as \"\(entry.name)\", but is a DIFFERENT address")
        }
        let who = unnamed.count == 1 ? "a recipient has" : "\(unnamed.count) recipients have"
        return ownRows + [("Unnamed", "\(who) no name in the rules")] + lookAlikes.prefix(mostLookAlikes)
    }
}

extension Address {
    /// Apps shorten an address to its ends, so thieves make one with the same last characters. The first ones are the
    /// same for all addresses of some networks.
    fileprivate var ending: String { description.suffix(4).lowercased() }
}
