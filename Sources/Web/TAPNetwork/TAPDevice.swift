// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// Manages the TAP interface to a guest: decides what to change, and uses a ``TAPHost`` to do it.
///
/// All state is in the kernel. The interface's alias records that we created it and, with NAT, the original forwarding
/// setting. The packet filter's table also records that setting, in case the interface is gone. Each record exists
/// exactly as long as the object it describes.
package struct TAPDevice: TAPControl {
    let host: any TAPHost

    /// Works on this system.
    package init() {
        self.init(host: LinuxTAPHost())
    }

    /// Works on another system.
    package init(host: any TAPHost) {
        self.host = host
    }

    /// See ``TAPControl/up(_:)``.
    package func up(_ settings: TAPSettings) throws(TAPError) -> TAPCompletion {
        try host.locked { () throws(TAPError) in try setUp(settings) }
    }

    private func setUp(_ settings: TAPSettings) throws(TAPError) -> TAPCompletion {
        let link = try host.link(settings.name.interface)
        let addresses = try host.addresses()
        if let link { try check(link, addresses, against: settings) }
        if let other = addresses.first(where: { $0.index != link?.index && $0.address.overlaps(settings.address) }) {
            throw .networkInUse(interface: other.interface, address: other.address)
        }
        let rules = needsRules(settings, link) ? try neededRules(settings.name, settings.address, link) : nil
        var changes: [TAPChange] = []
        do throws(TAPError) {
            let made = try complete(link, addresses, settings, &changes)
            if let rules { try set(rules, made, &changes) }
        } catch {
            undo(changes, settings, rules, before: link)
            throw error
        }
        return TAPCompletion(changes: changes, hasNAT: rules != nil)
    }

    /// Checks that an existing interface of this name fits the settings or can be completed.
    private func check(
        _ link: TAPLink,
        _ addresses: [TAPNeighbour],
        against settings: TAPSettings
    ) throws(TAPError) {
        let owner: UInt32?
        switch link.kind {
        case .tap(let uid): owner = uid
        case .other(let kind): throw .notTAP(kind: kind)
        }
        // The kernel automatically gives every interface an IPv6 address.
        let held = addresses.filter { $0.index == link.index && !$0.address.address.isIPv6 }.map(\.address)
        let isOwnerRight = settings.owner == nil || settings.owner == owner
        guard link.isOurs else {
            guard held == [settings.address], link.isUp, isOwnerRight, !settings.hasNAT else { throw .madeByOthers }
            return
        }
        guard held.allSatisfy({ $0 == settings.address }) else { throw .otherAddresses(held) }
        guard isOwnerRight else { throw .otherOwner(owner) }
    }

    /// Creates the missing parts of the interface.
    private func complete(
        _ existing: TAPLink?,
        _ addresses: [TAPNeighbour],
        _ settings: TAPSettings,
        _ changes: inout [TAPChange]
    ) throws(TAPError) -> TAPLink {
        let link: TAPLink
        if let existing {
            link = existing
        } else {
            link = try make(settings, &changes)
        }
        if !addresses.contains(where: { $0.index == link.index && $0.address == settings.address }) {
            try host.add(settings.address, to: link.index)
            changes.append(.setAddress)
        }
        if !link.isUp {
            try host.switchOn(link.index)
            changes.append(.switchedOn)
        }
        return link
    }

    private func make(_ settings: TAPSettings, _ changes: inout [TAPChange]) throws(TAPError) -> TAPLink {
        let name = settings.name.interface
        try host.makeTAP(name, owner: settings.owner, alias: TAPLink.mark)
        changes.append(.madeInterface)
        guard let link = try host.link(name) else { throw .failed(.readingInterface, errno: ENODEV) }
        return link
    }

    /// Undoes the changes after a failure. If the interface was ours before, it stays completed.
    private func undo(
        _ changes: [TAPChange],
        _ settings: TAPSettings,
        _ rules: NeededRules?,
        before: TAPLink?
    ) {
        if let rules, changes.contains(.setRules) { takeBack(rules) }
        // Report only the original failure.
        if let before, before.isOurs, rules != nil {
            try? host.setAlias(before.alias, of: before.index)
        } else if changes.contains(.madeInterface), let link = try? host.link(settings.name.interface) {
            try? host.removeLink(link.index)
        }
    }
}
