// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import TAPNetwork
import Testing

@testable import Contract
@testable import HostGateway

private typealias Samples = NetworkSamples

@Suite("answers about the network")
struct NetworkAnswersTests {
    private func text(_ answer: Answer) -> String { String(buffer: answer.body) }

    private let status =
        #"{"tap_interface":"tap7","guest_ip":"10.77.0.2","guest_cidr":"10.77.0.2/24","gateway_ip":"10.77.0.1","#
        + #""dns_servers":["10.77.0.53","10.77.0.54:5353"],"#
        + #""interface":{"exists":true,"up":true,"mtu":1500,"addresses":["10.77.0.3/24","fe80::1/64"],"#
        + #""rx_bytes":7,"tx_bytes":18446744073709551615,"carrier":false},"#

    @Test("before the first test, the status has no test results")
    func untested() throws {
        let targets = try Samples.targets()
        #expect(
            text(.networkStatus(Samples.standing, targets, nil))
                == status + #""connectivity":{"loopback":true,"gateway":null,"external":null,"dns":null},"#
                + #""qemu_detected":false}"#)
    }

    @Test("after a test, the status has its results and time")
    func tested() throws {
        let targets = try Samples.targets()
        let report = try Samples.report(gateway: .skipped, outside: .found(Samples.echo(failure: .timedOut)))
        #expect(
            text(.networkStatus(Samples.standing, targets, report))
                == status + #""connectivity":{"loopback":true,"gateway":null,"external":false,"dns":true},"#
                + #""qemu_detected":false,"last_test_at":"1970-01-01T00:00:00.001Z"}"#)
    }

    @Test("the status shows a missing interface and missing targets")
    func nothing() throws {
        let targets = try Samples.noTargets()
        let standing = NetworkStanding(interface: .missing, isLoopbackUp: false, isQEMU: true)
        #expect(
            text(.networkStatus(standing, targets, nil))
                == #"{"tap_interface":"tap7","guest_ip":"10.77.0.2","guest_cidr":"10.77.0.2/24","gateway_ip":null,"#
                + #""dns_servers":[],"interface":{"exists":false,"up":false,"mtu":0,"addresses":[],"#
                + #""rx_bytes":0,"tx_bytes":0,"carrier":false},"#
                + #""connectivity":{"loopback":false,"gateway":null,"external":null,"dns":null},"#
                + #""qemu_detected":true}"#)
    }

