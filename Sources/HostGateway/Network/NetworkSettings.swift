// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Settings
package import TAPNetwork

/// The interface for `/network/status`, and the targets of `/network/test`. Requests cannot change them.
package enum NetworkSettings {
    /// Reads all settings.
    ///
    /// - Throws: ``SettingsError`` for the first invalid one.
    static func targets(from reader: SettingsReader) throws(SettingsError) -> NetworkTargets {
        NetworkTargets(
            interface: try reader.value(interface, default: .tap0),
            guest: try reader.value(guest, default: .usualGuest),
            gateway: try reader.value(gateway, default: IPAddress(192, 168, 100, 1)),
            nameServers: try reader.value(nameServers, default: usualNameServers),
            testAddress: try reader.value(testAddress, default: IPAddress(8, 8, 8, 8)),
            testHostName: try reader.value(testHostName, default: HostName(text: "example.com")),
            testPage: try reader.value(testPage, default: WebAddress(text: "http://example.com/"))
        )
    }

    private static let usualNameServers = ["8.8.8.8", "8.8.4.4", "1.1.1.1"].compactMap { Endpoint(text: $0) }

    /// Reads a target that may be empty, which skips that part of the test.
    private static func orNothing<Value>(
        _ parse: @escaping @Sendable (String) -> Value?
    ) -> @Sendable (String) -> Value?? {
        { text in text.isEmpty ? .some(nil) : parse(text).map { .some($0) } }
    }
}

// MARK: The settings

extension NetworkSettings {
    /// `NETWORK_TAP_INTERFACE`.
    package static let interface = Setting<InterfaceName>(
        name: "NETWORK_TAP_INTERFACE",
        summary: "The interface that /network/status describes",
        allowed: "an interface name of at most 15 characters",
        defaultText: "tap0",
        parse: { InterfaceName(text: $0) }
    )

    /// `NETWORK_GUEST_CIDR`.
    package static let guest = Setting<InterfaceAddress>(
        name: "NETWORK_GUEST_CIDR",
        summary: "The guest's address on that interface's network, as shown by /network/status",
        allowed: "an IPv4 or IPv6 address with its prefix length, such as 10.0.0.2/24",
        defaultText: "192.168.100.2/24",
        parse: { InterfaceAddress(text: $0) }
    )

    /// `NETWORK_GATEWAY`.
    package static let gateway = Setting<IPAddress?>(
        name: "NETWORK_GATEWAY",
        summary: "The gateway that /network/test pings",
        allowed: "an IPv4 or IPv6 address; empty to skip this part",
        defaultText: "192.168.100.1",
        parse: orNothing { IPAddress(text: $0) }
    )

    /// `NETWORK_DNS_SERVERS`.
    package static let nameServers = Setting<[Endpoint]>(
        name: "NETWORK_DNS_SERVERS",
        summary: "The DNS servers that /network/test queries, in order, until one responds",
        allowed: "comma-separated ADDRESS or ADDRESS:PORT, with brackets around an IPv6 address that has a port; "
            + "empty to skip this part",
        defaultText: "8.8.8.8,8.8.4.4,1.1.1.1",
        parse: { text in text.isEmpty ? [] : SettingText.names(text) { Endpoint(text: $0) } }
    )

    /// `NETWORK_TEST_ADDRESS`.
    package static let testAddress = Setting<IPAddress?>(
        name: "NETWORK_TEST_ADDRESS",
        summary: "The external address that /network/test pings",
        allowed: "an IPv4 or IPv6 address; empty to skip this part",
        defaultText: "8.8.8.8",
        parse: orNothing { IPAddress(text: $0) }
    )

    /// `NETWORK_TEST_HOSTNAME`.
    package static let testHostName = Setting<HostName?>(
        name: "NETWORK_TEST_HOSTNAME",
        summary: "The host name that /network/test looks up",
        allowed: "a host name; empty to skip this part",
        defaultText: "example.com",
        parse: orNothing { HostName(text: $0) }
    )

    /// `NETWORK_TEST_URL`.
    package static let testPage = Setting<WebAddress?>(
        name: "NETWORK_TEST_URL",
        summary: "The page that /network/test requests; its host name is looked up with NETWORK_DNS_SERVERS",
        allowed: "http://HOST[:PORT][/PATH], of at most 2048 bytes; empty to skip this part",
        defaultText: "http://example.com/",
        parse: orNothing { WebAddress(text: $0) }
    )
}
