// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension TAPDevice {
    /// The rules that must exist, and the current ones.
    struct NeededRules {
        let rules: NATRules
        /// The current table, as printed by the packet filter.
        let present: String?
        let isForwarding: Bool

        var areThere: Bool { present.map(rules.isSame) ?? false }
    }

    /// A table that `up` created.
    struct OurTable {
        let name: String
        /// The table as printed by the packet filter.
        let text: String
        /// Whether packets were forwarded before.
        let wasForwarding: Bool
    }

    /// See ``TAPControl/renew()``.
    package func renew() throws(TAPError) -> [TAPName] {
        try host.locked { () throws(TAPError) in
            var renewed: [TAPName] = []
            for neighbour in try host.addresses() where !neighbour.address.address.isIPv6 {
                guard let name = TAPName(text: neighbour.interface) else { continue }
                guard let link = try host.link(name.interface), link.hasNATMark else { continue }
                var changes: [TAPChange] = []
                try set(neededRules(name, neighbour.address, link), link, &changes)
                if !changes.isEmpty { renewed.append(name) }
            }
            return renewed
        }
    }

    /// Whether rules must exist: they are requested or already exist. Existing rules are renewed even if not requested,
    /// because rules for another network would be useless.
    func needsRules(_ settings: TAPSettings, _ link: TAPLink?) -> Bool {
        if settings.hasNAT { return true }
        if let link { return link.hasNATMark }
        // The interface may have been removed, but not its rules. If they cannot be read, there are almost certainly
        // none.
        let name = NATRules.table(of: settings.name)
        guard let tables = try? host.ruleTables(), let ours = try? ourTables(among: tables) else { return false }
        return ours.contains { $0.name.utf8.elementsEqual(name.utf8) }
    }

    /// Finds out what NAT needs, and checks that it is possible, before anything is created.
    func neededRules(
        _ interface: TAPName, _ address: InterfaceAddress, _ link: TAPLink?
    ) throws(TAPError) -> NeededRules {
        // Read this before the tables, which record the earlier setting.
        let isForwarding = try host.isForwarding()
        let tables = try host.ruleTables()
        let ours = try ourTables(among: tables)
        let name = NATRules.table(of: interface)
        let present = ours.first { $0.name.utf8.elementsEqual(name.utf8) }
        guard present != nil || !tables.contains(name) else { throw .tableOfOthers(name) }
        if !isForwarding { try host.checkForwardingIsOurs() }
        // The first table recorded the original setting; the current setting only counts without a record.
        let before = (present ?? ours.first)?.wasForwarding ?? link?.wasForwarding
        let rules = NATRules(name: interface, address: address, wasForwarding: before ?? isForwarding)
        return NeededRules(rules: rules, present: present?.text, isForwarding: isForwarding)
    }

    /// Installs the rules, then enables forwarding. The order matters: the alias records that there may be rules, and
    /// the rules record the original forwarding setting.
    func set(_ needed: NeededRules, _ link: TAPLink, _ changes: inout [TAPChange]) throws(TAPError) {
        if !link.hasNATMark {
            try host.setAlias(TAPLink.natMark(wasForwarding: needed.rules.wasForwarding), of: link.index)
        }
        if !needed.areThere {
            try host.replaceRuleTable(NATRules.table(of: needed.rules.name), with: needed.rules.text)
            changes.append(.setRules)
        }
        if !needed.isForwarding {
            try host.setForwarding(true)
            changes.append(.startedForwarding)
        }
    }

    /// Undoes the changes of ``set(_:_:_:)`` to the packet filter.
    func takeBack(_ needed: NeededRules) {
        let name = NATRules.table(of: needed.rules.name)
        // Report only the original failure.
        if let present = needed.present {
            try? host.replaceRuleTable(name, with: present)
        } else {
            try? host.removeRuleTable(name)
        }
    }

    /// The tables that `up` created. Only valid interface names may follow the prefix; the kernel accepts other table
    /// names, which could have a special meaning in the packet filter's language.
    func ourTables(among tables: [String]) throws(TAPError) -> [OurTable] {
        var ours: [OurTable] = []
        for name in tables where NATRules.isTableName(name) {
            guard let text = try tableText(name) else { continue }
            guard let wasForwarding = NATRules.wasForwarding(byTable: text) else { continue }
            ours.append(OurTable(name: name, text: text, wasForwarding: wasForwarding))
        }
        return ours
    }

    /// The content of a table; nil if it was removed since it was listed.
    private func tableText(_ name: String) throws(TAPError) -> String? {
        do throws(TAPError) {
            return try host.ruleTable(name)
        } catch .ruleProgramFailed(let line) {
            let names = try host.ruleTables()
            guard names.contains(where: { $0.utf8.elementsEqual(name.utf8) }) else { return nil }
            throw .ruleProgramFailed(line)
        }
    }
}
