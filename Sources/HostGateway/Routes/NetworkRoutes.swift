// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import NIOPosix
import TAPNetwork
import TextFormats

/// The calls about the gateway's network. They do not need the enclave, and do not wait in its queue.
struct NetworkRoutes: RouteGroup {
    let targets: NetworkTargets
    let test: SharedNetworkTest
    let standing: SharedNetworkStanding

    var routes: [Route] {
        [
            Route(NetworkAPI.status) { _ in
                .wait { standing.now().hop(to: $0).map { .networkStatus($0, targets, test.last) } }
            },
            // The body has no fields, because only the settings name the targets.
            Route(NetworkAPI.test) { received in
                _ = try JSONBody(received.body, NetworkAPI.test.request)
                return .wait { test.report().hop(to: $0).map { .networkTest($0, targets) } }
            },
            Route(NetworkAPI.lastTest) { _ in .answer(.lastNetworkTest(test.last, targets)) },
        ]
    }
}

extension Answer {
    /// The settings, the kernel's information, and the results of the last test.
    static func networkStatus(
        _ standing: NetworkStanding, _ targets: NetworkTargets, _ last: NetworkTestReport?
    ) -> Answer {
        .json { object in
            let keys = NetworkAPI.Standing.keys
            object.write(keys.interfaceName, targets.interface.text)
            object.write(keys.guest, "\(targets.guest.address)")
            object.write(keys.guestNetwork, "\(targets.guest)")
            object.write(keys.gateway, targets.gateway.map { "\($0)" })
            object.write(keys.nameServers, targets.nameServers.map(\.shownServer))
            object.write(keys.interface, standing.interface) { $1.write(to: &$0) }
            object.write(keys.reach) { object in
                let keys = NetworkAPI.Reach.keys
                object.write(keys.loopback, standing.isLoopbackUp)
                object.write(keys.gateway, last?.gateway.isSuccess)
                object.write(keys.outside, last?.outside.isSuccess)
                object.write(keys.names, last?.name.isSuccess)
            }
            object.write(keys.isQEMU, standing.isQEMU)
            object.write(keys.lastTest, last.map { Moment(milliseconds: $0.endedAt) })
        }
    }

    /// The report for the caller of the test.
    static func networkTest(_ report: NetworkTestReport, _ targets: NetworkTargets) -> Answer {
        .json(capacity: 1024) { report.write(to: &$0, targets) }
    }

    /// The report of the last test, for later requests.
    static func lastNetworkTest(_ report: NetworkTestReport?, _ targets: NetworkTargets) -> Answer {
        .json(capacity: 1024) { object in
            report?.write(to: &object, targets)
            object.write(NetworkAPI.LastReport.keys.isTested, report != nil)
            object.write(NetworkAPI.LastReport.keys.end, report.map { Moment(milliseconds: $0.endedAt) })
        }
    }
}

extension InterfaceStatus {
    fileprivate func write(to object: inout JSONObject) {
        let keys = NetworkAPI.Interface.keys
        object.write(keys.exists, exists)
        object.write(keys.isUp, isUp)
        object.write(keys.mtu, mtu)
        object.write(keys.addresses, addresses.map { "\($0)" })
        object.write(keys.received, receivedBytes)
        object.write(keys.sent, sentBytes)
        object.write(keys.hasCarrier, hasCarrier)
    }
}

// MARK: The parts of a test

extension NetworkTestReport {
    fileprivate func write(to object: inout JSONObject, _ targets: NetworkTargets) {
        let keys = NetworkAPI.Report.keys
        object.write(keys.hasRun, true)
        object.write(keys.gateway) { gateway.write(to: &$0, targets.gateway) }
        object.write(keys.outside) { outside.write(to: &$0, targets.testAddress) }
        object.write(keys.name) { object in
            let keys = NetworkAPI.Lookup.keys
            object.write(keys.isPassed, name.isSuccess ?? false)
            object.write(keys.name, targets.testHostName.map { "\($0)" })
            object.write(keys.duration, name.finding?.duration.milliseconds ?? 0)
            object.write(keys.cause, name.cause)
            object.write(keys.isSkipped, name == .skipped ? true : nil)
        }
        object.write(keys.page) { object in
            let keys = NetworkAPI.Page.keys
            object.write(keys.isPassed, page.isSuccess ?? false)
            object.write(keys.url, targets.testPage.map { "\($0)" })
            object.write(keys.duration, page.finding?.duration.milliseconds ?? 0)
            object.write(keys.status, page.finding?.status)
            object.write(keys.cause, page.cause)
            object.write(keys.isSkipped, page == .skipped ? true : nil)
        }
        object.write(keys.duration, duration.milliseconds)
    }
}

extension NetworkTestReport.Part<EchoReport> {
    fileprivate func write(to object: inout JSONObject, _ target: IPAddress?) {
        let keys = NetworkAPI.Ping.keys
        object.write(keys.isPassed, isSuccess ?? false)
        object.write(keys.target, target.map { "\($0)" })
        object.write(keys.sent, finding?.packetsSent ?? 0)
        object.write(keys.received, finding?.packetsReceived ?? 0)
        object.write(keys.time, finding?.averageTime)
        object.write(keys.method, finding?.method.rawValue)
        object.write(keys.cause, cause)
        object.write(keys.isSkipped, self == .skipped ? true : nil)
    }
}

extension Endpoint {
    /// As in `NETWORK_DNS_SERVERS`: with the port only if it is not 53.
    fileprivate var shownServer: String {
        port == Self.namePort ? "\(address)" : "\(self)"
    }
}
