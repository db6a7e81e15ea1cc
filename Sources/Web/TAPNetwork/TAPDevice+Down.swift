// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension TAPDevice {
    /// See ``TAPControl/down(_:keepsForwarding:)``.
    package func down(_ name: TAPName, keepsForwarding: Bool = false) throws(TAPError) -> [TAPChange] {
        try host.locked { () throws(TAPError) in try remove(name, keepsForwarding: keepsForwarding) }
    }

    private func remove(_ name: TAPName, keepsForwarding: Bool) throws(TAPError) -> [TAPChange] {
        let link = try host.link(name.interface)
        var changes: [TAPChange] = []
        try removeRules(of: name, link, keepsForwarding: keepsForwarding, &changes)
        guard let link else { return changes }
        guard link.isOurs else { throw .madeByOthers }
        try host.removeLink(link.index)
        return changes + [.removedInterface]
    }

    /// Removing the last table restores the forwarding setting that the first one found, unless it is to be kept.
    private func removeRules(
        of name: TAPName,
        _ link: TAPLink?,
        keepsForwarding: Bool,
        _ changes: inout [TAPChange]
    ) throws(TAPError) {
        // An interface of ours without the NAT mark never had rules, so the packet filter need not be installed.
        if let link, link.isOurs, !link.hasNATMark { return }
        let tables: [OurTable]
        do throws(TAPError) {
            let all = try host.ruleTables()
            tables = try ourTables(among: all)
        } catch {
            // If no interface has the NAT mark and the packet filter cannot be read, there are almost certainly no
            // rules.
            guard link?.hasNATMark ?? false || error == .notPermitted else { return }
            throw error
        }
        let own = NATRules.table(of: name)
        let table = tables.first { $0.name.utf8.elementsEqual(own.utf8) }
        // The table may be missing, for instance if all tables were removed at once.
        guard let wasForwarding = table?.wasForwarding ?? link?.wasForwarding else { return }
        let isLast = tables.count == (table == nil ? 0 : 1)
        if !keepsForwarding, isLast, !wasForwarding, try host.isForwarding() {
            try host.setForwarding(false)
            changes.append(.stoppedForwarding)
        }
        guard table != nil else { return }
        try host.removeRuleTable(own)
        changes.append(.removedRules)
    }

    /// See ``TAPControl/status(_:)``.
    package func status(_ name: TAPName) throws(TAPError) -> TAPStatus {
        let link = try host.link(name.interface)
        let addresses = try host.addresses().filter { $0.index == link?.index }.map(\.address)
        return TAPStatus(
            name: name, link: link, addresses: addresses, nat: nat(of: name, link),
            isForwarding: try? host.isForwarding())
    }

    private func nat(of name: TAPName, _ link: TAPLink?) -> TAPStatus.NAT {
        if let link, link.isOurs, !link.hasNATMark { return .off }
        do throws(TAPError) {
            let own = NATRules.table(of: name)
            let all = try host.ruleTables()
            return try ourTables(among: all).contains { $0.name.utf8.elementsEqual(own.utf8) } ? .on : .off
        } catch {
            return .unknown(error)
        }
    }
}
