// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// Why something on the network could not be reached or read. The description is a clause for an error message.
package enum ProbeFailure: Error, Equatable, Sendable {
    /// There was no answer in time.
    case timedOut
    /// This machine has no route to the target.
    case networkUnreachable
    /// A router, or this machine because the neighbour does not answer, reports that the host is unreachable.
    case hostUnreachable
    /// The host is reachable, but nothing listens on the port.
    case refused
    /// The kernel forbids it: a packet filter, or restrictions of this process.
    case notPermitted
    /// A system call failed with another `errno`.
    case system(errno: Int32)
    /// The kernel's answer about an interface is invalid.
    case badKernelAnswer
    /// There is a name to look up, but no name server.
    case noNameServer
    /// The name server's answer is invalid.
    case badNameAnswer(DomainMessageFault)
    /// The name server answered with a response code other than 0 (RFC 1035, 4.1.1), such as 3 for a missing name.
    case nameServerRefusal(code: UInt8)
    /// The name exists, but has no IPv4 address.
    case noAddress
    /// The answer was cut short before the first address.
    case truncatedAnswer
    /// The connection ended before a complete status line.
    case connectionClosed
    /// The answer is not HTTP/1.
    case notHTTP
    /// The page's status is not from 200 to 399.
    case status(Int)

    init(errno: Int32) {
        self =
            switch errno {
            case ETIMEDOUT: .timedOut
            // These also occur if an interface is down or missing, or if the address family has no address.
            case ENETUNREACH, ENETDOWN, EADDRNOTAVAIL, EAFNOSUPPORT, ENODEV: .networkUnreachable
            // ENOBUFS also occurs if nothing is attached to the other end of an interface.
            case EHOSTUNREACH, EHOSTDOWN, ENOBUFS: .hostUnreachable
            case ECONNREFUSED: .refused
            case ECONNRESET, EPIPE: .connectionClosed
            case EACCES, EPERM: .notPermitted
            default: .system(errno: errno)
            }
    }

    /// Creates the failure of a call that finds the route to a host.
    init(onTheWay errno: Int32) {
        // The kernel reports EINVAL for a blackhole route.
        self = errno == EINVAL ? .networkUnreachable : ProbeFailure(errno: errno)
    }
}

extension ProbeFailure: CustomStringConvertible {
    package var description: String {
        switch self {
        case .timedOut: "timed out waiting for a response"
        case .networkUnreachable: "there is no route to that network"
        case .hostUnreachable: "the host cannot be reached"
        case .refused: "the host is reachable, but the port is closed"
        case .notPermitted: "the kernel does not permit it"
        case .system(let errno): "a system call failed with error number \(errno)"
        case .badKernelAnswer: "the kernel's response is invalid"
        case .noNameServer: "no name server is set"
        case .badNameAnswer(let fault): "the name server's response is invalid: \(fault)"
        case .nameServerRefusal(1): "the name server did not understand the query"
        case .nameServerRefusal(2): "the name server failed"
        case .nameServerRefusal(3): "the name does not exist"
        case .nameServerRefusal(5): "the name server refused the query"
        case .nameServerRefusal(let code): "the name server responded with error code \(code)"
        case .noAddress: "the name has no IPv4 address"
        case .truncatedAnswer: "the response was truncated before the first address"
        case .connectionClosed: "the connection closed before a response arrived"
        case .notHTTP: "the response is not HTTP/1"
        case .status(let status): "the server returned status \(status)"
        }
    }
}