    @Test("if the kernel cannot be asked, the status has no interface")
    func silentKernel() throws {
        let targets = try Samples.targets()
        let standing = NetworkStanding(interface: nil, isLoopbackUp: nil, isQEMU: false)
        #expect(
            text(.networkStatus(standing, targets, nil)).hasSuffix(
                #""interface":null,"connectivity":{"loopback":null,"gateway":null,"external":null,"dns":null},"#
                    + #""qemu_detected":false}"#))
    }

    @Test("the real kernel knows the loopback interface, and reports an unknown one as missing")
    func realKernel() throws {
        let loopback = NetworkStanding(of: .loopback)
        #expect(loopback.interface?.exists == true)
        #expect(loopback.isLoopbackUp == loopback.interface?.isUp)
        let nobody = try #require(InterfaceName(text: "no-such-one"))
        #expect(NetworkStanding(of: nobody).interface == .missing)
    }

    private let found =
        #"{"success":true,"gateway_ping":{"success":true,"target":"10.77.0.1","packets_sent":4,"packets_received":3,"#
        + #""avg_time_ms":1.023,"method":"icmp"},"external_ping":{"success":true,"target":"fd00::8","packets_sent":4,"#
        + #""packets_received":3,"avg_time_ms":1.023,"method":"tcp"},"#
        + #""dns_test":{"success":true,"hostname":"name.test","duration_ms":13},"#
        + #""http_test":{"success":true,"url":"http://name.test/page","duration_ms":7,"status":200},"#
        + #""total_duration_ms":20"#

    @Test("a successful test shows its results to its caller, and to later ones")
    func allWell() throws {
        let report = try Samples.report()
        let targets = try Samples.targets()
        #expect(text(.networkTest(report, targets)) == found + "}")
        #expect(
            text(.lastNetworkTest(report, targets))
                == found + #","tested":true,"last_test_at":"1970-01-01T00:00:00.001Z"}"#)
    }

    @Test("a failed test names the cause of each part")
    func allFailed() throws {
        let targets = try Samples.targets()
        let report = NetworkTestReport(
            gateway: .found(try Samples.echo("10.77.0.1", .tcp, failure: .hostUnreachable)), outside: .late,
            name: .found(try Samples.name(failure: .nameServerRefusal(code: 3))),
            page: .found(try Samples.page(500, failure: .status(500))), duration: .milliseconds(5001), endedAt: 1)
        #expect(
            text(.networkTest(report, targets))
                == #"{"success":true,"gateway_ping":{"success":false,"target":"10.77.0.1","packets_sent":4,"#
                + #""packets_received":0,"avg_time_ms":null,"method":"tcp","cause":"the host cannot be reached"},"#
                + #""external_ping":{"success":false,"target":"fd00::8","packets_sent":0,"packets_received":0,"#
                + #""avg_time_ms":null,"cause":"this part did not finish before the test ended"},"#
                + #""dns_test":{"success":false,"hostname":"name.test","duration_ms":13,"#
                + #""cause":"the name does not exist"},"#
                + #""http_test":{"success":false,"url":"http://name.test/page","duration_ms":7,"status":500,"#
                + #""cause":"the server returned status 500"},"total_duration_ms":5001}"#)
    }

    @Test("a test without targets shows every part as skipped")
    func allSkipped() throws {
        let targets = try Samples.noTargets()
        let report = NetworkTestReport(
            gateway: .skipped, outside: .skipped, name: .skipped, page: .skipped, duration: .zero, endedAt: 1)
        let ping =
            #"{"success":false,"target":null,"packets_sent":0,"packets_received":0,"avg_time_ms":null,"skipped":true}"#
        #expect(
            text(.networkTest(report, targets))
                == #"{"success":true,"gateway_ping":\#(ping),"external_ping":\#(ping),"#
                + #""dns_test":{"success":false,"hostname":null,"duration_ms":0,"skipped":true},"#
                + #""http_test":{"success":false,"url":null,"duration_ms":0,"skipped":true},"total_duration_ms":0}"#)
    }

    @Test(
        "milliseconds have three decimal places",
        arguments: [
            (Duration.zero, "0.000"), (.microseconds(7), "0.007"), (.microseconds(42), "0.042"),
            (.microseconds(999), "0.999"), (.milliseconds(1), "1.000"), (.nanoseconds(1_999_999), "1.999"),
            (.seconds(2), "2000.000"),
        ])
    func milliseconds(duration: Duration, text: String) {
        #expect(self.text(.json { $0.write(Field("ms", Milliseconds(), ""), duration) }) == #"{"ms":\#(text)}"#)
    }

    private static let reaches: [(NetworkTestReport.Part<EchoReport>?, NetworkTestReport.Part<EchoReport>?, String)] = [
        (nil, nil, "connected"), (.late, nil, "limited"), (nil, .late, "limited"), (.skipped, nil, "limited"),
        (nil, .skipped, "limited"), (.late, .late, "disconnected"), (.skipped, .skipped, "disconnected"),
    ]

    @Test("the network is connected if both pings succeed, and limited if one does", arguments: reaches)
    func reach(
        gateway: NetworkTestReport.Part<EchoReport>?,
        outside: NetworkTestReport.Part<EchoReport>?,
        word: String
    ) throws {
        let report = try Samples.report(gateway: gateway, outside: outside)
        #expect(NetworkTestReport.Reach(report).rawValue == word)
    }

    @Test("without a test, the network counts as disconnected")
    func noReach() {
        #expect(NetworkTestReport.Reach(nil) == .disconnected)
    }
}
