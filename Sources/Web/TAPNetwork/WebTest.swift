// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Requests a page once with HTTP/1.1, and reads only the status of the response.
package struct WebTest: Sendable {
    package let page: WebAddress
    /// The name servers that look up the page's host; the system's resolver is not used.
    package let servers: [Endpoint]

    /// The maximum number of a name's addresses to try.
    private static let addressLimit = 3

    package init(page: WebAddress, servers: [Endpoint]) {
        self.page = page
        self.servers = servers
    }

    /// Blocks the caller until there is a status, or until the deadline, which includes the name's look-up.
    package func run(until deadline: Deadline) -> WebReport {
        let start = ContinuousClock.now
        var status: Int?
        var failure: ProbeFailure?
        do throws(ProbeFailure) {
            let addresses = try addresses(until: deadline)
            let socket = try connect(to: addresses.prefix(Self.addressLimit), until: deadline)
            try send(through: socket, until: deadline)
            let received = try Self.status(from: socket, until: deadline)
            status = received
            failure = (200..<400).contains(received) ? nil : .status(received)
        } catch {
            failure = error
        }
        return WebReport(page: page, status: status, duration: start.duration(to: .now), failure: failure)
    }

    private func addresses(until deadline: Deadline) throws(ProbeFailure) -> [IPAddress] {
        switch page.host {
        case .address(let address):
            return [address]
        case .name(let name):
            let report = NameQuery(hostName: name, servers: servers).run(until: deadline)
            if let failure = report.failure { throw failure }
            return report.addresses
        }
    }

    /// The first address that accepts a connection; the time is divided among those not yet tried.
    private func connect(
        to addresses: ArraySlice<IPAddress>, until deadline: Deadline
    ) throws(ProbeFailure) -> ProbeSocket {
        var failure = ProbeFailure.timedOut
        for (index, address) in addresses.enumerated() {
            do throws(ProbeFailure) {
                let socket = try ProbeSocket.stream(to: Endpoint(address: address, port: page.port))
                let end = deadline.share(of: addresses.count - index)
                guard socket.isReady(for: .output, until: end) else { throw .timedOut }
                if let error = socket.takeFailure() { throw error }
                return socket
            } catch {
                failure = error
            }
        }
        throw failure
    }

    private func send(through socket: ProbeSocket, until deadline: Deadline) throws(ProbeFailure) {
        let lines = [
            "GET \(page.path) HTTP/1.1", "Host: \(page.authority)", "User-Agent: renclave", "Accept: */*",
            "Connection: close", "", "",
        ]
        var rest = Array(lines.joined(separator: "\r\n").utf8)[...]
        while !rest.isEmpty {
            guard socket.isReady(for: .output, until: deadline) else { throw .timedOut }
            let count = try socket.send(rest)
            rest = rest.dropFirst(count)
        }
    }

    private static func status(from socket: ProbeSocket, until deadline: Deadline) throws(ProbeFailure) -> Int {
        var head = ResponseHead()
        while socket.isReady(for: .input, until: deadline) {
            guard let bytes = try socket.receive(limit: head.room) else { continue }
            guard !bytes.isEmpty else { throw .connectionClosed }
            head.append(bytes)
            switch head.reading {
            case .status(let status): return status
            case .notHTTP: throw .notHTTP
            case .incomplete: continue
            }
        }
        throw .timedOut
    }
}
