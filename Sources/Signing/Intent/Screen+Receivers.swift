// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Networks

extension Screen {
    /// More would push the amounts off a screen, and one is reason enough to stop.
    private static let mostLookAlikes = 3

    /// Marks receivers that the rules do not name, and those that can be mistaken for a named one.
    static func marks(ofReceiversIn intent: Intent, besides own: OwnRecipient?, names: Names) -> [SummaryRow] {
        let ownRows = own?.rows(names: names) ?? []
        let speller = Speller(intent, names: names)
        var seen: Set<Address> = []
        let recipients = intent.transfers.filter { !$0.receiver.isOwn && !$0.isFee }
            .map { $0.owner ?? $0.receiver.address }
            .filter { $0 != intent.payer && $0 != own?.address && seen.insert($0).inserted }
        let owners = intent.transfers.compactMap(\.statedOwner)
            .filter { $0 != intent.payer && $0 != own?.address && seen.insert($0).inserted }
        let lookAlikes = (recipients + owners).lazy.compactMap {
            lookAlike($0, isNamed: speller.name(of: $0) != nil, on: intent.network, names)
        }
        let count = recipients.count { speller.name(of: $0) == nil }
        let who = count == 1 ? "a recipient has" : "\(count) recipients have"
        let unnamed: [SummaryRow] = count == 0 ? [] : [SummaryRow(.unnamed, "\(who) no name in the rules")]
        return ownRows + unnamed + lookAlikes.prefix(mostLookAlikes)
    }

    /// For a stranger, the same ending is suspicious enough.
    private static func lookAlike(_ address: Address, isNamed: Bool, on network: Network, _ names: Names) -> SummaryRow?
    {
        func row(_ likeness: String, _ other: Address) -> SummaryRow? {
            names.entries(of: other, on: network).first.map {
                SummaryRow(.lookAlike, "\(address) \(likeness) \"\($0.name)\", but is a DIFFERENT address")
            }
        }
        guard let known = names.lookAlikes[network.name] else { return nil }
        if !isNamed, let other = known.first(endingLike: address) { return row("has the same ending as", other) }
        return known.first(like: address).flatMap { row("resembles", $0) }
    }
}
