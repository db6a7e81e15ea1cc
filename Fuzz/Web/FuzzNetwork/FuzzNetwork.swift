// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit

@testable import TAPNetwork

/// Reads what the network test is answered, and what the kernel says of interfaces.
///
/// Input: a byte that says which of the three it is, then for a page where its first piece ends (two bytes,
/// little-endian), then the answer.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    var input = unsafe FuzzInput(start, count)
    switch input.byte() % 3 {
    case 0: checkName(Array(input.rest))
    case 1: checkPage(in: input.bytes(Int(input.integer())), then: Array(input.rest))
    default: checkKernel(Array(input.rest))
    }
    return 0
}

/// An answer to the question for `renclave.test` with the identifier 0x1234.
private func checkName(_ bytes: [UInt8]) {
    guard let hostName = HostName(text: "renclave.test") else { preconditionFailure("a name that is one") }
    let message = DomainMessage(identifier: 0x1234, hostName: hostName)
    guard let answer = try? message.answer(in: bytes) else { return }
    precondition(answer.addresses.allSatisfy { !$0.isIPv6 }, "an address that was not asked for")
    precondition(answer.addresses.count * 4 <= bytes.count, "addresses that were not in the answer")
    // What stands behind the answer is not looked at.
    precondition(answer.isTruncated || (try? message.answer(in: bytes + [0xC0])) == answer, "another answer")
}

/// What the first piece decides, the next one does not change.
private func checkPage(in first: [UInt8], then second: [UInt8]) {
    var head = ResponseHead()
    head.append(first)
    let early = head.reading
    head.append(second)
    precondition(head.bytes.count <= ResponseHead.limit, "more than the limit")
    precondition(early == .incomplete || head.reading == early, "an answer that changes")
    if case .status(let status) = head.reading {
        precondition((200...999).contains(status) || status == 101, "a provisional status")
    }
}

private func checkKernel(_ bytes: [UInt8]) {
    guard let messages = try? NetlinkMessage.messages(in: bytes) else { return }
    precondition(messages.reduce(0) { $0 + 16 + $1.payload.count } <= bytes.count, "more than there was")
    for message in messages {
        if let number = try? message.errorNumber() { precondition(number >= 0, "an error below zero") }
        _ = try? InterfaceLink(message)
        _ = try? TAPLink(message)
        if let found = try? LinkAddress(message) {
            precondition(found.address.prefixLength <= found.address.address.bitCount, "a prefix that is too long")
        }
    }
}
