// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The kernel's information about a link: a message of the kind `newLink` (rtnetlink(7)).
struct InterfaceLink: Equatable {
    private static let fixedBytes = 16
    private enum Attribute {
        static let name: UInt16 = 3
        static let mtu: UInt16 = 4
        static let statistics: UInt16 = 23
    }
    private static let flagUp: UInt32 = 0x1
    /// IFF_LOWER_UP: the driver has a signal.
    private static let flagCarrier: UInt32 = 0x10000

    let index: UInt32
    let name: String
    let isUp: Bool
    let hasCarrier: Bool
    let mtu: UInt32
    let receivedBytes: UInt64
    let sentBytes: UInt64

    /// The payload of a request for the link with this name.
    static func request(for name: InterfaceName) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: fixedBytes)
        bytes.append(attribute: Attribute.name, Array(name.text.utf8) + [0])
        return bytes
    }

    /// Whether this is the link's main name. The kernel also finds a link by its alternative names, which do not show
    /// its purpose.
    func isNamed(_ name: InterfaceName) -> Bool {
        self.name.utf8.elementsEqual(name.text.utf8)
    }

    init(_ message: NetlinkMessage) throws(NetlinkMessage.Fault) {
        var fixed = ByteCursor(message.payload)
        // Family, padding and hardware type.
        guard fixed.take(4) != nil, let index = fixed.native(UInt32.self), let flags = fixed.native(UInt32.self)
        else { throw .malformed }
        let attributes = try message.attributes(after: Self.fixedBytes)
        guard let mtuBytes = attributes[Attribute.mtu], mtuBytes.count == 4,
            let statisticsBytes = attributes[Attribute.statistics], let name = attributes[Attribute.name]
        else { throw .malformed }
        var mtu = ByteCursor(mtuBytes)
        var statistics = ByteCursor(statisticsBytes)
        // The packet counts precede the byte counts.
        guard let mtu = mtu.native(UInt32.self), statistics.take(16) != nil,
            let receivedBytes = statistics.native(UInt64.self), let sentBytes = statistics.native(UInt64.self)
        else { throw .malformed }
        self.index = index
        self.name = String(decoding: name.prefix { $0 != 0 }, as: UTF8.self)
        self.isUp = flags & Self.flagUp != 0
        self.hasCarrier = flags & Self.flagCarrier != 0
        self.mtu = mtu
        self.receivedBytes = receivedBytes
        self.sentBytes = sentBytes
    }
}

/// The kernel's information about an address: a message of the kind `newAddress`.
struct LinkAddress: Equatable {
    private static let fixedBytes = 8
    /// The attributes of a message about an address.
    enum Attribute {
        static let address: UInt16 = 1
        static let local: UInt16 = 2
        static let broadcast: UInt16 = 4
    }

    /// The index of the link that has the address.
    let index: UInt32
    let address: InterfaceAddress

    /// The payload of a request for all addresses.
    static let request = [UInt8](repeating: 0, count: fixedBytes)

    init(_ message: NetlinkMessage) throws(NetlinkMessage.Fault) {
        var fixed = ByteCursor(message.payload)
        // Family, prefix length, flags, scope.
        guard let head = fixed.take(4), let prefixLength = head.dropFirst().first,
            let index = fixed.native(UInt32.self)
        else { throw .malformed }
        let attributes = try message.attributes(after: Self.fixedBytes)
        // On a point-to-point link, `address` is the other end.
        guard let bytes = attributes[Attribute.local] ?? attributes[Attribute.address],
            let address = IPAddress(bytes: bytes),
            let whole = InterfaceAddress(address: address, prefixLength: Int(prefixLength))
        else { throw .malformed }
        self.index = index
        self.address = whole
    }
}
