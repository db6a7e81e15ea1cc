// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// An echo request or reply (RFC 792, RFC 4443): type, code, checksum, identifier, sequence number, payload. On a
/// datagram socket, the kernel sets and checks checksum and identifier, and delivers only the socket's own replies.
enum EchoMessage {
    private static let codes = (
        four: (request: UInt8(8), reply: UInt8(0)), six: (request: UInt8(128), reply: UInt8(129))
    )

    /// The bytes of a request.
    static func request(isIPv6: Bool, sequence: UInt16, payload: [UInt8]) -> [UInt8] {
        var bytes = [isIPv6 ? codes.six.request : codes.four.request, 0, 0, 0, 0, 0]
        bytes.append(bigEndian: sequence)
        return bytes + payload
    }

    /// The sequence number and payload of a reply; nil if the bytes are not a reply.
    static func reply(in bytes: [UInt8], isIPv6: Bool) -> (sequence: UInt16, payload: ArraySlice<UInt8>)? {
        var cursor = ByteCursor(bytes[...])
        let type = isIPv6 ? codes.six.reply : codes.four.reply
        guard let head = cursor.take(2), head.elementsEqual([type, 0]), cursor.take(4) != nil,
            let sequence = cursor.bigEndian(UInt16.self)
        else { return nil }
        return (sequence, cursor.rest)
    }
}
