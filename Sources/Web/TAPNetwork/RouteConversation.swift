// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CNetwork
import Glibc

/// Why a request to the kernel failed.
enum RouteFault: Error, Equatable {
    /// The netlink socket failed.
    case socket(ProbeFailure)
    /// The kernel refused with this `errno`, such as ENODEV.
    case refused(errno: Int32)
    /// The kernel's answer is invalid.
    case malformed
    /// The kernel did not answer in time.
    case timedOut
}

/// Sends requests to the kernel about its interfaces (rtnetlink(7)), one after the other.
struct RouteConversation {
    /// The kernel sends up to 32 KiB at a time.
    private static let datagramLimit = 65_536

    private let socket: ProbeSocket
    private let deadline: Deadline
    private var sequence: UInt32 = 0

    /// - Parameter deadline: for the whole conversation. The kernel normally answers at once.
    init(until deadline: Deadline) throws(RouteFault) {
        socket = try Self.whole { () throws(ProbeFailure) in try ProbeSocket(owning: renclave_network_open_route()) }
        self.deadline = deadline
    }

    /// Sends a command to the kernel.
    mutating func order(_ kind: UInt16, flags: UInt16 = 0, _ payload: [UInt8]) throws(RouteFault) {
        _ = try ask(kind, flags: flags | NetlinkMessage.Flags.acknowledge, payload)
    }

    /// Lists all objects of a kind.
    mutating func list(_ kind: UInt16, _ payload: [UInt8]) throws(RouteFault) -> [NetlinkMessage] {
        var answer: [NetlinkMessage] = []
        // Try again if the list changed while it was sent, but not forever.
        for _ in 1...3 {
            answer = try ask(kind, flags: NetlinkMessage.Flags.dump, payload)
            if answer.allSatisfy({ $0.flags & NetlinkMessage.Flags.interrupted == 0 }) { break }
        }
        return answer
    }

    /// The link with this name, and its message from the kernel; nil if it does not exist.
    mutating func link(_ name: InterfaceName) throws(RouteFault) -> (link: InterfaceLink, message: NetlinkMessage)? {
        let answer: [NetlinkMessage]
        do throws(RouteFault) {
            answer = try ask(NetlinkMessage.Kind.getLink, InterfaceLink.request(for: name))
        } catch .refused(errno: ENODEV) {
            return nil
        }
        guard let message = answer.first, let link = try? InterfaceLink(message) else { throw .malformed }
        return link.isNamed(name) ? (link, message) : nil
    }

    /// Sends a request.
    ///
    /// - Returns: the messages of the answer, without the one that ends a list.
    private mutating func ask(
        _ kind: UInt16,
        flags: UInt16 = 0,
        _ payload: [UInt8]
    ) throws(RouteFault) -> [NetlinkMessage] {
        sequence += 1
        let request = NetlinkMessage.request(kind: kind, flags: flags, sequence: sequence, payload: payload)
        _ = try Self.whole { () throws(ProbeFailure) in try socket.send(request) }
        var answer: [NetlinkMessage] = []
        while true {
            for message in try messages() where message.sequence == sequence {
                switch message.kind {
                case NetlinkMessage.Kind.done: return answer
                case NetlinkMessage.Kind.error:
                    guard let error = try? message.errorNumber() else { throw .malformed }
                    guard error == 0 else { throw .refused(errno: error) }
                    return answer
                default:
                    answer.append(message)
                    if message.flags & NetlinkMessage.Flags.partOfMany == 0 { return answer }
                }
            }
        }
    }

    private func messages() throws(RouteFault) -> [NetlinkMessage] {
        while socket.isReady(for: .input, until: deadline) {
            let received = try Self.whole { () throws(ProbeFailure) in
                try socket.receiveFromKernel(limit: Self.datagramLimit)
            }
            guard let bytes = received else { continue }
            guard let messages = try? NetlinkMessage.messages(in: bytes) else { throw .malformed }
            return messages
        }
        throw .timedOut
    }

    private static func whole<Value>(_ call: () throws(ProbeFailure) -> Value) throws(RouteFault) -> Value {
        do throws(ProbeFailure) {
            return try call()
        } catch {
            throw .socket(error)
        }
    }
}

extension ProbeFailure {
    /// The matching failure for a read-only caller.
    init(_ fault: RouteFault) {
        switch fault {
        case .socket(let failure): self = failure
        case .refused(let errno): self = ProbeFailure(errno: errno)
        case .malformed: self = .badKernelAnswer
        case .timedOut: self = .timedOut
        }
    }
}

extension TAPError {
    /// Throws the error for a call's error number; 0 means success.
    static func check(_ error: Int32, _ call: TAPCall) throws(TAPError) {
        if error != 0 { throw TAPError(errno: error, call) }
    }

    private init(errno error: Int32, _ call: TAPCall) {
        self = error == EPERM || error == EACCES ? .notPermitted : .failed(call, errno: error)
    }

    /// The matching error for a call.
    init(_ fault: RouteFault, _ call: TAPCall) {
        switch fault {
        case .socket(.notPermitted): self = .notPermitted
        case .socket(.system(let errno)): self = .failed(call, errno: errno)
        case .socket: self = .failed(call, errno: EIO)
        case .refused(let errno): self = TAPError(errno: errno, call)
        case .malformed: self = .failed(call, errno: EPROTO)
        case .timedOut: self = .failed(call, errno: ETIMEDOUT)
        }
    }
}

// MARK: - Messages

extension NetlinkMessage.Kind {
    static let removeLink: UInt16 = 17
    static let setLink: UInt16 = 19
}

extension NetlinkMessage.Flags {
    static let partOfMany: UInt16 = 0x2
    static let acknowledge: UInt16 = 0x4
    /// An existing object is an error.
    static let exclusive: UInt16 = 0x200
    static let create: UInt16 = 0x400
}

extension Array<UInt8> {
    /// The fixed part of a message about an interface; index 0 names none.
    ///
    /// - Parameter flags: the flags to set.
    static func link(_ index: Int32 = 0, setting flags: UInt32 = 0) -> [UInt8] {
        // No family and no hardware type.
        var bytes: [UInt8] = [0, 0, 0, 0]
        bytes.append(native: index)
        bytes.append(native: flags)
        bytes.append(native: flags)
        return bytes
    }

    /// The fixed part of a message about an IPv4 address with global scope, and the address.
    static func address(_ address: InterfaceAddress, of index: Int32) -> [UInt8] {
        var bytes: [UInt8] = [UInt8(AF_INET), UInt8(truncatingIfNeeded: address.prefixLength), 0, 0]
        bytes.append(native: index)
        bytes.append(attribute: LinkAddress.Attribute.local, address.address.bytes)
        bytes.append(attribute: LinkAddress.Attribute.address, address.address.bytes)
        bytes.append(attribute: LinkAddress.Attribute.broadcast, address.lastAddress)
        return bytes
    }

    /// Appends a value with its type, padded to a multiple of four.
    mutating func append(attribute type: UInt16, _ value: [UInt8]) {
        append(native: UInt16(truncatingIfNeeded: 4 + value.count))
        append(native: type)
        self += value + [UInt8](repeating: 0, count: (4 - value.count % 4) % 4)
    }
}

extension InterfaceAddress {
    /// The last address of the network: every bit after the prefix is one.
    fileprivate var lastAddress: [UInt8] {
        address.bytes.enumerated().map { index, byte in
            byte | UInt8(truncatingIfNeeded: 0xFF >> Swift.min(Swift.max(prefixLength - index * 8, 0), 8))
        }
    }
}
