// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import ProcessKit
import Protocol

/// Decodes a message of either direction, as its operation does in each version; whatever decodes must be read as the
/// same once it is written again.
///
/// Input: length of the secret part (`u16`, little-endian), then the plain part.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    var input = unsafe FuzzInput(start, count)
    let secretCount = Int(input.integer())
    let plain = Array(input.rest)
    let head = Message.requestHead(ofPlainPrefix: plain)
    guard let message = try? Message(plain: plain, secretCount: secretCount) else { return 0 }

    if case .request(let decodedHead, _) = message {
        precondition(head == decodedHead, "the head alone is another than the head of the whole")
    } else {
        precondition(head == nil, "a head was read from what is no request")
    }
    for version in Version.spoken { check(plain, secretCount, version) }
    return 0
}

private func check(_ plain: [UInt8], _ secretCount: Int, _ version: UInt16) {
    guard let whole = read(plain, secretCount, version) else { return }
    // Later versions skip unknown fields of an answer, and their secrets, so it cannot be written as it was.
    if case .reply = whole, version > 1 { return }
    guard let encoded = try? whole.encoded(secretCount: secretCount, version: version) else {
        preconditionFailure("what was read cannot be written")
    }
    precondition(read(encoded, secretCount, version) == whole, "what was written is read as another message")
    precondition((try? whole.encoded(secretCount: secretCount + 1, version: version)) == nil, "secrets are not counted")
    precondition(read(encoded, secretCount + 1, version) == nil, "secret bytes are left over")
    // They also omit optional fields at the end.
    guard version == 1 else { return }
    precondition(encoded == plain, "it encodes to other bytes")
    precondition(read(encoded.dropLast(), secretCount, version) == nil, "its end is not needed")
    precondition(read(encoded + [0], secretCount, version) == nil, "bytes are left over")
}

/// Reads a message to its end; `nil` also where no operation has its tag.
private func read(_ plain: [UInt8], _ secretCount: Int, _ version: UInt16) -> Message? {
    (try? Message(plain: plain, secretCount: secretCount, version: version).read()) ?? nil
}
