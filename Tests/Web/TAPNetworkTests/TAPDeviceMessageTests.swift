// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import TAPNetwork

@Suite("kernel messages about TAP interfaces")
struct TAPDeviceMessageTests {
    /// All numbers are in the machine's byte order; the expected bytes are little-endian.
    @Test("a change names the interface and the flags to set", .enabled(if: 1.littleEndian == 1))
    func link() {
        #expect([UInt8].link(5) == [0, 0, 0, 0, 5, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0])
        #expect([UInt8].link(5, setting: 1) == [0, 0, 0, 0, 5, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0])
    }

    @Test(
        "an address is sent with its prefix length and broadcast address", .enabled(if: 1.littleEndian == 1),
        arguments: [
            ("192.168.100.1/24", [192, 168, 100, 255] as [UInt8]), ("10.0.0.5/30", [10, 0, 0, 7]),
            ("10.1.2.3/8", [10, 255, 255, 255]), ("172.16.5.1/20", [172, 16, 15, 255]),
        ]
    )
    func address(text: String, broadcast: [UInt8]) throws {
        let address = try TAPDeviceTrial.address(text)
        let own = address.address.bytes
        #expect(
            [UInt8].address(address, of: 3)
                == [2, UInt8(address.prefixLength), 0, 0, 3, 0, 0, 0] + [8, 0, 2, 0] + own + [8, 0, 1, 0] + own
                + [8, 0, 4, 0] + broadcast)
    }

    /// A message about interface 3, which is up and has an MTU of 1500 bytes, with these additional attributes.
    private func message(_ attributes: [(UInt16, [UInt8])]) -> NetlinkMessage {
        var payload = [UInt8].link(3, setting: 1)
        payload.append(attribute: 3, Array("tap0\0".utf8))
        payload.append(attribute: 4, [0xDC, 0x05, 0, 0])
        payload.append(attribute: 23, [UInt8](repeating: 0, count: 64))
        for (type, value) in attributes { payload.append(attribute: type, value) }
        return NetlinkMessage(kind: NetlinkMessage.Kind.newLink, flags: 0, sequence: 1, payload: payload[...])
    }

    /// A driver's description of itself.
    private func driver(_ name: String, _ data: [(UInt16, [UInt8])]?) -> (UInt16, [UInt8]) {
        var inner: [UInt8] = []
        inner.append(attribute: 1, Array(name.utf8) + [0])
        if let data {
            var innermost: [UInt8] = []
            for (type, value) in data { innermost.append(attribute: type, value) }
            inner.append(attribute: 2, innermost)
        }
        return (18, inner)
    }

    @Test("our TAP interfaces are recognised by driver and alias", .enabled(if: 1.littleEndian == 1))
    func ours() throws {
        let alias: (UInt16, [UInt8]) = (20, Array(TAPLink.mark.utf8) + [0])
        let plain = try TAPLink(message([driver("tun", [(3, [2])]), alias]))
        #expect(plain == .trial(index: 3, isUp: true))
        let owned = try TAPLink(message([driver("tun", [(3, [2]), (1, [0xE8, 3, 0, 0])]), alias]))
        #expect(owned.kind == .tap(owner: 1000))
    }

    @Test("other interfaces are not ours", .enabled(if: 1.littleEndian == 1))
    func others() throws {
        #expect(try TAPLink(message([])).kind == .other(""))
        #expect(try TAPLink(message([driver("dummy", nil)])).kind == .other("dummy"))
        #expect(try TAPLink(message([driver("tun", nil)])).kind == .other("tun"))
        #expect(try TAPLink(message([driver("tun", [(3, [1])])])).kind == .other("tun"))
        #expect(try !TAPLink(message([])).isOurs)
        #expect(try !TAPLink(message([(20, Array("made by renclave".utf8))])).isOurs)
    }

    @Test("a truncated description is refused")
    func malformed() {
        #expect(throws: NetlinkMessage.Fault.malformed) { try TAPLink(message([(18, [9, 0, 1, 0, 0])])) }
        #expect(throws: NetlinkMessage.Fault.malformed) {
            try TAPLink(message([(18, [8, 0, 1, 0, 0x74, 0x75, 0x6E, 0, 8, 0, 2, 0, 9, 0, 3, 0])]))
        }
    }

    @Test("a caller that does not get the lock in time fails, and the lock is always released")
    func lock() throws {
        let patient = LinuxTAPHost()
        let impatient = LinuxTAPHost(patience: .zero)
        let inner: Result<Int, TAPError> = try patient.locked { () throws(TAPError) in
            do throws(TAPError) {
                return .success(try impatient.locked { () throws(TAPError) in 1 })
            } catch {
                return .failure(error)
            }
        }
        #expect(inner == .failure(.busy))
        #expect(try patient.locked { () throws(TAPError) in 2 } == 2)
        #expect(throws: TAPError.notPermitted) { try patient.locked { () throws(TAPError) in throw .notPermitted } }
        #expect(try patient.locked { () throws(TAPError) in 3 } == 3)
    }

    /// The kernel's answer about an interface that every machine has.
    @Test("this machine's loopback interface is not a TAP interface, and has its address")
    func loopback() throws {
        let host = LinuxTAPHost()
        let link = try #require(try host.link(.loopback))
        #expect(link.kind == .other(""))
        #expect(!link.isOurs)
        let name = try #require(InterfaceName(text: "renclave-none"))
        #expect(try host.link(name) == nil)
        let address = try TAPDeviceTrial.address("127.0.0.1/8")
        let expected = TAPNeighbour(index: link.index, interface: "lo", address: address)
        #expect(try host.addresses().contains(expected))
        _ = try host.isForwarding()
    }
}
