// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The common part of all probe reports.
package protocol ProbeReport: Equatable, Sendable {
    /// Nil if the probe succeeded.
    var failure: ProbeFailure? { get }
}

extension ProbeReport {
    /// Whether the probe succeeded.
    package var isSuccess: Bool { failure == nil }
}

/// The result of several echo requests.
package struct EchoReport: ProbeReport {
    /// How the host was tested.
    package enum Method: String, Sendable {
        /// Echo requests (RFC 792, RFC 4443).
        case icmp
        /// TCP connections, if the kernel does not permit echo requests; both an open and a closed port count as an
        /// answer.
        case tcp
    }

    package let target: IPAddress
    package let method: Method
    /// Requests that left this machine, or rounds of connection attempts.
    package let packetsSent: Int
    /// The number of them that were answered.
    package let packetsReceived: Int
    /// The average time between a request and its answer; nil if there was no answer.
    package let averageTime: Duration?
    /// Nil if at least one request was answered.
    package let failure: ProbeFailure?

    package init(
        target: IPAddress,
        method: Method,
        packetsSent: Int,
        packetsReceived: Int,
        averageTime: Duration?,
        failure: ProbeFailure?
    ) {
        self.target = target
        self.method = method
        self.packetsSent = packetsSent
        self.packetsReceived = packetsReceived
        self.averageTime = averageTime
        self.failure = failure
    }
}

/// The result of looking up the IPv4 addresses of a name.
package struct NameReport: ProbeReport {
    package let hostName: HostName
    /// The server that gave the result; nil if there is no name server.
    package let server: Endpoint?
    /// In the order of the answer; empty if the look-up failed.
    package let addresses: [IPAddress]
    /// The time since the first question.
    package let duration: Duration
    /// Nil if there is an address.
    package let failure: ProbeFailure?

    package init(
        hostName: HostName, server: Endpoint?, addresses: [IPAddress], duration: Duration, failure: ProbeFailure?
    ) {
        self.hostName = hostName
        self.server = server
        self.addresses = addresses
        self.duration = duration
        self.failure = failure
    }
}

/// The result of requesting a page.
package struct WebReport: ProbeReport {
    package let page: WebAddress
    /// The HTTP status; nil if there was none.
    package let status: Int?
    /// The time from the name's look-up to the status.
    package let duration: Duration
    /// Nil if the status is from 200 to 399.
    package let failure: ProbeFailure?

    package init(page: WebAddress, status: Int?, duration: Duration, failure: ProbeFailure?) {
        self.page = page
        self.status = status
        self.duration = duration
        self.failure = failure
    }
}
