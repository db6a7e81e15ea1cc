// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// The calls about the gateway's network.
package enum NetworkAPI {
    /// `GET /network/status`.
    package static let status = Call(
        .get, "/network/status",
        "Shows the network settings and the results of the last test, without sending any packets.",
        answer: .object(Fields(Standing.keys)), access: .gateway,
        roles: [.monitor], needsEntry: false)

    /// `POST /network/test`.
    package static let test = Call(
        .post, "/network/test", "Tests whether the gateway can reach the targets in its settings.",
        body: .optional(.none), answer: .object(Fields(Report.keys)), access: .gateway,
        roles: [], needsEntry: false)

    /// `GET /network/test`.
    package static let lastTest = Call(
        .get, "/network/test", "Returns the results of the last test, without sending any packets.",
        answer: .object(Fields(LastReport.keys)), access: .gateway,
        roles: [.monitor], needsEntry: false)

    private static let end = Field(
        "last_test_at", Time().optional, "When the last test ended; absent before the first test.")

    /// The settings, the kernel's information, and the results of the last test.
    package struct Standing: FieldSet {
        /// The fields.
        package static let keys = Standing()

        package let interfaceName = Field("tap_interface", Text(), "The value of `NETWORK_TAP_INTERFACE`.")
        package let guest = Field("guest_ip", Text(), "The address in `guest_cidr`.")
        package let guestNetwork = Field("guest_cidr", Text(), "The value of `NETWORK_GUEST_CIDR`.")
        package let gateway = Field(
            "gateway_ip", Text().orNull, "The value of `NETWORK_GATEWAY`; `null` if it is empty.")
        package let nameServers = Field(
            "dns_servers", List(Text()), "The servers in `NETWORK_DNS_SERVERS`.")
        package let interface = Field(
            "interface", Object(Interface.keys).orNull,
            "The interface details reported by the kernel; `null` if they are unavailable.")
        package let reach = Field(
            "connectivity", Object(Reach.keys), "What can be reached: `true`, `false`, or `null` if it was not tested.")
        package let isQEMU = Field(
            "qemu_detected", Truth(), "Whether this machine identifies itself as a QEMU virtual machine.")
        package let lastTest = NetworkAPI.end
    }

    /// The kernel's information about an interface.
    package struct Interface: FieldSet {
        /// The fields.
        package static let keys = Interface()

        package let exists = Field(
            "exists", Truth(), "Whether there is an interface with that name.")
        package let isUp = Field("up", Truth(), "Whether the interface is up.")
        package let mtu = Field("mtu", Whole<UInt32>(), "The size of the largest packet, in bytes.")
        package let addresses = Field(
            "addresses", List(Text()), "Its addresses, with their prefix lengths.")
        package let received = Field("rx_bytes", Whole<UInt64>(), "Bytes received.")
        package let sent = Field("tx_bytes", Whole<UInt64>(), "Bytes sent.")
        package let hasCarrier = Field("carrier", Truth(), "Whether a guest is attached.")
    }

    /// What can be reached.
    package struct Reach: FieldSet {
        /// The fields.
        package static let keys = Reach()

        package let loopback = Field("loopback", Truth().orNull, "Whether the interface `lo` is up.")
        package let gateway = Field("gateway", Truth().orNull, "The last test's `gateway_ping`.")
        package let outside = Field("external", Truth().orNull, "The last test's `external_ping`.")
        package let names = Field("dns", Truth().orNull, "The last test's `dns_test`.")
    }

    /// The results of a test.
    package struct Report: FieldSet {
        /// The fields.
        package static let keys = Report()

        package let hasRun = Field("success", Truth(), "Always `true`, regardless of the results.")
        package let gateway = Field(
            "gateway_ping", Object(Ping.keys), "Whether `NETWORK_GATEWAY` replied to at least one echo request.")
        package let outside = Field(
            "external_ping", Object(Ping.keys), "Whether `NETWORK_TEST_ADDRESS` replied to at least one echo request.")
        package let name = Field(
            "dns_test", Object(Lookup.keys),
            "Whether a server in `NETWORK_DNS_SERVERS` resolved `NETWORK_TEST_HOSTNAME` to an IPv4 address.")
        package let page = Field(
            "http_test", Object(Page.keys),
            """
            Whether a `GET` request to `NETWORK_TEST_URL` returned a status from 200 to 399. Redirects are not \
            followed.
            """)
        package let duration = Field("total_duration_ms", Whole<Int64>(), "The duration, in whole milliseconds.")
    }

    /// The results of the last test, if there was one.
    package struct LastReport: FieldSet {
        /// The fields.
        package static let keys = LastReport()

        package let hasRun = Report.keys.hasRun.optional
        package let gateway = Report.keys.gateway.optional
        package let outside = Report.keys.outside.optional
        package let name = Report.keys.name.optional
        package let page = Report.keys.page.optional
        package let duration = Report.keys.duration.optional
        package let isTested = Field(
            "tested", Truth(), "Whether a test has been run. If not, this is the only field.")
        package let end = NetworkAPI.end
    }

    // MARK: Parts of a test

    private static let isPassed = Field("success", Truth(), "Whether this part succeeded.")
    private static let cause = Field(
        "cause", Text().optional, "A human-readable explanation of the failure.")
    private static let isSkipped = Field(
        "skipped", Truth().optional, "`true` if a setting that this part needs is empty; `success` is then `false`.")

    /// Echo requests.
    package struct Ping: FieldSet {
        /// The fields.
        package static let keys = Ping()

        package let isPassed = NetworkAPI.isPassed
        package let target = Field("target", Text().orNull, "The address; `null` if its setting is empty.")
        package let sent = Field("packets_sent", Whole<Int>(), "The number of echo requests or connection attempts.")
        package let received = Field("packets_received", Whole<Int>(), "How many of them got a reply.")
        package let time = Field(
            "avg_time_ms", Milliseconds().orNull, "The average round-trip time.")
        package let method = Field(
            "method", Word("icmp", "tcp").optional,
            "`tcp` if the kernel does not let the gateway send echo requests.")
        package let cause = NetworkAPI.cause
        package let isSkipped = NetworkAPI.isSkipped
    }

    /// The lookup of a name.
    package struct Lookup: FieldSet {
        /// The fields.
        package static let keys = Lookup()

        package let isPassed = NetworkAPI.isPassed
        package let name = Field("hostname", Text().orNull, "The name; `null` if its setting is empty.")
        package let duration = Field("duration_ms", Whole<Int64>(), "The duration, in whole milliseconds.")
        package let cause = NetworkAPI.cause
        package let isSkipped = NetworkAPI.isSkipped
    }

    /// The request for a page.
    package struct Page: FieldSet {
        /// The fields.
        package static let keys = Page()

        package let isPassed = NetworkAPI.isPassed
        package let url = Field("url", Text().orNull, "The URL; `null` if its setting is empty.")
        package let duration = Lookup.keys.duration
        package let status = Field("status", Whole<Int>().optional, "The HTTP status, if there was one.")
        package let cause = NetworkAPI.cause
        package let isSkipped = NetworkAPI.isSkipped
    }
}
