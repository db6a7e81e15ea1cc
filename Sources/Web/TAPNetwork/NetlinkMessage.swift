// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A netlink message (netlink(7)); all numbers are in this machine's byte order.
struct NetlinkMessage {
    /// Why bytes from the kernel are invalid.
    enum Fault: Error, Equatable {
        case malformed
    }

    /// The kinds of messages used here (rtnetlink(7)).
    enum Kind {
        static let error: UInt16 = 2
        static let done: UInt16 = 3
        static let newLink: UInt16 = 16
        static let getLink: UInt16 = 18
        static let newAddress: UInt16 = 20
        static let getAddress: UInt16 = 22
    }

    enum Flags {
        static let request: UInt16 = 0x1
        /// The list changed while it was sent.
        static let interrupted: UInt16 = 0x10
        static let dump: UInt16 = 0x300
    }

    private static let headerBytes = 16

    let kind: UInt16
    let flags: UInt16
    let sequence: UInt32
    let payload: ArraySlice<UInt8>

    /// The bytes of a request to the kernel.
    static func request(kind: UInt16, flags: UInt16 = 0, sequence: UInt32, payload: [UInt8]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(native: UInt32(headerBytes + payload.count))
        bytes.append(native: kind)
        bytes.append(native: flags | Flags.request)
        bytes.append(native: sequence)
        // The kernel sets the sender.
        bytes.append(native: UInt32(0))
        return bytes + payload
    }

    /// The messages of one datagram.
    static func messages(in bytes: [UInt8]) throws(Fault) -> [NetlinkMessage] {
        var cursor = ByteCursor(bytes[...])
        var messages: [NetlinkMessage] = []
        while !cursor.rest.isEmpty {
            guard let length = cursor.native(UInt32.self), let kind = cursor.native(UInt16.self),
                let flags = cursor.native(UInt16.self), let sequence = cursor.native(UInt32.self),
                cursor.take(4) != nil, let payload = cursor.takePadded(Int(length) - headerBytes)
            else { throw .malformed }
            messages.append(NetlinkMessage(kind: kind, flags: flags, sequence: sequence, payload: payload))
        }
        return messages
    }

    /// The content of an error message: an `errno`, or 0 for an acknowledgement.
    func errorNumber() throws(Fault) -> Int32 {
        var cursor = ByteCursor(payload)
        guard let number = cursor.native(Int32.self), number <= 0, number > Int32.min else { throw .malformed }
        return -number
    }

    /// The attributes after a fixed part of `fixedBytes`, by type; if a type occurs twice, the last value counts.
    func attributes(after fixedBytes: Int) throws(Fault) -> [UInt16: ArraySlice<UInt8>] {
        var cursor = ByteCursor(payload)
        guard cursor.take(fixedBytes) != nil else { throw .malformed }
        var attributes: [UInt16: ArraySlice<UInt8>] = [:]
        while !cursor.rest.isEmpty {
            guard let length = cursor.native(UInt16.self), let type = cursor.native(UInt16.self),
                let value = cursor.takePadded(Int(length) - 4)
            else { throw .malformed }
            // The two highest bits describe the value's format.
            attributes[type & 0x3FFF] = value
        }
        return attributes
    }
}

extension ByteCursor {
    /// This many bytes, and the padding to a multiple of four, which may be missing at the end.
    fileprivate mutating func takePadded(_ count: Int) -> ArraySlice<UInt8>? {
        guard let taken = take(count) else { return nil }
        _ = take(min((4 - count % 4) % 4, rest.count))
        return taken
    }
}
