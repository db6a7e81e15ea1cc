// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The channels through which a payment may leave for another chain. The same address can belong to anyone there.
package struct Channels: ContentCondition {
    static let name = ConditionName.channels

    /// nil for all, which only the members' last resort permits.
    package let permitted: Set<Channel>?

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject == .sign(.transaction) && rule.family?.hasChannels == true && !rule.kind.permitsUnread
            ? .optional : .useless
    }

    init(_ rule: WrittenRule) throws {
        let listed = try rule[Self.name]?.set { entry -> Channel in
            guard let channel = Channel(try entry.utf8()) else {
                throw entry.refusal(.badRules, #"must be a channel ID, such as "channel-141""#)
            }
            return channel
        }
        permitted = rule.kind.permitsUnread ? nil : listed ?? []
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let permitted, let intent = use.intent else { return nil }
        for transfer in intent.transfers {
            guard let channel = transfer.channel, !permitted.contains(channel) else { continue }
            return """
                The channel \(channel) isn't on the allowlist of \(TheRule.inline). This request sends \
                \(transfer.money) through it to another chain
                """
        }
        return nil
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        guard let permitted, !permitted.isEmpty else { return [] }
        return [RuleLine(.channels, permitted.map(\.description).listed)]
    }
}
