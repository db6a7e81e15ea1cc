// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension InterfaceStatus {
    private static let patience = Duration.seconds(1)

    /// Asks the kernel, without privileges and without network traffic. Returns ``missing`` if the interface does not
    /// exist.
    ///
    /// - Throws: ``ProbeFailure`` if the kernel cannot be asked, for instance because a sandbox forbids netlink.
    package static func read(_ name: InterfaceName) throws(ProbeFailure) -> InterfaceStatus {
        do throws(RouteFault) {
            var kernel = try RouteConversation(until: .after(patience))
            guard let link = try kernel.link(name)?.link else { return .missing }
            let list = try kernel.list(NetlinkMessage.Kind.getAddress, LinkAddress.request)
            guard let addresses = try? list.map({ try LinkAddress($0) }) else { throw .malformed }
            return InterfaceStatus(
                exists: true, isUp: link.isUp, hasCarrier: link.hasCarrier, mtu: link.mtu,
                addresses: addresses.filter { $0.index == link.index }.map(\.address),
                receivedBytes: link.receivedBytes, sentBytes: link.sentBytes
            )
        } catch {
            throw ProbeFailure(error)
        }
    }
}
