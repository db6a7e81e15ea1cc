// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CNetwork
import Glibc

/// The real system: rtnetlink, `/dev/net/tun`, `/proc/sys` and the program `nft`.
package struct LinuxTAPHost: TAPHost {
    private static let kernelPatience = Duration.seconds(2)

    /// How long ``locked(_:)`` waits for other processes.
    let patience: Duration

    /// Works in the network namespace of this process.
    package init() {
        self.init(patience: .seconds(10))
    }

    /// The same with another waiting time.
    init(patience: Duration) {
        self.patience = patience
    }

    /// See ``TAPHost/link(_:)``.
    package func link(_ name: InterfaceName) throws(TAPError) -> TAPLink? {
        try ask(.readingInterface) { kernel throws(RouteFault) in
            guard let found = try kernel.link(name) else { return nil }
            guard let link = try? TAPLink(found.message) else { throw .malformed }
            return link
        }
    }

    /// See ``TAPHost/addresses()``.
    package func addresses() throws(TAPError) -> [TAPNeighbour] {
        let list = try ask(.readingAddresses) { kernel throws(RouteFault) in
            try kernel.list(NetlinkMessage.Kind.getAddress, LinkAddress.request)
        }
        return list.compactMap { try? LinkAddress($0) }.map { found in
            TAPNeighbour(
                index: Int32(bitPattern: found.index), interface: Self.name(of: found.index), address: found.address)
        }
    }

    /// See ``TAPHost/makeTAP(_:owner:alias:)``.
    package func makeTAP(_ name: InterfaceName, owner: UInt32?, alias: String) throws(TAPError) {
        let descriptor = renclave_network_open_tun()
        switch -descriptor {
        case ...0: break
        case ENOENT, ENODEV, ENXIO: throw .deviceFileMissing
        case EACCES, EPERM: throw .deviceFileClosed
        case let error: throw .failed(.openingDevice, errno: error)
        }
        // Until it is made persistent, the interface disappears with the descriptor.
        defer { close(descriptor) }
        // Unsafe: the texts outlive the call.
        try TAPError.check(unsafe renclave_network_create_tap(descriptor, name.text), .makingInterface)
        if let owner { try TAPError.check(renclave_network_set_tap_owner(descriptor, owner), .settingOwner) }
        guard let made = try link(name) else { throw .failed(.readingInterface, errno: ENODEV) }
        try setAlias(alias, of: made.index)
        try TAPError.check(renclave_network_keep_tap(descriptor), .keepingInterface)
    }

    /// See ``TAPHost/setAlias(_:of:)``.
    package func setAlias(_ alias: String, of index: Int32) throws(TAPError) {
        var order = [UInt8].link(index)
        order.append(attribute: TAPLink.aliasAttribute, Array(alias.utf8))
        try ask(.settingAlias) { kernel throws(RouteFault) in try kernel.order(NetlinkMessage.Kind.setLink, order) }
    }

    /// See ``TAPHost/add(_:to:)``; of IPv4.
    package func add(_ address: InterfaceAddress, to index: Int32) throws(TAPError) {
        let flags = NetlinkMessage.Flags.create | NetlinkMessage.Flags.exclusive
        try ask(.addingAddress) { kernel throws(RouteFault) in
            try kernel.order(NetlinkMessage.Kind.newAddress, flags: flags, .address(address, of: index))
        }
    }

    /// See ``TAPHost/switchOn(_:)``.
    package func switchOn(_ index: Int32) throws(TAPError) {
        let order = [UInt8].link(index, setting: UInt32(IFF_UP))
        try ask(.switchingOn) { kernel throws(RouteFault) in try kernel.order(NetlinkMessage.Kind.setLink, order) }
    }

    /// See ``TAPHost/removeLink(_:)``.
    package func removeLink(_ index: Int32) throws(TAPError) {
        try ask(.removingInterface) { kernel throws(RouteFault) in
            try kernel.order(NetlinkMessage.Kind.removeLink, .link(index))
        }
    }

    private func ask<Answer>(
        _ call: TAPCall,
        _ body: (inout RouteConversation) throws(RouteFault) -> Answer
    ) throws(TAPError) -> Answer {
        do throws(RouteFault) {
            var kernel = try RouteConversation(until: .after(Self.kernelPatience))
            return try body(&kernel)
        } catch {
            throw TAPError(error, call)
        }
    }

    /// The name of an interface; empty if it no longer exists.
    private static func name(of index: UInt32) -> String {
        var text = [UInt8](repeating: 0, count: Int(IF_NAMESIZE))
        // Unsafe: the buffer outlives the call, and has the maximum length that the call fills.
        let isFound = unsafe text.withUnsafeMutableBytes { room in
            unsafe if_indextoname(index, room.baseAddress?.assumingMemoryBound(to: CChar.self)) != nil
        }
        return isFound ? String(decoding: text.prefix { $0 != 0 }, as: UTF8.self) : ""
    }
}

// MARK: - Reading

extension TAPLink {
    static let aliasAttribute: UInt16 = 20
    private static let fixedBytes = 16

    /// The attributes of the driver's description, and in it those of a TUN or TAP interface (linux/if_link.h).
    private enum Attribute {
        static let driver: UInt16 = 18
        static let driverName: UInt16 = 1
        static let driverData: UInt16 = 2
        static let tunOwner: UInt16 = 1
        static let tunType: UInt16 = 3
    }

    /// - Parameter message: of the kind `newLink`.
    init(_ message: NetlinkMessage) throws(NetlinkMessage.Fault) {
        let link = try InterfaceLink(message)
        let attributes = try message.attributes(after: Self.fixedBytes)
        self.init(
            index: Int32(bitPattern: link.index),
            kind: try Self.kind(attributes[Attribute.driver], message),
            alias: attributes[Self.aliasAttribute].map(Self.text) ?? "",
            isUp: link.isUp,
            hasCarrier: link.hasCarrier,
            mtu: link.mtu,
            receivedBytes: link.receivedBytes,
            sentBytes: link.sentBytes
        )
    }

    private static func kind(
        _ driver: ArraySlice<UInt8>?,
        _ message: NetlinkMessage
    ) throws(NetlinkMessage.Fault) -> Kind {
        guard let driver else { return .other("") }
        let attributes = try inner(driver, of: message)
        let name = attributes[Attribute.driverName].map(text) ?? ""
        guard name.utf8.elementsEqual("tun".utf8), let data = attributes[Attribute.driverData] else {
            return .other(name)
        }
        let tun = try inner(data, of: message)
        guard tun[Attribute.tunType] == [2] else { return .other(name) }
        var owner = tun[Attribute.tunOwner].map { ByteCursor($0) }
        return .tap(owner: owner?.native(UInt32.self))
    }

    /// The nested attributes of an attribute.
    private static func inner(
        _ value: ArraySlice<UInt8>,
        of message: NetlinkMessage
    ) throws(NetlinkMessage.Fault) -> [UInt16: ArraySlice<UInt8>] {
        let nested = NetlinkMessage(kind: message.kind, flags: 0, sequence: 0, payload: value)
        return try nested.attributes(after: 0)
    }

    private static func text(_ bytes: ArraySlice<UInt8>) -> String {
        String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
    }
}
